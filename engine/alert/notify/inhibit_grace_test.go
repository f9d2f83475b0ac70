package notify

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
)

// A busyEngine needs a minute to confirm each failure.
type busyEngine struct{ model.Controller }

func (busyEngine) ConfirmFailure(ctx context.Context, _ ipvs.ServiceKey, _ netip.AddrPort, _ time.Time) bool {
	select {
	case <-time.After(time.Minute):
		return true
	case <-ctx.Done():
		return false
	}
}

func (busyEngine) Repaired(context.Context, ipvs.ServiceKey, netip.AddrPort, time.Duration) {}

func TestABusyEngineDoesNotHoldUpAReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Notifier{env: Env{Handle: &model.Handle{}}}
		n.lineage = newLineage(n)
		n.env.Handle.To.Store(new(model.Controller(busyEngine{})))
		list := &model.ProblemList{Startups: map[problem.Key]model.Startup{}}
		for _, addr := range []string{"192.168.0.1:80", "192.168.0.2:80", "192.168.0.3:80"} {
			down := problem.Problem{Name: problem.ServerDown, Addr: addr}
			list.Open = append(list.Open, down)
			list.Startups[down.Key()] = model.Startup{}
		}
		start := time.Now()

		got := n.withoutStarting(t.Context(), list)

		if took := time.Since(start); took > 10*time.Second || len(got.Open) != len(list.Open) {
			t.Errorf("got %d problems after %v, want all within seconds", len(got.Open), took)
		}
	})
}
