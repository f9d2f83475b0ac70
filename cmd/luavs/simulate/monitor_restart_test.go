package simulate

import (
	"fmt"
	"testing"
)

func TestARestartOfAMonitor(t *testing.T) {
	const site = `
		notify.webhook { url = "https://pager.test/", min_severity = "critical", batch = 1 }
		monitor "db" {
		  critical = true, real_server "192.168.1.1:5432" { name = "db1" },
		  check = check.tcp { every = "10s", fall = 12, %s },
		  on = { up = function() store.set("ups", store.get("ups", 0) + 1) end },
		}`
	const start = `
		local db = "192.168.1.1:5432"
		local function sent(count) t:expect_called("http.post", { url = "pager" }, count) end
		t:load "p.lua" t:wait "10m"`
	for name, tt := range map[string]struct{ fields, story string }{
		"does not skip fall": {story: `
			t:server(db):refuses() t:restart "20s" t:wait "90s" sent(0)
			t:wait "1m" sent(1)`},
		"keeps the failures so far": {story: `
			t:server(db):refuses() t:wait "90s" t:restart() t:wait "10s" sent(0)
			t:wait "50s" sent(1)`},
		"repeats the event up": {story: `
			t:restart() t:wait "15s" assert(t:stored "ups" == 2)`},
		"lets the first result decide after a long stop": {story: `
			t:server(db):refuses() t:restart "72h" t:wait "30s" sent(1)`},
		"does not resolve a page because of initial": {fields: `initial = "up"`, story: `
			t:server(db):dies() t:wait "3m" sent(1)
			t:restart()
			for _ = 1, 20 do assert(t:server(db).state ~= "up", "a dead server is up") t:wait "500ms" end
			t:wait "3m" sent(1)`},
	} {
		t.Run(name, func(t *testing.T) { runStory(t, fmt.Sprintf(site, tt.fields), start+" "+tt.story) })
	}
}

func TestASecondRestartDoesNotResolveAMissingReport(t *testing.T) {
	const site = `
		notify.webhook { url = "https://pager.test/", min_severity = "critical", batch = 1 }
		monitor "backups" {
		  critical = true, check = check.ttl { ttl = "20m", initial = "up" },
		  real_server "192.168.1.1:22" { name = "silent" }, real_server "192.168.1.2:22",
		}`
	runStory(t, site, `
		local function sent(count) t:expect_called("http.post", { url = "pager" }, count) end
		t:load "p.lua" t:server("silent"):reports "pass" t:wait "21m" sent(1)
		for _ = 1, 3 do t:restart() t:wait "8m" sent(1) end
		t:server("silent"):reports "pass" t:wait "1m" sent(2)`)
}
