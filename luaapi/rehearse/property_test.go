//go:build !race || extended

package rehearse

import (
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/engine/health"
	"luavs/ipvs"
)

var seeds = flag.Uint64("seeds", 4, "the number of random scenarios for each policy, with those of the extended test")

// regularSeeds is how many of the scenarios make test runs.
const regularSeeds = 2

const (
	rounds        = 4
	stepsPerRound = 8
	minSettling   = 30 * time.Second // lets a wrong reaction appear
	maxSettling   = 20 * time.Minute // longer than any hold-down or job of the policies
)

// TestPoliciesSettleSafely disturbs every example and built-in policy at random. Once the disturbances stop,
// no dead server is in rotation unless a guard keeps it, no service is empty while a selectable server is up,
// and a server is drained exactly if somebody still wants that.
func TestPoliciesSettleSafely(t *testing.T) { playScenarios(t, 0, regularSeeds) }

func TestExtendedPoliciesSettleSafelyInMoreScenarios(t *testing.T) {
	servertest.Extended(t)
	playScenarios(t, regularSeeds, *seeds)
}

// playScenarios plays a scenario for each policy and each seed from first up to, but not including, end.
func playScenarios(t *testing.T, first, end uint64) {
	for _, sub := range append(exampleSubjects(t), builtInSubjects(t)...) {
		for seed := first; seed < end; seed++ {
			t.Run(fmt.Sprintf("%s/seed=%d", sub.name, seed), func(t *testing.T) {
				s := newScenario(sub, seed, t.TempDir())
				if err := inVirtualTime(5*time.Minute, s.play); err != nil {
					t.Error("\n" + Result{Err: err, Timeline: s.all()}.Report(testing.Verbose()))
				}
			})
		}
	}
}

func (s *scenario) play() error {
	defer s.stop()
	if err := s.start(); err != nil {
		return err
	}
	// Random steps rarely interrupt a job and then leave its server alone, so every scenario begins with that.
	if err := s.restartDaemon(); err != nil {
		return err
	}
	if err := s.settle(); err != nil {
		return err
	}
	for range rounds {
		for range stepsPerRound {
			if err := s.disturb(); err != nil {
				return err
			}
		}
		if err := s.settle(); err != nil {
			return err
		}
	}
	if err := s.restoreServers(); err != nil {
		return err
	}
	return s.settle()
}

// settle waits until the properties hold, and returns the violations if they never do.
func (s *scenario) settle() error {
	deadline := time.Now().Add(maxSettling)
	for {
		pass(minSettling)
		if err := s.violations(); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}

func (s *scenario) violations() error {
	status, err := s.engine.Status(s.ctx)
	if err != nil {
		return err
	}
	table, err := s.clientTable()
	if err != nil {
		return err
	}
	policy := status.Policies[0]
	var all []error
	if len(table) != s.serviceCount {
		all = append(all, fmt.Errorf("the table has %d services, want %d", len(table), s.serviceCount))
	}
	for _, entry := range table {
		var service engine.ServiceStatus // has no servers if the policy edits the table itself
		for _, declared := range policy.Services {
			if declared.Service == entry.ServiceKey.String() {
				service = declared
			}
		}
		c := s.count(service, entry.Destinations)
		err := errors.Join(s.checkDead(c, policy.Isolated), s.checkServed(c), s.checkDrains(service, c))
		if err != nil {
			all = append(all, fmt.Errorf("%v: %w\n%q", entry.ServiceKey, err, s.standings(service, entry.ServiceKey)))
		}
	}
	return errors.Join(all...)
}

// A census describes a service by the kernel's table and by what the scenario did, not by the engine's view of health.
type census struct {
	servers, undrained int
	up, inRotation     []netip.AddrPort
}

func (s *scenario) count(service engine.ServiceStatus, destinations []ipvs.DestinationEntry) census {
	c := census{servers: len(service.Servers)}
	for _, server := range service.Servers {
		addr := netip.MustParseAddrPort(server.Addr)
		if s.drained[addr] || server.Weight == 0 {
			continue
		}
		c.undrained++
		if !s.isDead(addr) {
			c.up = append(c.up, addr)
		}
	}
	for _, d := range destinations {
		if d.Weight > 0 {
			c.inRotation = append(c.inRotation, d.Addr)
		}
	}
	return c
}

func (s *scenario) checkDead(c census, isolated bool) error {
	dead := those(c.inRotation, s.isDead)
	guarded := isolated && len(c.up) == 0 || s.guard != nil && len(dead) <= s.guard(len(c.up), c.undrained)
	if len(dead) > 0 && !guarded {
		return fmt.Errorf("dead servers are in rotation: %v", dead)
	}
	return nil
}

func (s *scenario) checkServed(c census) error {
	selectable := those(c.up, func(addr netip.AddrPort) bool { return !slices.Contains(s.passesOver, addr.String()) })
	serving := those(c.up, func(addr netip.AddrPort) bool { return slices.Contains(c.inRotation, addr) })
	mayLackQuorum := s.hasQuorum && len(c.up) < c.servers
	switch {
	case len(c.inRotation) == 0 && (len(selectable) > 0 || s.hasSorryServer):
		return fmt.Errorf("the service is empty; selectable servers: %v", selectable)
	case len(serving) == 0 && len(selectable) > 0 && !mayLackQuorum:
		return fmt.Errorf("only %v are in rotation, although %v are up", c.inRotation, selectable)
	}
	return nil
}

func (s *scenario) checkDrains(service engine.ServiceStatus, c census) error {
	for _, server := range service.Servers {
		addr := netip.MustParseAddrPort(server.Addr)
		marked := server.Mark != nil || server.State == health.StateDraining || server.State == health.StateMaintenance
		switch {
		case marked && !s.drained[addr]:
			return fmt.Errorf("%v stays drained without an owner", addr)
		case s.drained[addr] && (!marked || slices.Contains(c.inRotation, addr)):
			return fmt.Errorf("%v has lost the operator's drain", addr)
		}
	}
	return nil
}

func those(all []netip.AddrPort, keep func(netip.AddrPort) bool) []netip.AddrPort {
	return slices.DeleteFunc(slices.Clone(all), func(addr netip.AddrPort) bool { return !keep(addr) })
}
