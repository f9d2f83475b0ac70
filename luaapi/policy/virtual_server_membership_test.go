package policy_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// membershipPolicy has two virtual servers to which tests add real servers. It records the events added and removed.
// The check named asked is the mock check of WithActivePolicy.
const membershipPolicy = `
web = virtual_server "10.0.0.1:80" {
  check = asked, scheduler = "wrr",
  real_server "192.168.0.1:80",
}
direct = virtual_server "10.0.0.2:80" { forward = "dr", real_server "192.168.0.1:80" }
events = {}
on("added", function(ev) events[#events + 1] = "+" .. ev.server.addr end)
on("removed", function(ev) events[#events + 1] = "-" .. ev.server.addr end)
`

func TestAnAddedServerJoinsOnceItsCheckPasses(t *testing.T) {
	policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.FailChecks("192.168.0.2:80")

		added := l.Lua(`local rs = web:add("192.168.0.2:80", { weight = 3, name = "web2" })
			return rs, rs.state, rs.weight, rs.origin`)
		l.Expect("the added server", added, "real_server 192.168.0.2:80 (web2) unknown 3 added")
		l.ExpectLua("the origin of the other server", `return web.servers[1].origin`, "declared")

		l.Advance(3 * time.Second)
		l.ExpectMembers("while its check fails", "192.168.0.1:80*1")

		l.PassChecks("192.168.0.2:80")
		l.Advance(3 * time.Second)
		l.ExpectMembers("once its check passes", "192.168.0.1:80*1 192.168.0.2:80*3")
	})
}

func TestAServerAddedWithAtOnceJoinsBeforeItsFirstCheck(t *testing.T) {
	policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)

		l.RunLua(`web:add("192.168.0.3:80", { at_once = true })`)

		l.ExpectMembers("immediately", "192.168.0.1:80*1 192.168.0.3:80*1")
	})
}

func TestAddedServersOutlastAReloadUntilTheyAreRemoved(t *testing.T) {
	policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.RunLua(`web:add("192.168.0.2:80", { weight = 3, name = "web2" })`)
		l.RunLua(`web:add("192.168.0.3:80", { at_once = true })`)
		l.Advance(3 * time.Second)

		l.Load(membershipPolicy)
		l.Advance(3 * time.Second)
		l.ExpectMembers("after a reload", "192.168.0.1:80*1 192.168.0.2:80*3 192.168.0.3:80*1")

		l.ExpectLua("removal by address", `return web:remove("192.168.0.2:80")`, "true")
		l.ExpectLua("removal by object", `return web:remove(web:find("192.168.0.3:80"))`, "true")
		l.ExpectLua("remaining servers", `return #web.servers`, "1")
		l.ExpectMembers("immediately after the removal", "192.168.0.1:80*1")

		// The events of different servers arrive in any order.
		l.Advance(time.Second)
		l.RunLua(`table.sort(events)`)
		l.ExpectLua("events", `return table.concat(events, " ")`, "-192.168.0.2:80 -192.168.0.3:80")
	})
}

// A request that is well-formed but cannot be met returns nil and a reason. A malformed one raises an error.
func TestAnInvalidAddOrRemoveChangesNothing(t *testing.T) {
	tests := []struct{ call, want string }{
		{
			call: `web:add("192.168.0.1:80")`,
			want: "nil 192.168.0.1:80 is declared in the policy file",
		},
		{
			call: `web:remove("192.168.0.1:80")`,
			want: "nil 192.168.0.1:80 is declared in the policy file; remove it there",
		},
		{
			call: `web:remove("192.168.0.9:80")`,
			want: "nil 192.168.0.9:80 is not a server of this virtual server",
		},
		{
			call: `web:add("[2001:db8::1]:80")`,
			want: "nil destination [2001:db8::1]:80 of tcp 10.0.0.1:80: " +
				"nat cannot forward inet packets to an inet6 address",
		},
		{
			call: `web:add("192.168.0.2:0")`,
			want: "nil real_server 192.168.0.2:0: port 0 stands for the virtual server's port",
		},
		{
			call: `direct:add("192.168.0.2:8080")`,
			want: `nil real_server 192.168.0.2:8080: forward = "dr" leaves the port of a packet as it is`,
		},
		{
			call: `web:add("web2")`,
			want: `add: want an address and port such as "10.0.0.1:80", got "web2": names are not resolved`,
		},
		{
			call: `web:add()`,
			want: `add: want an address and port such as "192.168.0.1:80", got nil`,
		},
		{
			call: `web:add("192.168.0.2:80", { wieght = 1 })`,
			want: `add: unknown field "wieght" (did you mean "weight"?)`,
		},
		{
			call: `web:add("192.168.0.2:80", { weight = -1 })`,
			want: `add: field "weight": want an integer from 0 to 2147483647, got -1`,
		},
		{
			call: `web:add("192.168.0.2:80", 3)`,
			want: `add: argument 3: want a table, got a number`,
		},
		{
			call: `web:remove({})`,
			want: `remove: want an address and port such as "192.168.0.1:80", got a table`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.call, func(t *testing.T) {
			policytest.WithActivePolicy(t, membershipPolicy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				got := l.Lua("return " + tt.call)

				l.ExpectIn("result", got, tt.want)
				l.ExpectLua("servers", `return #web.servers + #direct.servers`, "2")
			})
		})
	}
}

// A policy function runs after every change. Adding a server again must not count as a change, or a function that
// adds one would trigger itself.
func TestAPolicyFunctionThatAddsIsNotCalledForever(t *testing.T) {
	const policy = `
calls = 0
virtual_server "10.0.0.1:80" {
  real_server "192.168.0.1:80",
  policy = function(vs)
    calls = calls + 1
    vs:add("192.168.0.2:80")
    return vs:up()
  end,
}`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.ExpectMembers("after a minute", "192.168.0.1:80*1 192.168.0.2:80*1")
		// The bound allows for two changes, and for the engine's periodic resynchronisation.
		l.ExpectLua("fewer than 30 calls", `return calls < 30`, "true")
	})
}

func TestRemoveTakesTheNameOfAnAddedServer(t *testing.T) {
	const policy = `web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { name = "declared" } }`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.RunLua(`web:add("192.168.0.2:80", { name = "extra" })`)

		l.ExpectLua("an added server", `return web:remove "extra", web:find "192.168.0.2:80"`, "true nil")
		l.ExpectLua("an unknown name", `return web:remove "extra"`, `nil tcp 10.0.0.1:80 has no server named "extra"`)
		l.ExpectLua("a declared server", `return (web:remove "declared")`, "nil")
	})
}

func TestLuaChecksSeeTheNewNameOfARenamedServer(t *testing.T) {
	const template = `
listed, seen = { { "192.168.0.1:80", name = "old" } }, false
local function see(rs) seen = rs return true end
web = virtual_server "10.0.0.1:80" {
  check = %s, servers_from = source.lua { every = "1s", function() return listed end },
}`
	checks := map[string]string{
		"check.lua":     `check.lua { every = "1s", function(rs) return see(rs) and rs.name ~= "" end }`,
		"check.combine": `check.combine { check.interface { "lo", every = "1s" }, function(_, rs) return see(rs) end }`,
	}
	for name, check := range checks {
		t.Run(name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, check), func(l *policytest.Live) {
				l.Advance(5 * time.Second)
				l.ExpectLua("at first", `return seen.name`, "old")

				l.RunLua(`listed[1].name = "new"`)
				l.Advance(5 * time.Second)
				l.ExpectLua("after the change", `return seen.name, tostring(seen)`, "new real_server 192.168.0.1:80 (new)")
				l.ExpectLua("an item of members", `return web.members[1].name`, "192.168.0.1:80")

				l.RunLua(`listed[1].name = nil`)
				l.Advance(5 * time.Second)
				l.ExpectLua("without a name", `return seen.name`, "192.168.0.1:80")
			})
		})
	}
}
