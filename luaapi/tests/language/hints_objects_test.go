package language_test

import (
	"strings"
	"testing"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

func TestTheWrongUseOfAnObjectGetsAHint(t *testing.T) {
	const (
		ofServer  = `real server has no field "wieght" (did you mean "weight"?)`
		ofService = `virtual server has no field "ups"`
		quorum    = "use has_quorum"
		snapshot  = "each call of a policy function"
	)
	job := func(body string) string { return `every(9, function() ` + body + ` end)` }
	source := func(body string) string {
		return `virtual_server "10.0.0.2:80" { policy = function(vs) ` + body + ` end }`
	}
	for code, want := range map[string]string{
		job(`web:ups()`):             ofService,
		job(`print(web.stats.rate)`): `stats has no field "rate"`,
		job(`for _, s in ipairs(web:up()) do s.wieght = 1 end`):                       ofServer,
		job(`local s if t then s = assert(web:find "a") end print(s.wieght)`):         ofServer,
		job(`local function show(s) return s.wieght end pcall(show, web.servers[1])`): ofServer,
		source(`return vs:ups()`):                                                                          ofService,
		`function tell(e) print(e.server.wieght) end on("down", tell)`:                                     ofServer,
		`monitor "m" { on = { up = function(e) e.service:ups() end } }`:                                    ofService,
		`monitor "m" { real_server "10.1.1.1:80", check = check.lua { function(s) return s.wieght end } }`: ofServer,

		source(`for _, s in ipairs(vs.servers) do t[s] = 1 end`):                   snapshot,
		`local function count(s) t.n[s] = 1 end ` + source(`count(vs.servers[1])`): snapshot,
		job(`for _, s in ipairs(web.members) do t[s] = 1 end`):                     "each read of members",

		job(`print(web.quorum and "enable" or "disable")`):       quorum,
		job(`local q = web.quorum if t.x or q then print() end`): quorum,
		job(`while not web.quorum do sleep(1) end`):              quorum,
		job(`print(web.quorum or "none", web.has_quorum and 1)`): "",

		job(`for _, rs in ipairs(t) do print(rs.wieght) end`):                                     "",
		job(`local web = t print(web.ups)`):                                                       "",
		job(`local s = web.servers[1] s = s.tags print(s.zone)`):                                  "",
		job(`local function show(s) return s.zone end show(t) show(web)`):                         "",
		job(`local on = print on("down", function(e) return e.zone end)`):                         "",
		job(`for _, s in ipairs(web.servers) do t[s] = s.tags.zone end`):                          "",
		source(`local seen = {} for _, s in ipairs(vs.servers) do seen[s], t[s.addr] = 1, 1 end`): "",
	} {
		src := `local t, web = {}, virtual_server "10.0.0.1:80" {}` + "\n" + code

		got := strings.Join(policytest.Load(t, "policy.lua", src, policy.Options{}).Hints(), "\n")

		isWanted := strings.HasPrefix(got, "line 2: ") && strings.Contains(got, want)
		if want == "" {
			isWanted = got == ""
		}
		if !isWanted {
			t.Errorf("%s\ngot the hints %q, want %q", code, got, want)
		}
	}
}
