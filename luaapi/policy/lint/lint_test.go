package lint

import (
	"strings"
	"testing"

	"github.com/yuin/gopher-lua/parse"
)

// inspect examines code that has a table t and a virtual server web.
func inspect(t *testing.T, code string) Report {
	t.Helper()
	stmts, err := parse.Parse(strings.NewReader(`local t, web = {}, virtual_server "10.0.0.1:80" {} `+code), "web.lua")
	if err != nil {
		t.Fatal(err)
	}
	return Inspect(stmts)
}

func TestTheClassOfTheObjectWithTheFieldX(t *testing.T) {
	for code, want := range map[string]Class{
		`web:x()`:                                                  Service,
		`return web.servers[1].stats.x`:                            Stats,
		`return web[1].x`:                                          "",
		`return (t and web or nil).x`:                              Service,
		`return (t or web).x`:                                      "",
		`local s s = assert(web:find "a") s:x()`:                   Server,
		`local s = web s = t s:x()`:                                "",
		`local _, s = f() s = web s:x()`:                           "",
		`for _, s in ipairs(web:up()) do s:x() end`:                Server,
		`for _, s in pairs(web.servers) do s:x() end`:              Server,
		`for i in ipairs(web.servers) do i:x() end`:                "",
		`for _, s in sorted(web.servers) do s:x() end`:             "",
		`for _, s in next, t do s:x() end`:                         "",
		`function f(s) s:x() end f(web)`:                           Service,
		`function f(s) s:x() end pcall(f, web)`:                    Service,
		`function f(s) s:x() end spawn(f, web)`:                    Service,
		`function f(s) s:x() end f(web) f(t)`:                      "",
		`on("down", function(e) e:x() end)`:                        Event,
		`on = print on("down", function(e) e:x() end)`:             "",
		`monitor "m" { on = { up = function(e) e:x() end } }`:      Event,
		`check.lua { function(s) s:x() end }`:                      Server,
		`check.http { function(r, s) s:x() end }`:                  Server,
		`check.tcp { function(r, s) r:x() end }`:                   "",
		`check[t](function(s) s:x() end)`:                          "",
		`check.define("a", function() end, function(o) o:x() end)`: "",
	} {
		var got Class
		for _, use := range inspect(t, code).Fields {
			if use.Field == "x" {
				got = use.Class
			}
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", code, got, want)
		}
	}
}

func TestWhichKeysOfAPolicyFunctionNeverMatchAgain(t *testing.T) {
	type keys struct{ snapshots, members int }
	for body, want := range map[string]keys{
		`t[vs] = 1`:                             {snapshots: 1},
		`t.counts[vs.servers[1]] = 1`:           {snapshots: 1},
		`t[vs.members[1] or vs.servers[1]] = 1`: {members: 1},
		`t[vs.servers[1].addr] = 1`:             {},
		`t[web] = 1`:                            {},
		`local own = {} own[vs] = 1`:            {},
	} {
		report := inspect(t, `virtual_server { policy = function(vs) `+body+` end }`)
		if got := (keys{len(report.SnapshotKeys), len(report.MemberKeys)}); got != want {
			t.Errorf("%s: got %+v, want %+v", body, got, want)
		}
	}
}

func TestWhereTheQuorumIsACondition(t *testing.T) {
	for code, want := range map[string]bool{
		`if web.quorum then end`:                                       true,
		`if t.a then elseif t.b and web.quorum then end`:               true,
		`while web.quorum or t.a do end`:                               true,
		`repeat local q = web.quorum until q`:                          true,
		`return not web.quorum`:                                        true,
		`return web.quorum and 1 or 2`:                                 true,
		`vrrp "a" { fit = function() return web.quorum, "why" end }`:   true,
		`remedy { only_if = function(e) return e.service.quorum end }`: true,
		`if web.quorum == "lost" or web.quorum ~= nil then end`:        false,
		`if web.has_quorum or t.quorum then end`:                       false,
		`return web.quorum or "none"`:                                  false,
		`return t.a and web.quorum`:                                    false,
		`vrrp "a" { fit = function() return true, web.quorum end }`:    false,
		`on("change", function(e) return e.service.quorum end)`:        false,
	} {
		if got := len(inspect(t, code).QuorumConditions) > 0; got != want {
			t.Errorf("%s: got %v, want %v", code, got, want)
		}
	}
}

func TestWhatCodeMayDoToServers(t *testing.T) {
	type changes struct{ adds, weighs, assigns bool }
	for code, want := range map[string]changes{
		`t:add "a"`:                   {adds: true},
		`metrics.counter("a"):add(1)`: {},
		`t.weight = 1`:                {weighs: true, assigns: true},
		`t.size = t.weight`:           {},
		`check.lua(function() return true, "", 5 end)`:     {weighs: true},
		`check.lua(function() return true, "", "+5" end)`:  {weighs: true},
		`check.lua(function() return true, "", "50%" end)`: {},
		`check.lua(function() return false, "", 5 end)`:    {},
		`check.lua(function() return true end)`:            {},
		`function f() return true, "", 5 end`:              {},
	} {
		report := inspect(t, code)
		if got := (changes{report.MayAddServers, report.MaySetWeights, report.MayAssignWeights}); got != want {
			t.Errorf("%s: got %+v, want %+v", code, got, want)
		}
	}
}
