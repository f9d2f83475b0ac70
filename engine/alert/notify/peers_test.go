package notify

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

func TestOneOtherDirectorDeliversWhatTheMasterCannot(t *testing.T) {
	servertest.Slow(t)
	for name, respond := range map[string]func(context.Context, Notification) error{
		"refused": func(context.Context, Notification) error { return errUnreachable },
		"dropped": func(ctx context.Context, _ Notification) error { <-ctx.Done(); return ctx.Err() },
	} {
		t.Run(name, func(t *testing.T) {
			withPeers(t, 3, "", func(s *site) {
				s.lb[0].respond = respond
				s.setOpen(serverDown("shop", 1))
				opened := s.expect(promptly, "lb2 problem server-down")[0]
				s.expect(atLength)

				s.lb[0].acceptAll()
				s.lb[0].reload()
				s.expect(time.Minute)
				s.setOpen()
				got := s.expect(atLength, "lb1 resolved server-down")[0]

				if want := opened.resolvedAs("web1 in shop up again"); got != want {
					s.t.Errorf("got %+v, want %+v", got, want)
				}
			})
		})
	}
}

func (s *site) renamePolicy(name string) {
	for _, r := range s.lb {
		r.renamePolicy(name)
	}
}

func (r *rig) renamePolicy(name string) {
	h := r.bench.Host
	h.Store.Values(name).Inherit(h.Store.Values(h.Name))
	h.Name = name
	open := slices.Clone(r.Problems().Open)
	for i := range open {
		open[i].Policy = name
	}
	r.setOpen(open...)
	r.reload()
}

// missRecovery lets lb1 report a problem and stop, and lb2 resolve it in a file with the given name. Then lb1 starts
// with its saved state, in which the problem is still open.
func (s *site) missRecovery(p problem.Problem, fileOfBackup string) {
	s.setOpen(p)
	s.expect(promptly, "lb1 problem "+string(p.Name))
	s.lb[1].renamePolicy(fileOfBackup)
	s.running = s.lb[1:]
	s.elect(1)
	s.lb[1].endProblems()
	s.expect(promptly, "lb2 resolved "+string(p.Name))

	s.lb[0].editList(func(list *model.ProblemList) { list.Complete = false })
	s.lb[0].become(withoutAnyMaster)
	s.lb[0].reload()
	s.running = s.lb
}

// peerScripts has the rules of a pair that shares.
var peerScripts = map[string]func(*site){
	"a failover neither repeats an alert nor resolves it twice": func(s *site) {
		for _, master := range []int{1, 0} {
			s.setOpen(serviceDown("shop"))
			s.expect(promptly, fmt.Sprintf("lb%d problem service-affected", 2-master))
			s.elect(master)
			s.expect(atLength)
			s.setOpen()
			s.expect(atLength, fmt.Sprintf("lb%d resolved service-affected", master+1))
		}
	},
	"the survivor resolves what it has never seen itself": func(s *site) {
		s.lb[0].setOpen(serviceDown("shop"))
		s.expect(atLength, "lb1 problem service-affected")
		s.network.Cut(peerIP(0), true)
		s.running = s.lb[1:]
		s.elect(1)
		s.expect(promptly, "lb2 resolved service-affected")
	},
	"a file that gets its name back does not trust an outdated log entry": func(s *site) {
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
		s.renamePolicy("new.lua")
		s.setOpen()
		s.expect(promptly, "lb1 resolved service-affected")
		s.renamePolicy("test.lua")
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
	},
	"a rename and a failover repeat nothing": func(s *site) {
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
		s.renamePolicy("new.lua")
		s.expect(promptly)
		s.elect(1)
		s.expect(promptly)
		s.setOpen()
		s.expect(promptly, "lb2 resolved service-affected")
	},
	"a failover during a rename repeats nothing, and a further rename loses nothing": func(s *site) {
		s.elect(1)
		s.expect(DefaultGather)
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb2 problem service-affected")
		s.renamePolicy("second.lua")
		s.elect(0)
		s.expect(promptly)
		s.renamePolicy("third.lua")
		s.setOpen()
		s.expect(promptly, "lb1 resolved service-affected")
	},
	"the survivor resolves an alert from before a rename": func(s *site) {
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
		s.network.Cut(peerIP(0), true)
		s.running = s.lb[1:]
		s.renamePolicy("new.lua")
		s.elect(1)
		s.setOpen()
		s.expect(promptly, "lb2 resolved service-affected")
	},
	"a director that returns with the former file name does not reopen an alert": func(s *site) {
		s.missRecovery(serverDown("shop", 1), "new.lua")
		s.expect(2 * DefaultGather)
		s.lb[0].endProblems()
		s.expect(promptly)
	},
	"a master that returns reopens an alert only if the problem outlasts its start": func(s *site) {
		s.missRecovery(serviceDown("shop"), "test.lua")
		s.elect(0)
		s.expect(2 * DefaultGather)
		s.lb[0].editList(func(list *model.ProblemList) { list.Complete = true })
		s.expect(DefaultGather, "lb1 problem service-affected")
	},
	"a master that returns does not delay a new outage": func(s *site) {
		s.missRecovery(serviceDown("shop"), "test.lua")
		s.elect(0)
		s.setOpen(serviceDown("shop"))
		s.expect(DefaultGather, "lb1 problem service-affected")
	},
	"an outage that only the backup sees is a warning, and pages nobody": func(s *site) {
		s.lb[1].setOpen(serviceDown("shop"), serverDown("shop", 1))
		s.expect(promptly, "lb1 problem server-down")
		s.lb[1].reload()
		s.expect(atLength)
		s.setOpen()
		s.expect(promptly, "lb1 resolved server-down")
	},
	"a receiver that was overloaded gets its time, and leaves no problem": func(s *site) {
		s.lb[0].failWith(&statusError{status: http.StatusTooManyRequests, retryAfter: 2 * time.Minute})
		s.setOpen(serviceDown("shop"))
		s.expect(2 * time.Minute)
		s.expect(atLength, "lb2 problem service-affected")
		wantError(s.t, s.lb[0].runErr, "")
	},
	"a relay that is skipped does not show that the receiver works": func(s *site) {
		s.lb[0].failWith(&statusError{status: http.StatusServiceUnavailable})
		s.lb[1].failWith(ErrSkipped)
		s.lb[0].notifier.Add("hello")
		s.expect(atLength)
		wantError(s.t, s.lb[0].runErr, "status 503")
	},
	"a failed relay is a problem only until the message has arrived": func(s *site) {
		s.lb[0].failWith(errUnreachable)
		s.lb[1].failWith(errUnreachable)
		s.setOpen(serverDown("shop", 1))
		s.expect(atLength)
		wantError(s.t, s.lb[1].runErr, errUnreachable.Error())

		s.lb[0].acceptAll()
		s.lb[0].notifier.NoteTest()
		s.expect(promptly, "lb1 problem server-down")
		wantError(s.t, s.lb[1].runErr, "")
	},
	"two masters with different views do not take turns": func(s *site) {
		s.lb[1].become(asMaster)
		s.lb[0].setOpen(serviceDown("shop"))
		s.expect(atLength, "lb1 problem service-affected")
	},
	"the master's own problems and notes are relayed each time": func(s *site) {
		s.lb[0].failWith(errUnreachable)
		for range 2 {
			s.lb[0].setOpen(isolated())
			s.lb[0].notifier.Add("hello")
			s.expect(promptly, "lb2 problem isolated", "lb2 note note")
			s.lb[0].endProblems()
			s.expect(atLength, "lb2 resolved isolated")
		}
		s.lb[0].acceptAll()
		s.expect(atLength)
	},
	"an outage that nobody could report is delivered late, and once": func(s *site) {
		s.lb[0].failWith(errUnreachable)
		s.lb[1].failWith(errUnreachable)
		s.setOpen(serviceDown("shop"))
		s.expect(time.Minute)
		s.setOpen()
		s.expect(time.Minute)
		s.lb[1].acceptAll()
		s.expect(atLength, "lb2 problem service-affected", "lb2 resolved service-affected")
		s.lb[0].acceptAll()
		s.expect(atLength)
	},
	"the backup does not rely on a master that is out of touch": func(s *site) {
		s.lb[0].failWith(errUnreachable)
		s.network.Cut(peerIP(0), true)
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb2 problem service-affected")
		s.network.Cut(peerIP(0), false)
		s.expect(time.Minute)
		s.lb[0].acceptAll()
		s.setOpen()
		s.expect(atLength, "lb1 resolved service-affected")
	},
	"a backup that alone has lost the servers pages only once the master is ineligible too": func(s *site) {
		s.cutOffBackup(func(*vrrp.Status) {})
		s.expect(time.Minute)
		s.cutOffBackup(func(role *vrrp.Status) { role.MasterIsUnfit = true })
		s.expect(DefaultGather, "lb2 problem service-affected")
	},
	"a backup that has only yielded still pages for a master that is out of touch": func(s *site) {
		s.cutOffBackup(func(role *vrrp.Status) { role.Yield.Since = time.Now() })
		s.expect(promptly, "lb2 problem service-affected")
	},
	"so does one whose master may run keepalived": func(s *site) {
		s.cutOffBackup(func(role *vrrp.Status) { role.Heard = nil })
		s.expect(promptly, "lb2 problem service-affected")
	},
	"the backup does not rely on a master that has lost the notifier": func(s *site) {
		s.running = s.lb[1:]
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb2 problem service-affected")
	},
}

// cutOffBackup makes the backup lose its servers and share, while it hears the master through VRRP.
func (s *site) cutOffBackup(adjust func(*vrrp.Status)) {
	role := asBackup
	role.Unfit = "no server is up"
	role.Heard = []netip.Addr{role.Master}
	adjust(&role)
	s.lb[1].become(role)
	s.network.Cut(peerIP(1), true)
	s.lb[1].setOpen(serviceDown("shop"))
}

func TestAPairThatShares(t *testing.T) {
	servertest.Slow(t)
	for rule, script := range peerScripts {
		t.Run(rule, func(t *testing.T) { withPeers(t, 2, "", script) })
	}
}

func TestRefreshesAreRelayedBeforeAnAlertExpires(t *testing.T) {
	withPeers(t, 2, `refresh = "1m", pause = 0`, func(s *site) {
		s.setOpen(serverDown("shop", 1))
		s.expect(promptly, "lb1 problem server-down")
		s.lb[0].failWith(errUnreachable)
		for range 4 {
			if _, got := s.run(3 * time.Minute); len(got) < 1 || len(got) > 3 {
				s.t.Errorf("got %q in three intervals, want one to three refreshes", got)
			}
		}
	})
}

func TestMoreAlertsThanFitIntoOneWriteAreEachRelayedOnce(t *testing.T) {
	servertest.Slow(t)
	const count = 2*maxSharedChanges + 1
	withPeers(t, 2, "batch = 100", func(s *site) {
		s.lb[0].failWith(errUnreachable)
		for _, open := range [][]problem.Problem{serversDown(count), nil} {
			s.setOpen(open...)
			alerts, _ := s.run(atLength)
			slices.SortFunc(alerts, func(a, b Alert) int { return strings.Compare(a.Key, b.Key) })
			if distinct := len(slices.Compact(alerts)); len(alerts) != count || distinct != count {
				s.t.Errorf("got %d alerts, of which %d differ; want %d", len(alerts), distinct, count)
			}
		}
	})
}

func TestASlowReceiverGetsNothingTwice(t *testing.T) {
	withPeers(t, 2, "batch = 1", func(s *site) {
		s.lb[0].respond = func(context.Context, Notification) error { time.Sleep(8 * time.Second); return nil }
		s.setOpen(serversDown(20)...)
		s.expect(atLength, slices.Repeat([]string{"lb1 problem server-down"}, 20)...)
	})
}

func TestARecoveryWhileNoNotifierRunsIsSentWithTheNoteOfTheFailover(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		s.setOpen(serverDown("shop", 1))
		s.expect(promptly, "lb1 problem server-down")
		s.setOpen()
		for _, r := range s.lb {
			r.reload()
		}
		s.elect(1)
		master := s.lb[1]
		master.notifier.Add("vrrp v is master")
		s.running = s.lb[:1]
		s.expect(time.Second)
		master.runUntil(time.Since(master.start) + promptly)

		m := master.mustHaveAccepted(1)[0]
		wantContains(s.t, m.Subject, "vrrp v is master")
		wantContains(s.t, m.Text, "Resolved")
	})
}

func TestAPausedPairRelaysOnlyWhatIsNoNews(t *testing.T) {
	withPeers(t, 2, "", func(s *site) {
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb1 problem service-affected")
		s.lb[0].failWith(errUnreachable)
		s.setOpen(serviceDown("blog"))
		s.expect(DefaultGather + relayDelay/2)

		// The request to relay the outage of blog is still pending, and lb1 has yet to learn of the pause.
		s.lb[1].pauseFor(atLength)
		s.expect(atLength, "lb2 resolved service-affected")
		s.expect(promptly, "lb2 problem service-affected")
	})
}

// The planned work may well cut off the receiver for a while. Without further refreshes, Alertmanager would resolve the
// alert, and page again after the pause.
func TestAPausedPairGoesOnRefreshingAfterARefreshHasFailed(t *testing.T) {
	for name, p := range map[string]problem.Problem{"shared": serviceDown("shop"), "own": noRoute("shop")} {
		t.Run(name, func(t *testing.T) {
			withPeers(t, 2, `refresh = "1m"`, func(s *site) {
				expectRefreshBy := func(director string) {
					s.t.Helper()
					s.run(time.Minute)
					_, got := s.run(2 * time.Minute)
					if want := fmt.Sprint(director, " problem ", p.Name); !slices.Contains(got, want) {
						s.t.Errorf("got the alerts %q, want %q", got, want)
					}
				}
				s.lb[0].setOpen(p)
				s.run(promptly)
				for _, r := range s.lb {
					r.pauseFor(time.Hour)
				}

				s.lb[0].failWith(errUnreachable)
				expectRefreshBy("lb2")
				s.lb[0].acceptAll()
				expectRefreshBy("lb1")
			})
		})
	}
}
