package luaapi

import (
	"net/netip"
	"testing"
	"time"

	"luavs/ipvs"
)

// A server that drains stays in the kernel with weight 0, until its connections have closed or its deadline has passed.
// The members of a virtual server are its real servers in the kernel, each written as ADDRESS*WEIGHT.

// drainPolicy records each "drained" event in drained_events. Its check, "asked", is from withActivePolicy and passes.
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

// connect sets the number of active connections that the kernel reports for a server of 10.0.0.1:80, and waits until
// the engine has read it.
func (l *live) connect(server string, active uint32) {
	l.Helper()
	const inactive = 0
	service := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	if err := l.kernel.SetConnections(service, netip.MustParseAddrPort(server), active, inactive); err != nil {
		l.Fatal(err)
	}
	l.advance(5 * time.Second)
}

func TestAPolicyDrainsAndResumesAServer(t *testing.T) {
	withActivePolicy(t, drainPolicy, func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.1:80", 3)

		// The server object must show the drain as soon as the call returns, so the same chunk reads it.
		got := l.lua(`
			local rs = web.servers[1]
			local ok = rs:drain("nightly")
			return string.format("ok=%s state=%s reason=%s health=%s drained=%s up=%d connections=%d",
				tostring(ok), rs.state, rs.reason, rs.health, tostring(rs.drained), #web:up(), rs.active_connections)`)
		l.expect("after drain", got, "ok=true state=draining reason=nightly health=up drained=false up=1 connections=3")
		l.expectMembers("while draining", firstDraining)

		l.load(drainPolicy)
		l.advance(3 * time.Second)
		l.expectMembers("after a reload", firstDraining)

		l.connect("192.168.0.1:80", 0)
		l.expectMembers("without connections", firstRemoved)
		l.expectLua("state and drained", `return web.servers[1].state, web.servers[1].drained`, "draining true")
		l.expectLua("events", listDrainedEvents, "tcp 10.0.0.1:80 192.168.0.1:80 draining: no connections left")

		// A resumed server is checked immediately, so it is back before the interval of its check has passed.
		resumed := l.lua(`return web.servers[1]:resume()`)
		l.advance(100 * time.Millisecond)
		l.expect("result of resume", resumed, "true")
		l.expectLua("state and servers up", `return web.servers[1].state, #web:up()`, "up 2")
		l.expectMembers("after resume", firstServing)
	})
}

func TestTheDeadlineOfAMaintenanceOverridesThatOfTheVirtualServer(t *testing.T) {
	withActivePolicy(t, drainPolicy, func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.1:80", 3)

		got := l.lua(`
			local rs = web.servers[1]
			local ok = rs:maintenance { why = "disks", deadline = "10s" }
			return ok, rs.state, rs.reason`)
		l.expect("result, state and reason", got, "true maintenance disks")

		l.advance(9 * time.Second)
		l.expectMembers("before the deadline", firstDraining)

		l.advance(time.Second)
		l.expectMembers("at the deadline", firstRemoved)
		l.expectLua("events", listDrainedEvents, "tcp 10.0.0.1:80 192.168.0.1:80 maintenance: deadline reached")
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

	withActivePolicy(t, drainPolicy, func(l *live) {
		l.advance(3 * time.Second)
		l.connect("192.168.0.1:80", 3)

		l.load(withAnotherVirtualServer)
		l.advance(time.Minute)

		// The second server has no connections, so it is drained first.
		const want = "tcp 10.0.0.1:80 192.168.0.2:80 unknown; tcp 10.0.0.1:80 192.168.0.1:80 unknown"
		l.expectLua("events", listDrainedEvents, want)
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

	withActivePolicy(t, src, func(l *live) {
		l.advance(time.Minute)

		l.expectMembers("after a minute", "192.168.0.2:80*1")
		// The limit leaves room for the real changes, and for a call at each periodic resync with the kernel.
		l.expectLua("there are fewer than 30 calls", `return calls < 30`, "true")
	})
}

func TestInvalidCallsOfDrainAndResumeSayWhatIsWrong(t *testing.T) {
	const removedServer = `local removed = web:add("192.168.0.9:80"); web:remove(removed); `
	tests := []struct{ name, code, want string }{
		{
			name: "a number as the argument",
			code: `web.servers[1]:drain(3)`,
			want: `drain: want a reason, or a table such as { why = "new kernel", deadline = "5m" }, got 3`,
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
			withActivePolicy(t, drainPolicy, func(l *live) {
				l.advance(3 * time.Second)

				got := l.lua(tt.code)

				l.expectIn(tt.code, got, tt.want)
			})
		})
	}
}
