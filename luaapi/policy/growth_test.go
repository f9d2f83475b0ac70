package policy_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/policy"
)

// The tests in this file let a policy accumulate things, to show that the daemon's memory stays bounded.

// Each server has a Lua table of tags. Once there are more than minTagSweep, those of former servers must be dropped.
func TestTagsOfFormerServersAreDropped(t *testing.T) {
	servertest.Slow(t)
	const (
		serversPerRound = 250
		rounds          = policy.MinTagSweep/serversPerRound + 1
	)
	// policy.canary reads the tags of all servers, which creates their tables.
	source := listedServersPolicy(`policy = policy.canary { share = "10%" },`, `"192.168.0.1"`)
	policytest.WithActivePolicy(t, source, func(l *policytest.Live) {
		expectSettledMembers(l, "at first", "192.168.0.1:80*1")
		l.RunLua(`web.servers[1].tags.own = 7`)

		// Each round replaces all servers but the first.
		for round := 1; round <= rounds; round++ {
			l.RunLua(fmt.Sprintf(`for i = 2, %d do listed[i] = "192.168.%d." .. i end`, serversPerRound, round))
			l.Advance(1500 * time.Millisecond)
		}

		l.ExpectLua("a tag of the server that stayed", `return web.servers[1].tags.own`, "7")
		for _, count := range l.Policy.TagTableCounts() {
			if count > policy.MinTagSweep {
				l.Errorf("got %d tables of tags, want at most %d", count, policy.MinTagSweep)
			}
		}
	})
}

// TestTheTaskLimitCountsOnlyLiveTasks is the quick variation of this test, with a low limit.
func TestExtendedTheDefaultTaskLimitIs20000(t *testing.T) {
	servertest.Extended(t)
	const policy = `
spawned, spawn_error = 0, ""
local function spawn_forever()
  while true do
    spawn(sleep, "1m")
    spawned = spawned + 1
    if spawned % 50 == 0 then sleep(0.001) end
  end
end
on("start", function() spawn_error = select(2, pcall(spawn_forever)) end)`
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		l.Advance(10 * time.Second)

		l.ExpectLua("tasks other than the handler", `return spawned`, "19999")
		const want = "policy.lua:5: spawn: too many Lua tasks at once: 20000 are alive, which is the limit"
		l.ExpectLua("the error", `return spawn_error`, want)
	})
}

func TestEventsAreDroppedWhenTooManyWaitForASlowHandler(t *testing.T) {
	const policy = `
handled = 0
on("change", function() sleep("1s") handled = handled + 1 end)
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }`
	const sent = work.MaxWaiting + 10
	policytest.WithActivePolicy(t, policy, func(l *policytest.Live) {
		// The handler is then still busy with the change that added the server.
		l.Advance(100 * time.Millisecond)
		key := l.Policy.Config().Services[0].Spec.ServiceKey
		service, err := l.Env().Handle.View(key)
		if err != nil {
			l.Fatal(err)
		}

		for range sent {
			l.Policy.Config().Observer.Observe(model.Event{Kind: model.EventChange, Service: service})
		}
		l.Advance((sent + 10) * time.Second)

		l.ExpectIn("log", l.Logged.String(), "event dropped")
		l.ExpectLua("the running event and those that waited", `return handled`, fmt.Sprint(1+work.MaxWaiting))
	})
}
