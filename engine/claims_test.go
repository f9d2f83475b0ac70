package engine

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// endedContext returns a context that has ended.
func endedContext(t *testing.T) context.Context {
	ctx, end := context.WithCancel(t.Context())
	end()
	return ctx
}

// An unloaded policy still removes a service. If its loop does not respond, it may have more to do.
func TestALoopThatDoesNotRespondKeepsItsClaims(t *testing.T) {
	k := ipvs.NewMemory()
	withEngine(t, k, func(t *testing.T, e *Engine) {
		c := farm(passes)
		c.Services[0].Drain, c.Services[0].Servers[1].Drain = time.Minute, time.Minute
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		if err := k.SetConnections(tabletest.VIP(1), tabletest.RIP(2), 7, 0); err != nil {
			t.Fatal(err)
		}
		if err := e.Unload(t.Context(), "farm"); err != nil {
			t.Fatal(err)
		}
		failed := 0
		for range 50 { // with an ended context, select may reach the loop all the same
			err := e.do(t.Context(), func(loops loopSet) error { return e.reapLoops(endedContext(t), loops) })
			if err != nil {
				failed++
			}
		}
		if failed == 0 {
			t.Fatal("reapLoops never failed, want it to fail with a cancelled context")
		}
		status, err := e.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(status.Policies) != 1 || !status.Policies[0].Removed {
			t.Fatalf("got the policies %+v, want one that is removed", status.Policies)
		}

		time.Sleep(time.Minute + 2*plan.ResyncEvery)
		synctest.Wait()
		status, err = e.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if len(status.Policies) != 0 {
			t.Errorf("after the drain: got the policies %+v, want none", status.Policies)
		}
		if k.String() != "" {
			t.Errorf("after the drain: got the table %q, want an empty one", k)
		}
	})
}

func TestACancelledReleaseRemovesNothing(t *testing.T) {
	k := ipvs.NewMemory()
	withEngine(t, k, func(t *testing.T, e *Engine) {
		c := farm(passes)
		other := farm(passes).Services[0]
		other.Spec.ServiceKey = tabletest.VIP(2)
		c.Services = append(c.Services, other)
		if err := e.Load(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		table := k.String()
		e.Hold()
		if err := e.Load(t.Context(), farm(passes)); err != nil {
			t.Fatal(err)
		}
		for range 50 { // with an ended context, select might reach the engine all the same
			if err := e.Release(endedContext(t)); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v", err)
			}
			synctest.Wait()
		}
		if got := k.String(); got != table {
			t.Errorf("the kernel holds\n%s\nwant\n%s", got, table)
		}
		if err := e.Release(t.Context()); err != nil || strings.Contains(k.String(), "10.0.0.2") {
			t.Errorf("%v, the kernel holds\n%s", err, k)
		}
	})
}

// The engine knows which services a loop declares, which ones it removes, and when it has removed
// them.
func TestClaimsFollowTheServices(t *testing.T) {
	k := ipvs.NewMemory()
	withEngine(t, k, func(t *testing.T, e *Engine) {
		claimed := func(want map[int]string) {
			t.Helper()
			e.do(t.Context(), func(loopSet) error {
				got := map[int]string{}
				for n := range 4 {
					if c, ok := e.claims[tabletest.VIP(n)]; ok {
						got[n] = c.owner.name
						if c.removing {
							got[n] += " removes"
						}
					}
				}
				if len(got) != len(want) {
					t.Errorf("got %v, want %v", got, want)
				}
				for n, by := range want {
					if got[n] != by {
						t.Errorf("got %v, want %v", got, want)
					}
				}
				return nil
			})
		}
		config := func(name string, numbers ...int) model.Config {
			c := model.Config{Name: name}
			for _, n := range numbers {
				s := farm(passes).Services[0]
				s.Spec.ServiceKey = tabletest.VIP(n)
				s.Drain = time.Minute
				s.Servers[1].Drain = time.Minute
				c.Services = append(c.Services, s)
			}
			return c
		}
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Error(err)
			}
		}
		must(e.Load(t.Context(), config("a", 1, 2), config("b", 3)))
		time.Sleep(3 * time.Second)
		must(k.SetConnections(tabletest.VIP(2), tabletest.RIP(2), 7, 0))
		must(k.SetConnections(tabletest.VIP(3), tabletest.RIP(2), 7, 0))
		claimed(map[int]string{1: "a", 2: "a", 3: "b"})
		must(e.Load(t.Context(), config("a", 1)))
		claimed(map[int]string{1: "a", 2: "a removes", 3: "b"})
		must(e.Load(t.Context(), config("a", 3), config("b", 1, 2)))
		claimed(map[int]string{1: "b", 2: "b", 3: "a"})
		must(e.Unload(t.Context(), "b"))
		time.Sleep(2 * plan.ResyncEvery) // by then it is known which servers have no connections
		claimed(map[int]string{2: "b removes", 3: "a"})
		time.Sleep(2 * time.Minute)
		claimed(map[int]string{3: "a"})
		e.Hold()
		must(e.Unload(t.Context(), "a"))
		claimed(map[int]string{})
		must(e.Release(t.Context()))
		claimed(map[int]string{3: "a removes"})
		time.Sleep(2 * time.Minute)
		claimed(map[int]string{})
	})
}
