//go:build !race

package simulate

import (
	"strings"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Each policy has a line with a bug, and its fix in the comment below it.
func TestExtendedFaultSearchJudgesTheCallsOfAJob(t *testing.T) {
	servertest.Extended(t)
	// A lost reply is followed for a day, which frequent checks make expensive.
	slowSite := strings.Replace(faultySite, `every = "10s"`, `every = "2m", rise = 1, fall = 1`, 1)
	for name, c := range map[string]struct{ site, job, wantInTest string }{
		"a lost reply": {slowSite, `
			local wanted = web.servers[1].failed and "on" or "off"
			if time.parts(time.now(), "UTC").hour == 2 then http.post "http://unrelated/report" end
			if store.get("power", "off") == wanted then return end
			log.info("switching") -- bug
-- fix: store.set("power", "unknown")
			try(http.post("http://power/spare", { body = wanted }))
			store.set("power", wanted)`, "assert(undone"},
		"a promotion at a resume": {faultySite, `
			local first = web.servers[1]
			local isLost = first.state ~= "up" and first.state ~= "maintenance" -- bug
-- fix: local isLost = first.failed
			if isLost then http.post "http://db2/promote" end`, `{ url = "http://db2/promote" }, 0)`},
	} {
		t.Run(name, func(t *testing.T) {
			source := c.site + `every("1m", function()` + c.job + ` end)`
			reports := searchFaults(t, policyWithTests(t, "web", source, ""))
			test := reports[0].test
			if len(reports) != 1 || !strings.Contains(test, c.wantInTest) {
				t.Fatalf("got %+v, want one fault whose test has %s", reports, c.wantInTest)
			}

			fixed := policyWithTests(t, "web", bugLine.ReplaceAllString(source, ""), test)
			wantNoFault(t, fixed)
			if err := runFile(t, FaultSearch{Policy: fixed}.testPath())[0].Err; err != nil {
				t.Errorf("the saved test still fails after the fix: %v", err)
			}
		})
	}
}

func TestFaultSearchAcceptsAQuestionAfterALostReply(t *testing.T) {
	wantNoFault(t, policyWithTests(t, "web", faultySite+`every("1m", function()
		if store.get "unsure" then store.set("on", try(http.get "http://power/spare").body == "true") end
		local wanted = web.servers[1].failed
		if store.get("on", false) == wanted then return end
		store.set("unsure", true)
		try(http.post("http://power/spare", { json = { on = wanted } }))
		store.set("on", wanted)
		store.set("unsure", nil)
	end)`, ""))
}

func TestExtendedFaultSearchAcceptsOtherWaysToMakeUpForALostReply(t *testing.T) {
	servertest.Extended(t)
	const switches = `
		local function wanted() return web.servers[1].failed and "on" or "off" end
		local function is_due() return store.get("power", "off") ~= wanted() end
		local function switch(host)
			local state = wanted()
			return http.post("http://" .. host .. "/" .. state) and store.set("power", state)
		end
	`
	for name, jobs := range map[string]string{
		"another host": `every("1m", function()
			if is_due() and not switch(store.get("host", "first")) then store.set("host", "second") end
		end)`,
		"a long pause": `every("1m", function()
			if not is_due() or store.get "pause" then return end
			store.set("power", "unknown")
			if not switch "power" then store.set("pause", true, { ttl = "30m" }) end
		end)`,
		"a rare job": `every("1m", function() if is_due() then switch "power" end end)
			cron("0 3 * * 5", function() switch "power" end)`,
	} {
		t.Run(name, func(t *testing.T) {
			wantNoFault(t, policyWithTests(t, "web", faultySite+switches+jobs, ""))
		})
	}
}
