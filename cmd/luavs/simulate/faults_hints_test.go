//go:build !race

package simulate

import (
	"fmt"
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

const twoServers = `limits { reload_grace = "1h" }
local web = virtual_server "10.0.0.1:80" { check = check.tcp {}, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
`

func TestFaultSearchDisturbsDrains(t *testing.T) {
	const (
		job = `cron("0 3 * * *", function()
			local rs = web.servers[1]
			%s
		end)`
		drain = `try(rs:drain { keep = 1, duration = "1h" }) `
		work  = ` must(exec.run { "backup" }) rs:resume()`
	)
	for name, tt := range map[string]struct {
		code                     string
		hintsResume, hintsOthers bool
	}{
		"a loop":                        {drain + `while not rs.drained do sleep "1s" end` + work, true, true},
		"a fixed delay":                 {drain + `sleep "1m"` + work, true, true},
		"a long delay":                  {drain + `sleep "5m"` + work, true, true},
		"many short delays":             {drain + `for _ = 1, 20 do sleep "30s" end` + work, true, true},
		"a long delay only for clients": {drain + `sleep "1s" if not rs.drained then sleep "10m" end` + work, true, true},
		"a long rest after a wait":      {`rs:drain { wait = true, duration = "1h" } sleep "5m"` + work, false, false},
		"a loop that gives up at a resume": {
			drain + `repeat sleep "1s" assert(rs.state == "draining") until rs.drained` + work, false, true,
		},
		"a deadline that no check can beat": {
			`rs:drain { deadline = "4s", duration = "1h" } repeat sleep "1s" assert(rs.state == "draining") until rs.drained` + work, false, false,
		},
		"a wait":                       {`rs:drain { wait = true, duration = "1h" }` + work, false, false},
		"a wait for the last server":   {`rs:drain { wait = true, keep = 0, duration = "1h" }` + work, false, false},
		"a report after a rest":        {drain + `sleep "30s" rs:resume() http.post "http://chat.invalid"`, false, false},
		"a rest beside unrelated work": {drain + `end) cron("1 3 * * *", function() http.post "http://chat.invalid"`, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Sampled(t)
			_, advice := adviceFor(t, twoServers+fmt.Sprintf(job, tt.code), "")

			hintsResume := strings.Contains(advice.ScenarioHints, "exec.run backup if an operator resumes the server")
			hintsOthers := strings.Contains(advice.ScenarioHints, "exec.run backup if all other servers fail")
			namesWait := strings.Contains(advice.ScenarioHints, "wait = true")
			if hintsResume != tt.hintsResume || hintsOthers != tt.hintsOthers || namesWait != (hintsResume || hintsOthers) {
				t.Errorf("got the hints %q, want one for a resume: %v, and for failures: %v", advice.ScenarioHints, tt.hintsResume, tt.hintsOthers)
			}
		})
	}
}

func TestExtendedFaultSearchReachesABugAfterMinutesOfFailure(t *testing.T) {
	servertest.Extended(t)
	const job = `every("10s", function()
		local wanted = web.servers[1].failed and "on" or "off"
		if store.get("wanted", {}).state ~= wanted then store.set("wanted", { state = wanted, since = time.now() }) end
		if time.now() - store.get("wanted").since < 120 or store.get("power", "off") == wanted then return end
		store.set("power", "unknown")
		%s
		store.set("power", wanted)
	end)`
	policyWith := func(call string) string { return policyWithTests(t, "web", twoServers+fmt.Sprintf(job, call), "") }

	wantNoFault(t, policyWith(`must(http.post("http://power.invalid/" .. wanted))`))
	wantFault(t, policyWith(`must(http.post("http://power.invalid/" .. web:find("spare").ip))`), "web.lua:8")
	wantFault(t, policyWith(`assert(http.post("http://power.invalid/" .. wanted).ok)`), "web.lua:8")
}

func TestFaultSearchFindsABugThatNeedsAnEmptyTable(t *testing.T) {
	const policy = `virtual_server "10.0.0.1:80" { check = check.tcp { every = "10s" }, real_server "192.168.0.1:80",
		policy = function(vs)
		  if store.get "has decided" then log.info(vs.quorum:upper()) end
		  store.set("has decided", true)
		  return vs:up(), { quorum = "gained" }
		end }`

	test := wantFault(t, policyWithTests(t, "web", policy, ""), "web.lua:3")

	if !strings.Contains(test, "t:reboot()") {
		t.Errorf("got the test\n%s\nwant one with a reboot", test)
	}
}

func TestFaultSearchBlamesVariablesButNotStoredValues(t *testing.T) {
	const (
		site = `local ready
			local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", real_server "192.168.0.2:80", policy = %s }
			%s`
		byStore    = `function(vs) return { vs.servers[store.get("live", 1)] } end`
		byVariable = `{ every = "5s", decide = function(vs) store.get "runs" return ready and vs.servers or {} end }`
	)
	for name, tt := range map[string]struct{ function, job, want string }{
		"a stored value": {byStore, `cron("0 3 * * *", function() store.set("live", 2) end)`, ""},
		"a variable":     {byVariable, `every("1m", function() ready = true store.set("runs", time.now()) end)`, "resets all variables"},
	} {
		t.Run(name, func(t *testing.T) {
			_, advice := adviceFor(t, fmt.Sprintf(site, tt.function, tt.job), "")

			if !strings.Contains(advice.ReloadHint, tt.want) || tt.want == "" && advice.ReloadHint != "" {
				t.Errorf("got the hint %q, want %q", advice.ReloadHint, tt.want)
			}
		})
	}
}
