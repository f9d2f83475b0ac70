//go:build !race || extended

package roll

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/servertest"
	"luavs/engine"
	"luavs/ipvs"
)

// byRegistry is a database whose servers come from the registry.
const byRegistry = `local pool = virtual_server "10.0.0.1:80" { name = "pool", check = is_primary(), policy = policy.primary {}, servers_from = registry(5, 6) }`

// discoveredSite has the fields of the web servers' virtual server in the place of FIELDS.
const discoveredSite = byRegistry + `
local web = virtual_server "10.0.0.1:8080" { name = "web", check = answers(), servers_from = registry(), FIELDS }
on("down", remedy { max = 1, backoff = "20s", grace = "30s", settle = "10s", function(ev) repair(number(ev.server)) end })
rolls("web", { service = web, keep = 0 })
`

var webFields = []string{
	`policy = policy.standard { panic = "80%" }`, `drain = "1h"`, `policy = policy.standard { minimum_up = 3 }`, ``,
}

const (
	firstDatabase = 5 // the number of a machine

	stepsPerStory = 14
	stepTakes     = 70 * time.Second // by then everybody has noticed, and a remedy has given up
	registryLag   = 12 * time.Second // longer than LuaVS takes to notice
)

// isFit is a health check of a registry that also tests the role, as is usual for a write VIP.
func isFit(m machine) bool { return m.condition == healthy && !m.isReplica }

// checkInRegistry has the registry report the result of a check, once that has lasted for some time.
func (w *world) checkInRegistry(lag time.Duration, passes func(machine) bool) {
	const interval = 250 * time.Millisecond
	go func() {
		for {
			w.locked(func() {
				for n, m := range w.machines {
					if time.Since(m.since) >= lag {
						w.machines[n].failsInRegistry = !passes(m)
					}
				}
			})
			select {
			case <-time.After(interval):
			case <-w.Context().Done():
				return
			}
		}
	}()
}

// switchOver exchanges the roles of the two databases, if the replica is able to take over.
func (m *mix) switchOver() {
	m.locked(func() {
		databases := m.machines[firstDatabase:]
		if slices.ContainsFunc(databases, func(db machine) bool { return db.isReplica && db.condition != healthy }) {
			return
		}
		m.note("the databases exchange their roles")
		for i := range databases {
			databases[i].isReplica, databases[i].since = !databases[i].isReplica, time.Now()
		}
	})
}

// TestTheOutcomeIsTheSameWhoeverNoticesFirst plays a random story three times: with a registry that has no health
// checks, with one that notices each fault before LuaVS, and with one that notices it later. After each step the
// table, the states, the problems, the repairs and the updates must be the same.
func TestTheOutcomeIsTheSameWhoeverNoticesFirst(t *testing.T) { compareStories(t, 0, 1) }

func TestExtendedTheOutcomeIsTheSameInMoreStories(t *testing.T) {
	servertest.Extended(t)
	compareStories(t, 1, *seeds)
}

// compareStories compares the outcomes of a story for each seed from first up to, but not including, end.
func compareStories(t *testing.T, first, end uint64) {
	for seed := first; seed < end; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			want := playStory(t, seed, 0, func(machine) bool { return true })
			for first, lag := range map[string]time.Duration{"the registry": 0, "LuaVS": registryLag} {
				got := playStory(t, seed, lag, isFit)
				for step := range want {
					if got[step] != want[step] {
						t.Fatalf("after step %d, if %s notices first:\n%s\nwithout checks in the registry:\n%s", step, first, got[step], want[step])
					}
				}
			}
		})
	}
}

// A story is a random sequence of events on one director, each of which has time to take effect.
type story struct {
	*mix
	director *director
	effects  []string // the repairs and updates of the present step
}

// playStory returns the outcome of each step.
func playStory(t *testing.T, seed uint64, lag time.Duration, passes func(machine) bool) (outcomes []string) {
	policy := strings.Replace(discoveredSite, "FIELDS", webFields[seed%uint64(len(webFields))], 1)
	inWorld(t, 1, policy, func(w *world) {
		s := &story{mix: &mix{world: w, random: rand.New(rand.NewPCG(seed, 2))}, director: w.directors[0]}
		w.repair = s.repairMachine
		w.release = func(n int) { w.restart(n, 2*registryLag) }
		w.checkInRegistry(lag, passes)
		time.Sleep(registryLag)
		for step := range stepsPerStory {
			s.note("step %d", step)
			s.connectClients(1)
			pick(s.mix, s.crash, s.toggleBroken, s.toggleBroken, s.switchOver, s.losePrimary, s.toggleMaintenance, s.restartDaemon, s.rollWeb)()
			time.Sleep(stepTakes)
			outcomes = append(outcomes, s.outcome())
		}
	})
	return outcomes
}

func (s *story) addEffect(format string, args ...any) {
	s.locked(func() { s.effects = append(s.effects, fmt.Sprintf(format, args...)) })
}

func (s *story) repairMachine(n int) {
	s.addEffect("machine %d was repaired", n)
	s.judgeRepair(n)
}

func (s *story) table() ipvs.Table {
	table, err := s.director.kernel.Table()
	if err != nil {
		s.Fatal(err)
	}
	return table
}

// connectClients sets the connections of all servers in the table, which hold up their drains.
func (s *story) connectClients(clients uint32) {
	for _, service := range s.table() {
		for _, d := range service.Destinations {
			if err := s.director.kernel.SetConnections(service.ServiceKey, d.Addr, clients, 0); err != nil {
				s.Fatal(err)
			}
		}
	}
}

func (s *story) toggleBroken() {
	n := s.anyMachine()
	next := broken
	if s.machine(n).condition != healthy {
		next = healthy
	}
	s.note("machine %d is %s", n, next)
	s.set(n, next)
}

// losePrimary crashes the primary, which returns as a replica if the other database takes over.
func (s *story) losePrimary() {
	for n := firstDatabase; n <= machines; n++ {
		if isFit(s.machine(n)) {
			s.note("the primary crashes")
			s.set(n, crashed)
		}
	}
	s.switchOver()
}

func (s *story) rollWeb() {
	s.connectClients(0)
	var err error
	if pick(s.mix, true, false) {
		err = s.director.runCommand(Options{Service: "web", Keep: "0"})
	} else {
		err = s.director.runJob("web")
	}
	s.note("the roll has ended: %v", err)
	s.addEffect("a roll updated %q, and succeeded: %v", s.takeUpdated(), err == nil)
}

// outcome describes all that clients and operators see, apart from times and reasons.
func (s *story) outcome() string {
	var lines []string
	s.locked(func() { lines, s.effects = s.effects, nil })
	for _, service := range s.table() {
		for _, d := range service.Destinations {
			lines = append(lines, fmt.Sprintf("%v has %v at weight %d", service.ServiceKey, d.Addr, d.Weight))
		}
	}
	status, err := s.director.Status(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	for _, service := range status.Policies[0].Services {
		lines = append(lines, describeService(service)...)
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func describeService(service engine.ServiceStatus) (lines []string) {
	for _, srv := range service.Servers {
		lines = append(lines, fmt.Sprintf("%s is %s (health: %v, failed: %v)", srv.Name, srv.StateText(), srv.Health, srv.Failed))
	}
	for _, p := range service.Open {
		lines = append(lines, fmt.Sprintf("%s has the problem %s %s", service.Name, p.Name, p.Server))
	}
	return lines
}
