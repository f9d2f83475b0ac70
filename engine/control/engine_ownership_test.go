package control

import (
	"context"
	"errors"
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/config"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A policy owns a service until the service has left the kernel.

// raceAttempts is how often a test repeats a call with a cancelled context. If another case of a select statement is
// ready too, Go chooses at random, so a single call might not notice the cancellation.
const raceAttempts = 50

// drainingConfig returns a config with the services of the given numbers. If server 2 has connections when one of them
// is removed, the service stays in the kernel for up to a minute.
func drainingConfig(name string, numbers ...int) config.Config {
	config := config.Config{Name: name}
	for _, n := range numbers {
		s := farm(passes).Services[0]
		s.Spec.ServiceKey = ipvstest.VIP(n)
		s.Drain = time.Minute
		s.Servers[1].Drain = time.Minute
		config.Services = append(config.Services, s)
	}
	return config
}

// expectOwners compares the owners, by the number of their service. An owner is written as the name of its policy,
// followed by " removes" while that policy is removing the service.
func expectOwners(t *testing.T, e *Engine, want map[int]string) {
	t.Helper()
	got := map[int]string{}
	err := e.do(t.Context(), func(loopSet) error {
		for key, c := range e.owners {
			number := int(key.Addr.Addr().As4()[3])
			got[number] = c.owner.name
			if c.removing {
				got[number] += " removes"
			}
		}
		return nil
	})
	must(t, err)

	if !maps.Equal(got, want) {
		t.Errorf("got the owners %v, want %v", got, want)
	}
}

// reapLoops stops the loop of an unloaded policy once it reports that its services are gone. If the engine gets no
// response, the loop may still be draining a service, and must be left running.
func TestALoopThatDoesNotRespondKeepsItsServices(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, drainingConfig("farm", 1))
		time.Sleep(3 * time.Second)
		must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(2), 7, 0))
		must(t, e.Unload(t.Context(), "farm"))

		failures := 0
		for range raceAttempts {
			err := e.do(t.Context(), func(loops loopSet) error { return e.reapLoops(cancelledContext(t), loops) })
			if err != nil {
				failures++
			}
		}

		if failures == 0 {
			t.Fatal("reapLoops never failed, want it to fail with a cancelled context")
		}
		policies := mustStatus(t, e).Policies
		if len(policies) != 1 || !policies[0].Removed {
			t.Fatalf("got the policies %+v, want one that is removed", policies)
		}

		advance(time.Minute + 2*plan.ResyncEvery)

		if got := mustStatus(t, e).Policies; len(got) != 0 {
			t.Errorf("after the drain: got the policies %+v, want none", got)
		}
		expectTable(t, kernel, "")
	})
}

// Between Hold and Release, services that are no longer declared stay in the kernel.
func TestACancelledReleaseRemovesNothing(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farms(1, 2))
		time.Sleep(3 * time.Second)
		e.Hold()
		mustLoad(t, e, farms(1))

		for range raceAttempts {
			err := e.Release(cancelledContext(t))
			if !errors.Is(err, context.Canceled) {
				t.Errorf("Release: got %v, want context.Canceled", err)
			}
			synctest.Wait()
		}
		expectTable(t, kernel, "1 wrr: 1=1 2=3\n2 wrr: 1=1 2=3")

		must(t, e.Release(t.Context()))
		expectTable(t, kernel, "1 wrr: 1=1 2=3")
	})
}

func TestAServiceHasAnOwnerUntilItHasLeftTheKernel(t *testing.T) {
	kernel := ipvs.NewMemory()
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		// Services 2 and 3 have clients, so their removal takes a minute.
		mustLoad(t, e, drainingConfig("a", 1, 2), drainingConfig("b", 3))
		time.Sleep(3 * time.Second)
		must(t, kernel.SetConnections(ipvstest.VIP(2), ipvstest.RIP(2), 7, 0))
		must(t, kernel.SetConnections(ipvstest.VIP(3), ipvstest.RIP(2), 7, 0))
		expectOwners(t, e, map[int]string{1: "a", 2: "a", 3: "b"})

		// A policy still owns a service that it no longer declares.
		mustLoad(t, e, drainingConfig("a", 1))
		expectOwners(t, e, map[int]string{1: "a", 2: "a removes", 3: "b"})

		// Policies that are loaded together can exchange services, even one that is being removed.
		mustLoad(t, e, drainingConfig("a", 3), drainingConfig("b", 1, 2))
		expectOwners(t, e, map[int]string{1: "b", 2: "b", 3: "a"})

		// Service 1 goes as soon as a resync shows that it has no clients, and service 2 when its drain is over.
		must(t, e.Unload(t.Context(), "b"))
		time.Sleep(2 * plan.ResyncEvery)
		expectOwners(t, e, map[int]string{2: "b removes", 3: "a"})
		time.Sleep(2 * time.Minute)
		expectOwners(t, e, map[int]string{3: "a"})

		// After Hold, the service of an unloaded policy stays in the kernel without an owner. Release removes it.
		e.Hold()
		must(t, e.Unload(t.Context(), "a"))
		expectOwners(t, e, nil)
		must(t, e.Release(t.Context()))
		expectOwners(t, e, map[int]string{3: "a removes"})
		time.Sleep(2 * time.Minute)
		expectOwners(t, e, nil)
	})
}
