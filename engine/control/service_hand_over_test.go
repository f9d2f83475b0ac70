package control

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// When a service moves to another policy, the loop of its old policy hands it over. Two things could still make that
// loop change the service: a call of the policy function that was under way, and the results of a check that the
// service shared with one that stays.
func TestALoopDoesNotChangeAServiceThatItHasHandedOver(t *testing.T) {
	handedOver, staying := ipvstest.VIP(1), ipvstest.VIP(2)
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		var server1Fails atomic.Bool
		probe := check.Func(func(_ context.Context, target check.Target) check.Result {
			if server1Fails.Load() && target.Addr == ipvstest.RIP(1) {
				return check.Result{Outcome: check.Fail, Cause: check.Refused, Reason: "gone"}
			}
			return check.Result{Outcome: check.Pass}
		})
		config := farmWith(func(c *model.Check) {
			c.Probe = probe
			c.Shared = true
		})
		other := config.Services[0]
		other.Name = "other"
		other.Spec.ServiceKey = staying
		config.Services = append(config.Services, other)

		// Once it is told to block, the policy function waits, and then takes all servers out of rotation.
		var blocks atomic.Bool
		unblock := make(chan struct{})
		config.Services[0].Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
			if blocks.Load() {
				<-unblock
				return nil, nil
			}
			return ipvstest.Members("1=1 2=3"), nil
		})
		mustLoad(t, e, config)
		time.Sleep(5 * time.Second)
		blocks.Store(true)
		must(t, config.Handle.Decide(t.Context(), handedOver))
		synctest.Wait()

		handOver(t, e, config.Name, handedOver)
		close(unblock)
		server1Fails.Store(true)
		advance(5 * time.Second)

		// Only the service that stays with the policy has lost server 1.
		expectTable(t, kernel, "1 wrr: 1=1 2=3\n2 wrr: 2=3")
	})
}

// handOver makes the loop of a policy give up a service, as the engine does before another policy takes it over.
func handOver(t *testing.T, e *Engine, policy string, key ipvs.ServiceKey) {
	t.Helper()
	err := e.do(t.Context(), func(loops loopSet) error {
		l := loops[policy]
		return l.doBeforeCycle(t.Context(), func() error {
			l.handOverServices([]ipvs.ServiceKey{key})
			return nil
		})
	})
	must(t, err)
}
