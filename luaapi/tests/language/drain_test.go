package language_test

import (
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// A server that drains stays in the kernel with weight 0, until its connections have closed or its deadline has passed.
// The members of a virtual server are its real servers in the kernel, each written as ADDRESS*WEIGHT.

// drainPolicy records each "drained" event in drained_events. Its check, "asked", is from WithActivePolicy and passes.
const drainPolicy = `
	web = virtual_server "10.0.0.1:80" {
		check = asked, scheduler = "wrr", drain = "1m",
		real_server "192.168.0.1:80" { weight = 2 },
		real_server "192.168.0.2:80",
	}
	drained_events = {}
	on("drained", function(ev)
		table.insert(drained_events, ev.service.name .. " " .. ev.server.addr .. " " .. ev.new .. ": " .. ev.reason)
	end)`

// listDrainedEvents is Lua code that returns the recorded events.
const listDrainedEvents = `return table.concat(drained_events, "; ")`

// These are the members of drainPolicy's virtual server before, during and after a drain of its first server.
const (
	firstServing  = "192.168.0.1:80*2 192.168.0.2:80*1"
	firstDraining = "192.168.0.1:80*0 192.168.0.2:80*1"
	firstRemoved  = "192.168.0.2:80*1"
)

func TestAPolicyDrainsAndResumesAServer(t *testing.T) {
	policytest.WithActivePolicy(t, drainPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.1:80", 3)

		// The server object must show the drain as soon as the call returns, so the same chunk reads it.
		got := l.Lua(`
			local rs = web.servers[1]
			local ok = rs:drain("nightly")
			return string.format("ok=%s state=%s reason=%s health=%s drained=%s up=%d connections=%d",
				tostring(ok), rs.state, rs.reason, rs.health, tostring(rs.drained), #web:up(), rs.active_connections)`)
		l.Expect("after drain", got, "ok=true state=draining reason=nightly health=up drained=false up=1 connections=3")
		l.ExpectMembers("while draining", firstDraining)

		l.Load(drainPolicy)
		l.Advance(3 * time.Second)
		l.ExpectMembers("after a reload", firstDraining)

		l.SetConnections("192.168.0.1:80", 0)
		l.ExpectMembers("without connections", firstRemoved)
		l.ExpectLua("state and drained", `return web.servers[1].state, web.servers[1].drained`, "draining true")
		l.ExpectLua("events", listDrainedEvents, "tcp 10.0.0.1:80 192.168.0.1:80 draining: no connections left")

		// A resumed server is checked immediately, so it is back before the interval of its check has passed.
		resumed := l.Lua(`return web.servers[1]:resume()`)
		l.Advance(100 * time.Millisecond)
		l.Expect("result of resume", resumed, "true")
		l.ExpectLua("state and servers up", `return web.servers[1].state, #web:up()`, "up 2")
		l.ExpectMembers("after resume", firstServing)
	})
}

func TestTheDeadlineOfAMaintenanceOverridesThatOfTheVirtualServer(t *testing.T) {
	policytest.WithActivePolicy(t, drainPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.1:80", 3)

		got := l.Lua(`
			local rs = web.servers[1]
			local ok = rs:maintenance { why = "disks", deadline = "10s" }
			return ok, rs.state, rs.reason`)
		l.Expect("result, state and reason", got, "true maintenance disks")

		l.Advance(9 * time.Second)
		l.ExpectMembers("before the deadline", firstDraining)

		l.Advance(time.Second)
		l.ExpectMembers("at the deadline", firstRemoved)
		l.ExpectLua("events", listDrainedEvents, "tcp 10.0.0.1:80 192.168.0.1:80 maintenance: deadline reached")
	})
}

// The servers of a removed virtual server drain too. By then only the handlers of the new policy can get the events.
func TestHandlersGetEventsOfAVirtualServerThatIsNoLongerDeclared(t *testing.T) {
	const withAnotherVirtualServer = `
		virtual_server "10.0.0.2:80" { real_server "192.168.0.1:80" }
		drained_events = {}
		on("drained", function(ev)
			table.insert(drained_events, ev.service.name .. " " .. ev.server.addr .. " " .. ev.server.state)
		end)`

	policytest.WithActivePolicy(t, drainPolicy, func(l *policytest.Live) {
		l.Advance(3 * time.Second)
		l.SetConnections("192.168.0.1:80", 3)

		l.Load(withAnotherVirtualServer)
		l.Advance(time.Minute)

		// The second server has no connections, so it is drained first.
		const want = "tcp 10.0.0.1:80 192.168.0.2:80 unknown; tcp 10.0.0.1:80 192.168.0.1:80 unknown"
		l.ExpectLua("events", listDrainedEvents, want)
	})
}

// A policy function runs after every change. Draining a server that is already draining must not count as a change,
// and neither must resuming one that is in rotation, or the function would trigger itself without end.
func TestAPolicyFunctionThatDrainsIsNotCalledForever(t *testing.T) {
	const src = `
		calls = 0
		virtual_server "10.0.0.1:80" {
			real_server "192.168.0.1:80",
			real_server "192.168.0.2:80",
			policy = function(vs)
				calls = calls + 1
				vs.servers[1]:drain { why = "always", deadline = "1m" }
				vs.servers[2]:resume()
				return vs.servers
			end,
		}`

	policytest.WithActivePolicy(t, src, func(l *policytest.Live) {
		l.Advance(time.Minute)

		l.ExpectMembers("after a minute", "192.168.0.2:80*1")
		// The limit leaves room for the real changes, and for a call at each periodic resync with the kernel.
		l.ExpectLua("there are fewer than 30 calls", `return calls < 30`, "true")
	})
}

func TestInvalidCallsOfDrainAndResumeSayWhatIsWrong(t *testing.T) {
	const removedServer = `local removed = web:add("192.168.0.9:80"); web:remove(removed); `
	tests := []struct{ name, code, want string }{
		{
			name: "a number as the argument",
			code: `web.servers[1]:drain(3)`,
			want: `drain: want a reason, or a table such as { why = "new kernel" }, got 3`,
		},
		{
			name: "a misspelt field",
			code: `web.servers[1]:drain { wyh = "x" }`,
			want: `drain: unknown field "wyh" (did you mean "why"?)`,
		},
		{
			name: "an invalid deadline",
			code: `web.servers[1]:maintenance { deadline = "x" }`,
			want: `maintenance: field "deadline": want a duration`,
		},
		{
			name: "draining a removed server",
			code: removedServer + `return removed:drain()`,
			want: "nil 192.168.0.9:80 is not a server of this virtual server",
		},
		{
			name: "resuming a removed server",
			code: removedServer + `return removed:resume()`,
			want: "nil 192.168.0.9:80 is not a server of this virtual server",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			policytest.WithActivePolicy(t, drainPolicy, func(l *policytest.Live) {
				l.Advance(3 * time.Second)

				got := l.Lua(tt.code)

				l.ExpectIn(tt.code, got, tt.want)
			})
		})
	}
}
