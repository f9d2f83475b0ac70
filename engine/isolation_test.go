package engine

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// unreliableNetwork is a network of four servers that may be lost. It is the check of each server, and
// its Combiner, which repeats the last result.
type unreliableNetwork struct {
	lost         atomic.Bool
	verdictTakes time.Duration
}

// Check implements [checks.Check].
func (n *unreliableNetwork) Check(ctx context.Context, t checks.Target) checks.Result {
	if n.lost.Load() {
		<-ctx.Done()
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "no response"}
	}
	return checks.Result{
		Outcome: checks.Pass,
		Reason:  "status 200",
		Advice:  checks.Advice{Kind: checks.SetWeight, Value: 7},
	}
}

// Combine implements [Combiner].
func (n *unreliableNetwork) Combine(ctx context.Context, v *model.ServerView) checks.Result {
	time.Sleep(n.verdictTakes)
	r := v.Checks[0].Last
	return checks.Result{
		Outcome: r.Outcome,
		Cause:   checks.Verdict,
		Reason:  "of my own: " + r.Reason,
		Advice:  checks.Advice{Kind: checks.ScaleWeight, Value: 300},
	}
}

// load loads a policy with the servers in two services.
func (n *unreliableNetwork) load(t *testing.T, e *Engine, fall int) {
	c := model.Config{Name: "lossy", Isolation: model.Isolation{Hosts: 3, Services: 2, Hold: time.Hour}}
	for i := range 2 {
		s := model.Service{
			Name: strconv.Itoa(i),
			Spec: ipvs.Service{ServiceKey: tabletest.VIP(i + 1), Scheduler: "wrr"},
		}
		for j := range 2 {
			check := model.Check{
				ID:       "lossy",
				Probe:    n,
				Schedule: model.Every(2 * time.Second),
				Timeout:  time.Second,
				Limits:   health.Limits{Rise: 1, Fall: fall},
			}
			d := ipvs.Destination{Addr: tabletest.RIP(2*i + j + 1), Weight: 1}
			s.Servers = append(s.Servers, model.Server{
				Name:        d.Addr.String(),
				Destination: d,
				Checks:      []model.Check{check},
				Combiner:    n,
			})
		}
		c.Services = append(c.Services, s)
	}
	e.machine = machineWith("")
	if err := e.Load(t.Context(), c); err != nil {
		t.Fatal(err)
	}
}

// TestACombinerIgnoresFailuresDuringIsolation loses the network twice.
func TestACombinerIgnoresFailuresDuringIsolation(t *testing.T) {
	for _, c := range []struct {
		name  string
		fall  int
		takes time.Duration
	}{
		{"it takes servers down before isolation is detected", 3, 0},
		{"it takes them down together with the check", 1, 0},
		{"it returns when isolation is detected", 1, 1900 * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, kernel := &unreliableNetwork{verdictTakes: c.takes}, ipvs.NewMemory()
			withEngine(t, kernel, func(t *testing.T, e *Engine) {
				n.load(t, e, c.fall)
				time.Sleep(10 * time.Second)
				want := kernel.String()
				if strings.Count(want, "-w 21\n") != 4 {
					t.Fatalf("the table is\n%s\nwant all four with the weight that is advised", want)
				}
				for range 2 {
					n.lost.Store(true)
					time.Sleep(12 * time.Second)
					for range 10 {
						synctest.Wait()
						if got := kernel.String(); got != want {
							t.Fatalf("while the network is lost, the table was\n%s\nand is\n%s", want, got)
						}
						time.Sleep(time.Second)
					}
					n.lost.Store(false)
					for range 10 {
						time.Sleep(time.Second)
						synctest.Wait()
						if got := kernel.String(); got != want {
							t.Fatalf("when it is back, the table was\n%s\nand is\n%s", want, got)
						}
					}
				}
			})
		})
	}
}
