package vrrp

import (
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// A guarded is a running guard. The test takes the parts of the daemon and of the loop.
type guarded struct {
	received chan instructions
	failed   chan error
	toLoop   chan instructions
	result   chan error

	// first has been passed to the loop.
	first instructions
}

func withGuard(t *testing.T, forwarder Forwarder, test func(*testing.T, *guarded)) {
	synctest.Test(t, func(t *testing.T) {
		g := &guarded{
			received: make(chan instructions),
			failed:   make(chan error, 1),
			toLoop:   make(chan instructions, 10),
			result:   make(chan error, 1),
			first:    instructions{All: []assignment{{Spec: testSpec(3), Fitness: eligibility{Known: true}}}, Forwarder: forwarder},
		}
		go func() { g.result <- (&guard{toLoop: g.toLoop}).run(g.received, g.failed) }()
		defer close(g.failed)
		g.received <- g.first
		expect(t, "first instructions", g.passed(), []instructions{g.first})
		test(t, g)
	})
}

// passed returns what the loop has got since the last call.
func (g *guarded) passed() (all []instructions) {
	synctest.Wait()
	for len(g.toLoop) > 0 {
		all = append(all, <-g.toLoop)
	}
	return all
}

func TestAFrozenProxyIsIneligibleUntilItsNextHeartbeat(t *testing.T) {
	withGuard(t, DaemonForwards, func(t *testing.T, g *guarded) {
		for range 10 {
			pass(2 * time.Second)
			g.received <- instructions{Kind: heartbeat}
		}
		expect(t, "instructions while heartbeats are late", g.passed(), nil)

		pass(3 * time.Second)
		frozen := []assignment{{Spec: testSpec(3), Fitness: eligibility{Known: true, Unfit: frozenReason, Freeze: shortFreeze}}}
		expect(t, "instructions after 3 s", g.passed(), []instructions{{All: frozen, Forwarder: DaemonForwards}})

		pass(time.Minute)
		frozen[0].Fitness.Freeze = longFreeze
		expect(t, "instructions after a minute", g.passed(), []instructions{{All: frozen, Forwarder: DaemonForwards}})

		g.received <- instructions{Kind: heartbeat}
		passed := g.passed()
		expect(t, "number of instructions after the thaw", len(passed), 1)
		expect(t, "fitness after the thaw", passed[0].All[0].Fitness, eligibility{Known: true})
	})
}

func TestTheVIPsOfADeadProxyAreGivenUp(t *testing.T) {
	withGuard(t, DaemonForwards, func(t *testing.T, g *guarded) {
		g.failed <- io.EOF

		expect(t, "instructions", g.passed(), []instructions{{Kind: leaveAfterCrash}})
		expect(t, "result", <-g.result, nil)
	})
}

func TestTheKernelKeepsTheVIPsOfAFrozenOrDeadDaemon(t *testing.T) {
	withGuard(t, KernelForwards, func(t *testing.T, g *guarded) {
		pass(time.Minute)
		g.failed <- io.EOF

		expect(t, "instructions", g.passed(), nil)
		expect(t, "result", <-g.result, io.EOF)
	})
}

func TestAProxyWithASuccessorLeavesTheVIPsAlone(t *testing.T) {
	withGuard(t, DaemonForwards, func(t *testing.T, g *guarded) {
		g.received <- instructions{Kind: detach}

		expect(t, "instructions", g.passed(), nil)
		expect(t, "result", <-g.result, ErrDetach)
	})
}
