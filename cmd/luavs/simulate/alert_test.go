package simulate

import "testing"

// alertSite has an alert whose function returns what the file /result says, as Lua code.
const alertSite = `
virtual_server "10.0.0.1:80" { name = "web", real_server "192.168.0.1:80" }
notify.webhook { url = "https://pager.test/", min_severity = "critical", batch = 1 }
local function queue(is_firing)
  return load("local is_firing = ... " .. file.read "/result")(is_firing)
end
alert "queue" { critical = true, after = "2m", queue }
`

const startAlertSite = `
local function result(code) t:file("/result", code) end
local function sent(count) t:expect_called("http.post", { url = "pager" }, count) end
local function fire() result 'return true, "too long"' t:wait "150s" sent(1) end
local declaration = 'alert "queue" { critical = true, after = "2m", queue }'
result "return false" t:load "p.lua" t:wait "1m"
`

func TestADailyAlertRunsAgain(t *testing.T) {
	const site = `
		virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
		alert "backup" { every = "24h", after = 0, function()
		  store.set("runs", store.get("runs", 0) + 1)
		  return file.read "/backup" == "failed"
		end }`
	const start = `
		local function runs(want) assert(t:stored "runs" == want, t:stored "runs" .. " runs") end
		t:clock "2026-01-05 10:00" t:file("/backup", "failed") t:load "p.lua" t:wait "1m" t:expect_problem "alert-firing" `
	for name, story := range map[string]string{
		"once, when the false of a start counts": `
			t:file("/backup", "ok") t:restart() t:wait "25s" t:expect_problem "alert-firing"
			t:wait "10s" t:expect_no_problem() t:wait "10m" runs(3)`,
		"and stays open if that false was premature": `
			t:file("/backup", "ok") t:reboot() t:wait "10s" t:file("/backup", "failed")
			t:wait "10m" t:expect_problem "alert-firing" runs(3)`,
		"not after a start that confirms it": `
			t:restart() t:wait "10m" runs(2)`,
		"after an edit while it is firing": `
			t:edit('== "failed"', '== "lost"') t:wait "3s" t:expect_no_problem() t:wait "10m" runs(2)`,
		"not after an edit that leaves its function as it was": `
			t:edit("alert ", "-- a comment\nlocal unrelated = 1\nalert ") t:wait "10m" runs(1)`,
		"not because a variable that it uses differs at each load": `
			t:edit("alert ", "local since = time.now() alert ") t:edit("return ", "return since and ") t:wait "3s" runs(2)
			t:edit("alert ", "-- a comment\nalert ") t:wait "10m" runs(2)`,
		"after an edit just after a start": `
			t:restart() t:wait "5s" t:edit('== "failed"', '== "lost"') t:wait "30s" t:expect_no_problem()`,
		"after an edit while it is pending": `
			t:file("/backup", "ok") t:edit("after = 0, function()", 'after = "48h", function() log.info "edited"') t:wait "3s"
			t:file("/backup", "failed") t:restart() t:wait "1m" runs(3)
			t:edit('== "failed"', '== "lost"') t:wait "3s" runs(4)`,
		"neither after an edit nor after 30 seconds while it is inactive": `
			t:file("/backup", "ok") t:restart() t:wait "1m" runs(3)
			t:edit("after = 0", "after = 1") t:wait "1m" runs(3)
			t:restart() t:wait "1m" runs(4)`,
	} {
		t.Run(name, func(t *testing.T) { runStory(t, site, start+story) })
	}
}

func TestAnAlert(t *testing.T) {
	for name, story := range map[string]string{
		"pages with its name and text, and is resolved": `
			fire()
			t:expect_called("http.post", { url = "pager", body = '"service":"queue"' }, 1)
			t:expect_called("http.post", { url = "pager", body = "queue is firing" }, 1)
			result 'return true, 1200' t:wait "1m" sent(1)
			t:expect_problem("alert-firing", "queue is firing: 1200")
			result "return false" t:wait "1m" sent(2)
			t:expect_called("http.post", { url = "pager", body = "Resolved: queue is no longer firing" }, 1)`,
		"begins its wait again after one false": `
			result "return true" t:wait "110s"
			result "return false" t:wait "10s"
			result "return true" t:wait "115s" t:expect_no_problem()
			t:wait "20s" t:expect_problem("alert-firing", "its function returns true")`,
		"tells its function whether it is firing": `
			result "return is_firing" t:wait "3m" sent(0)
			fire() result "return is_firing" t:wait "3m" sent(1)`,
		"runs although reloads never stop": `
			result "return true"
			for _ = 1, 200 do t:wait "700ms" t:reload() end
			t:expect_problem "alert-firing"`,
		"stays open when it is edited": `
			fire() t:edit('after = "2m"', 'after = "1h", every = "30s"') t:wait "2m" sent(1)`,
		"is resolved when it is deleted, and starts anew when it returns": `
			fire() t:edit(declaration, "-- gone") t:wait "1m" sent(2)
			t:edit("-- gone", declaration) t:wait "110s" t:expect_no_problem()
			t:wait "50s" sent(3)`,
		"forgets a wait from days ago": `
			result "return true" t:wait "1m" t:restart "72h"
			t:wait "110s" t:expect_no_problem()
			t:wait "50s" sent(1)`,
		"is still open after days": `
			fire() t:restart "72h" t:expect_problem "alert-firing"`,
		"ignores false just after a start": `
			fire() result "return false" t:restart() t:wait "25s" t:expect_problem "alert-firing"
			t:wait "20s" t:expect_no_problem()`,
		"believes false just after a start if it has begun the wait since": `
			t:edit('after = "2m"', 'after = "15s", every = "5s"') t:restart()
			result "return true" t:wait "7s" result "return false" t:wait "7s"
			result "return true" t:wait "10s" t:expect_no_problem()`,
		"survives a policy that clears its store": `
			fire() result "for _, key in ipairs(store.keys()) do error(key) end return true"
			t:wait "1m" t:expect_no_problem "function-failed"`,
	} {
		t.Run(name, func(t *testing.T) { runStory(t, alertSite, startAlertSite+story) })
	}
}

func TestAnAlertWithoutAResultNeitherPagesNorResolves(t *testing.T) {
	for code, warning := range map[string]string{
		`error "no data"`:       "no data",
		`return`:                "want true or false, got nil",
		`return nil, "no data"`: "got nil (no data)",
		`return 1`:              "want true or false",
		`return "false"`:        "want true or false",
		`sleep "1h"`:            "did not return within 1m",
	} {
		t.Run(code, func(t *testing.T) {
			runStory(t, alertSite, "t:allow_raised_errors()"+startAlertSite+`
				local code, warning = [[`+code+`]], [[`+warning+`]]
				result(code) t:wait "3m" sent(0)
				t:expect_problem("function-failed", warning)
				t:reload() t:expect_problem("function-failed", warning)

				result "return true" t:wait "70s" t:expect_no_problem()
				result(code) t:wait "3m" sent(0)
				result "return true" t:wait "90s" sent(1)

				result(code) t:wait "5m" sent(1)
				t:expect_problem "alert-firing"
				pcall(t.expect_error, t, warning) -- a wrong result would fail the test despite allow_raised_errors`)
		})
	}
}

func TestAPolicyMayHaveItsOwnGlobalNamedAlert(t *testing.T) {
	const site = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" } on("start", function() alert "hello" end) `
	for _, own := range []string{
		`function alert(text) store.set("said", text) end`,
	} {
		runStory(t, site+own, `t:load "p.lua" t:wait "1s" assert(t:stored "said" == "hello")`)
	}
}
