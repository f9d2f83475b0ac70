package reload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// greedy is a policy that exceeds its memory limit. Before that, it changes the weight of its server.
const greedy = `
limits { memory = "8MB" }
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
local kept = {}
on("start", function() web.servers[1].weight = 7 end)
every("10ms", function() for i = 1, 1000 do kept[#kept + 1] = { #kept } end end)
`

// restartNote returns what the status says about the restarts of the first policy. That must also be an open problem.
func (b *testbed) restartNote() string {
	b.t.Helper()
	current := b.status()
	note := current.Policies[0].Restarted
	problems := problem.EvidenceOf(current.Open, problem.PolicyRestarted)
	if note != "" && !slices.Contains(problems, note) {
		b.t.Errorf("the problems are %+v, want %q among them", current.Open, note)
	}
	return note
}

func TestAPolicyOverItsMemoryLimitIsRestarted(t *testing.T) {
	servertest.Slow(t)
	b := twoFiles.with(files{"a.lua": greedy}).run(t)
	b.awaitTable("1=7 2=1")

	for _, want := range []string{"1 times in a row", "2 times in a row"} {
		b.await(func() error {
			got := b.restartNote()
			return servertest.Want(strings.Contains(got, want), "the status says %q, want %q", got, want)
		})
		expectText(t, "status", b.restartNote(), "the policy uses more than 8 MB of memory, which is its limit; largest variables: 'kept' in ")
		b.awaitTable("1=7 2=1")
	}

	b.write("a.lua", service(1, 3))
	b.awaitTable("1=3 2=1")
	expect(t, "status after a reload", b.restartNote(), "")
}

func TestRestartsAreCountedUntilAPolicyIsStable(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		exceedLimit := func() {
			b.set.overMemory.add(b.active("web.lua"), errors.New("full"))
			synctest.Wait()
		}

		exceedLimit()
		expectText(t, "status after the first time", b.restartNote(), "1 times")

		exceedLimit()
		expectText(t, "status during the delay", b.restartNote(), "1 times")
		pass(time.Second)
		expectText(t, "status after the delay", b.restartNote(), "2 times")

		pass(stableAfter + time.Second)
		exceedLimit()
		expectText(t, "status after a stable time", b.restartNote(), "1 times")
		b.expectLogged(anyError, 0)
	})
}

func TestAFailedRestartIsRetried(t *testing.T) {
	policy := service(1, 1) + `assert(not store.get("broken"))`
	oneFile.with(files{"web.lua": policy}).simulate(t, func(t *testing.T, b *testbed) {
		b.eval("web.lua", `store.set("broken", true, { ttl = "30s" })`)

		b.set.overMemory.add(b.active("web.lua"), errors.New("full"))
		pass(time.Minute)

		b.expectLogged("cannot restart policy", 1)
		expectText(t, "status", b.restartNote(), "1 times")
	})
}

func TestAReplacedPolicyIsNotRestarted(t *testing.T) {
	oneFile.simulate(t, func(t *testing.T, b *testbed) {
		old := b.active("web.lua")
		b.write("web.lua", service(1, 3))
		b.awaitTable("1=3")
		fixed := b.active("web.lua")

		b.set.overMemory.add(old, errors.New("full"))
		pass(time.Second)

		expect(t, "the fixed policy is still active", b.active("web.lua") == fixed, true)
		expect(t, "status", b.restartNote(), "")
	})
}

func TestAFileOverItsMemoryLimitIsRejected(t *testing.T) {
	b := oneFile.run(t)
	b.write("web.lua", "limits { memory = '4MB' }\nlocal t = {}\nwhile true do t[#t + 1] = {} end\n"+service(1, 2))

	b.awaitProblems("web.lua:3: the policy uses more than 4 MB of memory")
	b.awaitTable("1=1")
}

func TestRestartsInARowWaitLongerEachTime(t *testing.T) {
	now := time.Now()
	for _, tt := range []struct {
		restarts  int
		age, want time.Duration
	}{
		{0, time.Millisecond, 0},
		{1, 0, time.Second},
		{1, 400 * time.Millisecond, 600 * time.Millisecond},
		{2, 0, 2 * time.Second},
		{4, time.Second, 7 * time.Second},
		{100, 0, time.Minute},
		{100, 2 * time.Minute, -time.Minute},
		{100, 5 * time.Minute, -4 * time.Minute},
		{100, 6 * time.Minute, 0},
	} {
		p := &Policy{restarts: tt.restarts, loadedAt: now.Add(-tt.age)}

		expect(t, fmt.Sprintf("delay after %d restarts and %v", tt.restarts, tt.age), p.restartDelay(now), tt.want)
	}
}
