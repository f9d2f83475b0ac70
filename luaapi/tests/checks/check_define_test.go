package checks_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/policytest"
	"luavs/luaapi/policy"
)

// check.define adds a kind of check. It takes the name of the kind, its fields with their defaults, and a function that
// is called with the real server and the settings of the check.

func TestADefinedCheckGetsItsServerAndItsSettings(t *testing.T) {
	const policyFormat = `
		local fields = { text = "text", number = 3, flag = false, word = { "one", "two" } }
		check.define("own", fields, function(rs, o) %s end)
		web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" { check = check.own { %s } } }`
	const describeCheck = `
		local result = web.servers[1].checks[1]
		return web.servers[1].state, result.outcome, result.cause, result.reason`
	const failWithSettings = `return false, o.text .. o.number .. tostring(o.flag) .. o.word`

	// A pass has an empty cause, which leaves two spaces before the reason.
	tests := []struct{ name, fields, body, want string }{
		{
			name: "the defaults",
			body: failWithSettings,
			want: "down fail verdict text3falseone",
		},
		{
			name:   "the given values",
			fields: `text = "x", number = 4, flag = true, word = "two"`,
			body:   failWithSettings,
			want:   "down fail verdict x4truetwo",
		},
		{
			name: "the address of the server",
			body: `return rs.addr == o.addr, o.addr`,
			want: "up pass  192.168.0.1:80",
		},
		{
			name:   "another address and port",
			fields: `addr = "2001:db8::1", port = 81`,
			body:   `return true, o.addr`,
			want:   "up pass  [2001:db8::1]:81",
		},
		{
			name: "no route by default",
			body: `return true, type(o.route)`,
			want: "up pass  nil",
		},
		{
			name:   "a route with the socket options",
			fields: `source = "192.0.2.1", interface = "lo", mark = 7`,
			body:   `return true, o.route.source .. o.route.interface .. o.route.mark`,
			want:   "up pass  192.0.2.1lo7",
		},
		{
			// The fwmarks that steer a check through IPVS to one server begin at 0x6c760000.
			name:   "the VIP and a fwmark for a check through the service",
			fields: `via = "service", source = "192.0.2.1"`,
			body:   `return o.addr == "10.0.0.1:80" and o.route.mark >= 0x6c760000, o.route.source`,
			want:   "up pass  192.0.2.1",
		},
		{
			name: "the same table in each run",
			body: `o.runs = (rawget(o, "runs") or 0) + 1; return true, o.runs > 1 and "reused" or "new"`,
			want: "up pass  reused",
		},
		{
			name: "an error leaves the state unknown",
			body: `error("oops")`,
			want: "unknown unknown script policy.lua:3: oops",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(policyFormat, tt.body, tt.fields), func(l *policytest.Live) {
				l.Advance(7 * time.Second)

				l.ExpectLua("state, outcome, cause and reason", describeCheck, tt.want)
			})
		})
	}
}

// The checks of the library are Lua files that call check.define. A policy runs only the files that it uses.
func TestALibraryCheckLoadsAtItsFirstUse(t *testing.T) {
	const src = `
		check.define("own", {}, function() return true end)
		virtual_server "10.0.0.1:80" { check = { check.redis {}, check.own {} }, real_server "192.168.0.1:80" }`

	policy := policytest.Load(t, "policy.lua", src, policy.Options{})

	if got := policy.Config().Services[0].Servers[0].Checks[0].ID; got != "redis" {
		t.Errorf("the first check has the ID %q, want %q", got, "redis")
	}
	checkModule := policytest.Env(policy).VM.State().GetGlobal("check").(*lua.LTable)
	for name, wantDefined := range map[string]bool{"redis": true, "own": true, "smtp": false} {
		isDefined := checkModule.RawGetString(name) != lua.LNil
		if isDefined != wantDefined {
			t.Errorf("check.%s is defined: got %v, want %v", name, isDefined, wantDefined)
		}
	}
}

// The settings identify a check, and its code does not. A reload that changes only the code keeps the check's history.
func TestADefinedCheckContinuesAfterAReload(t *testing.T) {
	policyWith := func(reason, fields string) string {
		return fmt.Sprintf(`
			check.define("own", { n = 1 }, function() return true, %q end)
			web = virtual_server "10.0.0.1:80" {
				real_server "192.168.0.1:80" { check = check.own { every = "10s", %s } },
			}`, reason, fields)
	}

	policytest.WithActivePolicy(t, policyWith("old", ""), func(l *policytest.Live) {
		runs := func() int {
			l.Helper()
			count, err := strconv.Atoi(l.Lua(`return web.servers[1].checks[1].runs`))
			if err != nil {
				l.Fatal(err)
			}
			return count
		}
		const reason = `return web.servers[1].checks[1].reason`
		l.Advance(35 * time.Second)
		runsBefore := runs()

		// Writing out the default value does not change the settings.
		l.Load(policyWith("new", "n = 1"))
		l.ExpectLua("reason just after the reload", reason, "old")
		l.ExpectCount("runs just after the reload", runs(), runsBefore)

		l.Advance(11 * time.Second)
		l.ExpectLua("reason after the next run", reason, "new")
		if got := runs(); got <= runsBefore {
			l.Errorf("after the next run: got %d runs, want more than %d", got, runsBefore)
		}

		// The phase of a check depends on a random key, so its first run may be due immediately.
		l.Load(policyWith("other", "n = 2"))
		l.Advance(3 * time.Second)
		l.ExpectLua("reason with other settings", reason, "other")
		l.ExpectCount("runs with other settings", runs(), 1)
	})
}
