package engine

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// After a service was handed over, its old loop does not change it: neither by a decision that was
// under way, nor by results of a check that another of its services shares.
func TestAServiceThatWasHandedOverIsLeftAlone(t *testing.T) {
	k := ipvs.NewMemory()
	var failing atomic.Bool
	var blocked atomic.Pointer[chan struct{}] // what the policy function waits for; nil: it does not wait
	probe := checks.Func(func(_ context.Context, target checks.Target) checks.Result {
		if failing.Load() && target.Addr == tabletest.RIP(1) {
			return checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "gone"}
		}
		return checks.Result{Outcome: checks.Pass}
	})
	withEngine(t, k, func(t *testing.T, e *Engine) {
		c := farm(probe)
		for i := range c.Services[0].Servers {
			c.Services[0].Servers[i].Checks[0].Shared = true
		}
		other := c.Services[0]
		other.Name, other.Spec.ServiceKey = "other", tabletest.VIP(2)
		c.Services = append(c.Services, other)
		c.Services[0].Decider = decideFunc(func(v *model.ServiceView) ([]ipvs.Destination, error) {
			if wait := blocked.Load(); wait != nil {
				<-*wait
				return nil, nil // no member
			}
			return []ipvs.Destination{tabletest.Dest("1=1"), tabletest.Dest("2=3")}, nil
		})
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		wait := make(chan struct{})
		blocked.Store(&wait)
		if err := c.Handle.Decide(t.Context(), tabletest.VIP(1)); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if err := e.do(t.Context(), func(loops loopSet) error {
			return loops["farm"].doBeforeCycle(t.Context(), func() error {
				loops["farm"].handOverServices([]ipvs.ServiceKey{tabletest.VIP(1)})
				return nil
			})
		}); err != nil {
			t.Fatal(err)
		}
		close(wait)
		failing.Store(true)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		const first = "-A -t 10.0.0.1:80 -s wrr\n" +
			"-a -t 10.0.0.1:80 -r 192.168.0.1:80 -m -w 1\n" +
			"-a -t 10.0.0.1:80 -r 192.168.0.2:80 -m -w 3\n"
		const second = "-A -t 10.0.0.2:80 -s wrr\n-a -t 10.0.0.2:80 -r 192.168.0.2:80 -m -w 3\n"
		if got := k.String(); got != first+second {
			t.Errorf("the kernel holds\n%s\nwant\n%s", got, first+second)
		}
	})
}
