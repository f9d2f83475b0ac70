package control

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// A director is isolated if many servers stop responding together. It then assumes that its own network has failed,
// and takes back the failures that led to that conclusion.

// unreliableNetwork is a network that a test can cut off. It is both the check and the [model.Combiner] of its servers.
type unreliableNetwork struct {
	isDown atomic.Bool

	// combinerDelay is how long each call of Combine takes.
	combinerDelay time.Duration
}

// Check implements [check.Check]. It advises the weight 7, or times out while the network is down.
func (n *unreliableNetwork) Check(ctx context.Context, _ check.Target) check.Result {
	if n.isDown.Load() {
		<-ctx.Done()
		return check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: "no response"}
	}
	return check.Result{
		Outcome: check.Pass,
		Reason:  "status 200",
		Advice:  check.Advice{Kind: check.SetWeight, Value: 7},
	}
}

// Combine implements [model.Combiner]. It repeats the outcome of the check, and advises three times the weight.
func (n *unreliableNetwork) Combine(_ context.Context, v *model.ServerView) check.Result {
	time.Sleep(n.combinerDelay)
	last := v.Checks[0].Last
	return check.Result{
		Outcome: last.Outcome,
		Cause:   check.Verdict,
		Reason:  "combined: " + last.Reason,
		Advice:  check.Advice{Kind: check.ScaleWeight, Value: 300},
	}
}

// config declares service 1 with servers 1 and 2, and service 2 with servers 3 and 4. A check goes down after fall
// failures, and three silent servers make the director isolated.
func (n *unreliableNetwork) config(fall int) config.Config {
	check := farmCheck(n)
	check.Limits.Fall = fall

	config := config.Config{Name: "lossy", Isolation: model.Isolation{Hosts: 3, Services: 2, Hold: time.Hour}}
	for i, entry := range ipvstest.Table("1 wrr: 1=1 2=1\n2 wrr: 3=1 4=1") {
		s := model.Service{Name: strconv.Itoa(i), Spec: entry.Service}
		for _, d := range entry.Destinations {
			s.Servers = append(s.Servers, model.Server{
				Name:        d.Addr.String(),
				Destination: d.Destination,
				Checks:      []model.Check{check},
				Combiner:    n,
			})
		}
		config.Services = append(config.Services, s)
	}
	return config
}

func TestIsolationAlsoTakesBackTheVerdictsOfACombiner(t *testing.T) {
	// The weights show that the advice of both the check and the Combiner is in effect.
	const allInRotation = "1 wrr: 1=21 2=21\n2 wrr: 3=21 4=21"
	tests := []struct {
		name          string
		fall          int
		combinerDelay time.Duration
	}{
		{name: "the Combiner takes servers down before their checks are down", fall: 3},
		{name: "it takes them down together with their checks", fall: 1},
		{name: "it is still running when isolation begins", fall: 1, combinerDelay: 1900 * time.Millisecond},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			network := &unreliableNetwork{combinerDelay: tt.combinerDelay}
			kernel := ipvs.NewMemory()
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				expectAllInRotationForTenSeconds := func() {
					t.Helper()
					for range 10 {
						synctest.Wait()
						expectTable(t, kernel, allInRotation)
						time.Sleep(time.Second)
					}
					synctest.Wait()
					expectTable(t, kernel, allInRotation)
				}
				e.machine = machineWith("")
				mustLoad(t, e, network.config(tt.fall))
				time.Sleep(10 * time.Second)
				expectTable(t, kernel, allInRotation)

				// The second outage shows that the first has left no state behind.
				for range 2 {
					network.isDown.Store(true)
					time.Sleep(12 * time.Second) // Servers may be out of rotation until isolation is detected.
					expectAllInRotationForTenSeconds()

					network.isDown.Store(false)
					expectAllInRotationForTenSeconds()
				}
			})
		})
	}
}
