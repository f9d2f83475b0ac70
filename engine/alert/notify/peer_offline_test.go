package notify

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

var withoutLink = vrrp.Status{ID: 1, State: vrrp.Backup, Offline: true}

// unplug takes the link of a director away, and lets it see some problems for that reason.
func (s *site) unplug(index int, seen ...problem.Problem) {
	s.network.Cut(peerIP(index), true)
	s.lb[index].become(withoutLink)
	s.lb[index].failWith(errUnreachable)
	s.lb[index].setOpen(seen...)
}

// plugIn returns the link of a director, whose checks recover a little later.
func (s *site) plugIn(index int, role vrrp.Status) {
	s.network.Cut(peerIP(index), false)
	s.lb[index].become(role)
	s.lb[index].acceptAll()
	s.expect(5 * time.Second)
	s.lb[index].endProblems()
}

// expectLatePage expects the outage that lb2 could not report. Its start and its end are due by the next retry.
func (s *site) expectLatePage() {
	s.t.Helper()
	s.expect(maxCriticalRetryDelay, "lb2 problem service-affected", "lb2 resolved service-affected")
	s.expect(atLength)
}

// offlineScripts has what must stay quiet after a pulled cable, and what must still page.
var offlineScripts = map[string]func(*site){
	"an outage and isolation are dropped, and leave no failure": func(s *site) {
		s.unplug(1, serviceDown("shop"), isolated())
		s.expect(2 * time.Minute)
		wantError(s.t, s.lb[1].runErr, "unreachable")
		s.plugIn(1, asBackup)
		s.expect(time.Minute)
		wantError(s.t, s.lb[1].runErr, "")
		s.lb[1].reload()
		s.expect(atLength)
	},
	"reloads on both directors lose no evidence": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.expect(time.Minute)
		for _, r := range s.lb {
			r.replace(r.fields)
		}
		s.expect(time.Minute)
		s.plugIn(1, asBackup)
		s.expect(atLength)
	},
	"isolation that becomes due just after the return is dropped": func(s *site) {
		s.unplug(1, isolated())
		s.expect(5 * time.Second)
		s.plugIn(1, asBackup)
		s.expect(atLength)
	},
	"a preferred master that takes the VIP back drops its page": func(s *site) {
		s.elect(1)
		s.unplug(0)
		s.expect(5 * time.Second)
		s.lb[0].setOpen(serviceDown("shop"))
		s.expect(time.Minute)
		s.lb[1].become(asBackup)
		s.plugIn(0, asMaster)
		s.expect(atLength)
	},
	"a page that is under way does not arrive when the link returns": func(s *site) {
		s.unplug(1, isolated())
		var hasLink atomic.Bool
		s.lb[1].useVIPs(func() []vrrp.Status {
			if hasLink.Load() {
				return []vrrp.Status{asBackup}
			}
			return []vrrp.Status{withoutLink}
		})
		// The first attempt times out, and the link returns during the second. A connection is tried once a second.
		s.lb[1].respond = func(ctx context.Context, _ Notification) error {
			for !hasLink.Load() {
				select {
				case <-ctx.Done():
					return unsentError{ctx.Err()}
				case <-time.After(time.Second):
				}
			}
			return nil
		}
		time.AfterFunc(time.Minute+300*time.Millisecond, func() {
			hasLink.Store(true)
			s.network.Cut(peerIP(1), false)
			s.lb[1].endProblems()
		})
		s.expect(atLength)
	},
	"a true outage pages once, from the master": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.lb[0].setOpen(serviceDown("shop"))
		s.expect(time.Minute, "lb1 problem service-affected")
		s.plugIn(1, asBackup)
		s.expect(atLength)
		s.setOpen()
		s.expect(atLength, "lb1 resolved service-affected")
	},
	"a page is dropped although the end of an earlier outage was unsent too": func(s *site) {
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
		s.lb[0].endProblems()
		s.unplug(1)
		s.expect(2*time.Minute, "lb1 resolved service-affected")
		s.lb[1].setOpen(serviceDown("shop"))
		s.expect(time.Minute)
		s.plugIn(1, asBackup)
		s.expect(atLength)
	},

	"an outage that was undelivered before the link failed pages": func(s *site) {
		s.elect(1)
		s.running = s.lb[1:]
		s.lb[1].failWith(errUnreachable)
		s.network.Cut(peerIP(1), true)
		s.lb[1].setOpen(serviceDown("shop"))
		s.expect(promptly)
		s.running = s.lb
		s.elect(0)
		s.unplug(1, s.lb[1].Problems().Open...)
		s.expect(time.Minute)
		s.plugIn(1, asBackup)
		alerts, got := s.run(atLength)
		if !slices.ContainsFunc(alerts, Alert.isCriticalProblem) {
			s.t.Errorf("got %q, want a page", got)
		}
	},
	"isolation that outlasts the return pages": func(s *site) {
		s.unplug(1, isolated())
		s.expect(time.Minute)
		s.network.Cut(peerIP(1), false)
		s.lb[1].become(asBackup)
		s.lb[1].acceptAll()
		s.expect(maxCriticalRetryDelay, "lb2 problem "+string(problem.Isolated))
	},
	"another fault of the director pages": func(s *site) {
		s.unplug(1, noRoute("shop"))
		s.expect(time.Minute)
		s.network.Cut(peerIP(1), false)
		s.lb[1].become(asBackup)
		s.lb[1].acceptAll()
		s.expect(promptly, "lb2 problem no-route")
	},
	"it pages if the master has died or lacks the notifier": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.running = s.lb[1:]
		s.expect(time.Minute)
		s.plugIn(1, asMaster)
		s.expectLatePage()
	},
	"it pages if the master has restarted": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.expect(30 * time.Second)
		s.lb[0].reload()
		s.expect(30 * time.Second)
		s.plugIn(1, asBackup)
		s.expectLatePage()
	},
	"it pages if the notifier of the master was suspended": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.running = s.lb[1:]
		s.expect(time.Minute)
		s.running = s.lb
		s.plugIn(1, asBackup)
		s.expectLatePage()
	},
	"it pages if the master has lost its link too": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.unplug(0)
		s.expect(time.Minute)
		s.plugIn(0, asMaster)
		s.plugIn(1, asBackup)
		s.expectLatePage()
	},
	"an answer from before the link failed again is no evidence": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.expect(time.Minute)
		s.running = s.lb[1:]
		s.plugIn(1, asBackup)
		s.running = s.lb[:1]
		s.expect(5 * time.Second)

		// The master has answered and dies, and the backup loses its link before it has read the answer.
		s.network.Cut(peerIP(1), true)
		s.lb[1].become(withoutLink)
		s.lb[1].failWith(errUnreachable)
		s.lb[1].setOpen(serviceDown("shop"))
		s.running = s.lb[1:]
		s.expect(2 * time.Minute)
		s.plugIn(1, asMaster)
		s.expectLatePage()
	},
	"a page that may have arrived is resolved": func(s *site) {
		s.unplug(1, serviceDown("shop"))
		s.lb[1].failWith(FunctionError{errors.New("no response")})
		s.expect(time.Minute)
		s.network.Cut(peerIP(1), false)
		s.lb[1].become(asBackup)
		s.lb[1].acceptAll()
		s.lb[1].endProblems()
		_, got := s.run(atLength)
		if !slices.Contains(got, "lb1 resolved service-affected") && !slices.Contains(got, "lb2 resolved service-affected") {
			s.t.Errorf("got %q, want a resolution", got)
		}
	},
	"a director that reaches the pager without that link pages at once": func(s *site) {
		s.unplug(1, isolated())
		s.lb[1].acceptAll()
		s.expect(DefaultGather, "lb2 problem "+string(problem.Isolated))
	},
	"without a master, a peer on another link relays the page": func(s *site) {
		for _, r := range s.lb {
			r.become(withoutLink)
		}
		s.lb[0].failWith(errUnreachable)
		s.expect(DefaultGather)
		s.setOpen(serviceDown("shop"))
		s.expect(time.Minute, "lb2 problem service-affected")
	},
}

func TestADirectorWithoutALinkPagesUnlessAMasterWasInCharge(t *testing.T) {
	servertest.Slow(t)
	for name, script := range offlineScripts {
		t.Run(name, func(t *testing.T) { withPeers(t, 2, "batch = 1", script) })
	}
}
