package control

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// These tests cover passive health checks (the policy field observe) with four servers; see passiveRig. A server that
// they find faulty is a suspect: it gets weight 0 long before its scheduled check would take it down and out of the
// table. expectWeights lets some time pass, and then compares the weights in the kernel.

func TestAJumpOfConnectionsSuspendsASilentServerUntilItPasses(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.healthPort, silent, 2)
		r.setActive(2, 3)
		r.expectWeights(200*time.Millisecond, "1 0 1 1")

		// A reload does not end the suspension.
		r.load()
		r.expectWeights(3*time.Second, "1 0 1 1")

		r.respond(r.healthPort, healthy, 2)
		r.expectWeights(2100*time.Millisecond, "1 1 1 1")
		r.expectEvents("suspect 2, trusted 2")
	})
}

func TestByDefaultTrafficIsWatchedOnlyWhereAServerCouldBecomeSuspect(t *testing.T) {
	prompt := model.Check{
		ID: "http", Probe: rigProbe{rig: &passiveRig{}}, OnDemand: true,
		Schedule: schedule.Every(2 * time.Second), Timeout: time.Second, Limits: model.HealthLimits{Rise: 2, Fall: 3},
	}
	imported := prompt
	imported.Rules = "keepalived"
	for name, tt := range map[string]struct {
		servers int
		checks  []model.Check
		want    bool
	}{
		"two servers with a prompt check": {2, []model.Check{prompt}, true},
		"one server":                      {1, []model.Check{prompt}, false},
		"an imported check":               {2, []model.Check{imported}, false},
		"no check":                        {2, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
				service := model.Service{
					Name:    "web",
					Spec:    ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "rr"},
					Observe: &model.Observe{IsImplied: true},
				}
				for n := 1; n <= tt.servers; n++ {
					d := ipvs.Destination{Addr: ipvstest.RIP(n), Weight: 1}
					service.Servers = append(service.Servers, model.Server{Destination: d, Checks: tt.checks})
				}
				mustLoad(t, e, config.Config{Name: "web", Services: []model.Service{service}})

				var isWatched bool
				must(t, e.do(t.Context(), func(loops loopSet) error {
					l := loops["web"]
					return l.read(t.Context(), func() { isWatched = len(l.observing.watched) > 0 })
				}))
				if isWatched != tt.want {
					t.Errorf("got watched %v, want %v", isWatched, tt.want)
				}
			})
		})
	}
}

func TestAForcedServerIsNotSuspect(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.healthPort, silent, 2)
		r.setActive(2, 3)
		r.expectWeights(200*time.Millisecond, "1 0 1 1")

		mustCommand(r.T, r.engine, request.Command{Do: request.DoForce, Server: "2", For: "1h"})
		r.expectWeights(200*time.Millisecond, "1 1 1 1")

		r.setActive(2, 30)
		r.expectWeights(time.Minute, "1 1 1 1")
	})
}

// A slowKernel takes a while to read its table.
type slowKernel struct {
	*ipvs.Memory
	readNanos atomic.Int64
}

func (k *slowKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	time.Sleep(time.Duration(k.readNanos.Load()))
	return k.Memory.Table(keys...)
}

// Passive health checks limit their CPU time, so they count connections less often if reading the table is slow.
func TestCountingConnectionsTooRarelyIsAProblemForABusyService(t *testing.T) {
	kernel := &slowKernel{Memory: ipvs.NewMemory()}
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		service := model.Service{
			Name:    "web",
			Spec:    ipvs.Service{ServiceKey: ipvstest.VIP(1), Scheduler: "rr"},
			Observe: &model.Observe{},
			Servers: []model.Server{{Name: "1", Destination: ipvstest.Dest("1=1")}},
		}
		mustLoad(t, e, config.Config{Name: "web", Services: []model.Service{service}})
		expectProblems := func(when string, want ...string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			got := problem.EvidenceOf(mustStatus(t, e).Open, problem.ObserveLate)
			if !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", when, got, want)
			}
		}

		kernel.readNanos.Store(int64(30 * time.Millisecond))
		expectProblems("without traffic")

		must(t, kernel.SetConnections(ipvstest.VIP(1), ipvstest.RIP(1), 1, 0))
		expectProblems("with traffic", "observe counts connections only every 950ms")

		kernel.readNanos.Store(0)
		expectProblems("when the kernel is fast again")
	})
}

func TestASuspectGoesDownOnlyAfterEnoughScheduledChecksHaveFailed(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		// The check runs every ten seconds. Its first failure raises suspicion, and its third takes the server down.
		r.respond(r.healthPort, refuses, 2)
		r.expectWeights(11*time.Second, "1 0 1 1")
		r.expectWeights(8*time.Second, "1 0 1 1")
		r.expectWeights(12*time.Second, "1 1 1")

		r.respond(r.healthPort, healthy, 2)
		r.expectWeights(21*time.Second, "1 1 1 1")
		r.expectEvents("suspect 2, down 2")
	})
}

func TestARefusingServicePortSuspendsAServerUntilObserveIsTurnedOff(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.servicePort, refuses, 3)
		r.suspect(3)
		r.expectWeights(20*time.Millisecond, "1 1 0 1")
		r.expectWeights(time.Minute, "1 1 0 1")

		unobserved := r.config.Services[0]
		unobserved.Observe = nil
		r.config.Services = []model.Service{unobserved}
		r.load()
		r.expectWeights(0, "1 1 1 1")
		r.expectReason("observe no longer applies")
		r.expectWeights(time.Minute, "1 1 1 1")
	})
}

// thirdPortAlwaysRefuses is a setup in which the port probe of server 3 has never passed.
func thirdPortAlwaysRefuses(r *passiveRig, _ *model.Service) { r.respond(r.servicePort, refuses, 3) }

func TestAPortThatNeverAcceptedAProbeProvesNothing(t *testing.T) {
	withPassiveChecks(t, thirdPortAlwaysRefuses, func(r *passiveRig) {
		r.setActive(3, 30)
		r.expectWeights(time.Second, "1 1 1 1")

		const want = "cannot test the port of 3"
		if got := r.status().Hint; !strings.Contains(got, want) {
			t.Errorf("got hint %q, want it to contain %q", got, want)
		}
	})
}

func TestAFaultThatAllServersShareSuspendsNone(t *testing.T) {
	for name, fault := range map[string]checkResponse{
		"slow":          {delay: 400 * time.Millisecond},
		"silent":        silent,
		"shedding load": {cause: check.Status},
	} {
		t.Run(name, func(t *testing.T) {
			withPassiveChecks(t, nil, func(r *passiveRig) {
				r.respond(r.healthPort, fault, 1, 2, 3, 4)
				r.suspect(1, 3)
				r.expectWeights(15*time.Second, "1 1 1 1")
				r.expectEvents("")
			})
		})
	}
}

func TestOverloadSuspendsNoServerThatIsOnlyALittleSlower(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.healthPort, checkResponse{delay: 600 * time.Millisecond}, 1, 2, 3, 4)
		r.expectWeights(time.Minute, "1 1 1 1")
		r.respond(r.healthPort, silent, 1)
		r.expectWeights(13*time.Second, "1 1 1 1")

		// Under overload, queues come and go, so the other servers may be fast for a moment.
		r.respond(r.healthPort, healthy, 2, 3, 4)
		r.setActive(1, 30)
		r.expectWeights(3*time.Second, "1 1 1 1")
		r.expectEvents("")

		// A refusal still counts.
		r.respond(r.servicePort, refuses, 4)
		r.suspect(4)
		r.expectWeights(time.Second, "1 1 1 0")
	})
}

// The engine learns of refusals from the packets on the network, and so also sees those of its own probes.
func TestTheRefusalOfOurOwnProbeIsNotTakenForThatOfAClient(t *testing.T) {
	withPassiveChecks(t, thirdPortAlwaysRefuses, func(r *passiveRig) {
		<-r.watchRefusals()
		r.suspect(3)
		r.expectWeights(time.Second, "1 1 1 1")

		// No probe explains this refusal.
		r.suspect(3)
		r.expectWeights(time.Second, "1 1 0 1")
	})
}

// After a restart, all ports are probed while clients arrive, so a probe must explain no more than one refusal.
func TestARefusalRightAfterThatOfOurOwnProbeCounts(t *testing.T) {
	withPassiveChecks(t, thirdPortAlwaysRefuses, func(r *passiveRig) {
		<-r.watchRefusals()
		r.suspect(3)
		r.expectWeights(20*time.Millisecond, "1 1 1 1")

		r.suspect(3)
		r.expectWeights(20*time.Millisecond, "1 1 0 1")
	})
}

// A server is only a suspect if a peer passes the test that it fails. Here no peer ever responds.
func TestTheSearchForAHealthyPeerEnds(t *testing.T) {
	waitLong := func(_ *passiveRig, s *model.Service) {
		s.Observe.Patience = 3 * time.Second
		s.Observe.Port.Timeout = 3 * time.Second
	}
	withPassiveChecks(t, waitLong, func(r *passiveRig) {
		passAMinute := func() { r.expectWeights(time.Minute, "1 1 1 1") }
		want := r.runsDuring(passAMinute)

		r.respond(r.servicePort, refuses, 1)
		r.respond(r.servicePort, silent, 2, 3, 4)
		r.suspect(1)
		passAMinute()

		if got := r.runsDuring(passAMinute); got != want {
			t.Errorf("got %d runs a minute long after the suspicion, want %d as before it", got, want)
		}
	})
}

func TestTheVotesOfOtherDirectorsRestoreNoSuspect(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		// The other director has the same service, and all its checks pass.
		other := New(Options{Kernel: ipvs.NewMemory(), Log: discardLog})
		startEngine(r.T, other)
		service := r.newService()
		for _, srv := range service.Servers {
			srv.Checks[0].Probe = rigProbe{rig: r}
		}
		mustLoad(r.T, other, config.Config{Name: "web", Services: []model.Service{service}})

		// Both directors must agree before a server is down.
		etcd := etcdtest.NewMemory()
		bothMustAgree := cluster.Spec{Observers: 2, DownIf: 2}
		joinCluster(r.T, r.engine, "a", etcd, bothMustAgree)
		joinCluster(r.T, other, "b", etcd, bothMustAgree)
		r.expectWeights(time.Minute, "1 1 1 1")

		r.respond(r.healthPort, refuses, 2)
		r.expectWeights(2*time.Minute, "1 0 1 1")
		r.expectEvents("suspect 2")

		r.respond(r.healthPort, healthy, 2)
		r.expectWeights(3*time.Second, "1 1 1 1")
	})
}

func TestARemovedSuspectIsTestedNoMore(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.servicePort, refuses, 4)
		r.suspect(4)
		r.expectWeights(time.Second, "1 1 1 0")

		all := r.config.Services[0]
		fewer := all
		fewer.Servers = all.Servers[:3]
		r.config.Services = []model.Service{fewer}
		r.load()
		r.expectWeights(0, "1 1 1")

		refusals := r.watchRefusals()
		r.expectWeights(time.Minute, "1 1 1")
		if len(refusals) > 0 {
			r.Error("the port of the removed server was probed, want no more probes")
		}

		// If the server is declared again, it is no longer a suspect.
		r.respond(r.servicePort, healthy, 4)
		r.config.Services = []model.Service{all}
		r.load()
		r.expectWeights(11*time.Second, "1 1 1 1")
	})
}

// keepAll is a policy function that puts every server in rotation. Its value is the floor: the number of servers, or
// the total weight, that suspensions must leave in rotation.
type keepAll model.Floor

func (k keepAll) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	d := model.Decision{Floor: model.Floor(k)}
	for _, srv := range v.Servers {
		d.Members = append(d.Members, srv.Destination)
	}
	return d, nil
}

func TestSuspensionsStayWithinTheLimitsOfTheService(t *testing.T) {
	inEachCheck := func(change func(*model.Check)) func(*model.Service) {
		return func(s *model.Service) {
			for _, srv := range s.Servers {
				change(&srv.Checks[0])
			}
		}
	}
	onePerMinute := plan.MaxChange{Servers: 1, Within: time.Minute}
	ignoreRefusals := map[check.Cause]int{check.Refused: 0}

	// Servers 1, 2 and 3 fail one after the other.
	tests := []struct {
		name   string
		change func(*model.Service)
		want   string
	}{
		{"at most half", func(*model.Service) {}, "0 0 1 1"},
		{"a lower percentage", func(s *model.Service) { s.Observe.Percent = 25 }, "0 1 1 1"},
		{"max_change", func(s *model.Service) { s.MaxChange = onePerMinute }, "0 1 1 1"},
		{"three servers must stay", func(s *model.Service) { s.Decider = keepAll{Servers: 3} }, "0 1 1 1"},
		{"the quorum needs all", func(s *model.Service) { s.Decider = keepAll{Weight: 4} }, "1 1 1 1"},
		{"the scheduler dh", func(s *model.Service) { s.Spec.Scheduler = "dh" }, "1 1 1 1"},
		{"checks run only on schedule", inEachCheck(func(c *model.Check) { c.OnDemand = false }), "1 1 1 1"},
		{"checks ignore refusals", inEachCheck(func(c *model.Check) { c.Limits.Causes = ignoreRefusals }), "1 1 1 1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			setup := func(_ *passiveRig, s *model.Service) { tt.change(s) }
			withPassiveChecks(t, setup, func(r *passiveRig) {
				for n := 1; n <= 3; n++ {
					r.respond(r.healthPort, refuses, n)
					r.suspect(n)
					time.Sleep(300 * time.Millisecond)
				}

				r.expectWeights(time.Second, tt.want)
			})
		})
	}
}

func TestTheReasonsOfSparedServersEndWithTheirService(t *testing.T) {
	setup := func(_ *passiveRig, s *model.Service) { s.Observe.Percent = 1 }
	withPassiveChecks(t, setup, func(r *passiveRig) {
		countServices := func() (n int) {
			loops, err := r.engine.runningLoops(r.Context())
			must(r.T, err)
			l := loops[r.config.Name]
			must(r.T, l.read(r.Context(), func() { n = len(l.observing.notSuspended) }))
			return n
		}
		r.respond(r.healthPort, refuses, 1)
		r.suspect(1)
		r.expectWeights(time.Second, "1 1 1 1")
		before := countServices()

		handOver(r.T, r.engine, r.config.Name, ipvstest.VIP(1))

		if after := countServices(); before != 1 || after != 0 {
			r.Errorf("got reasons for %d services before the hand-over and for %d after it, want 1 and 0", before, after)
		}
	})
}

func TestASuspectServesAgainIfItIsTheLast(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.servicePort, refuses, 1)
		r.suspect(1)
		r.expectWeights(time.Second, "0 1 1 1")

		r.respond(r.healthPort, refuses, 2, 3, 4)
		r.expectWeights(time.Minute, "1")
	})
}

func TestAServerIsSuspectInAllItsServices(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		other := r.config.Services[0]
		other.Spec.ServiceKey = ipvstest.VIP(2)
		r.config.Services = []model.Service{r.config.Services[0], other}
		r.load()
		r.expectWeights(time.Minute, "1 1 1 1 1 1 1 1")

		r.respond(r.healthPort, refuses, 4)
		r.suspect(4)
		r.expectWeights(20*time.Millisecond, "1 1 1 0 1 1 1 0")
	})
}

// Each server has a budget for extra checks. Harmless jumps of its connections must not use all of it.
func TestARefusalIsStillTestedAfterManyFalseAlarms(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		for _, active := range []uint32{3, 0, 10, 0, 30, 0, 100, 0} {
			r.setActive(2, active)
			r.expectWeights(300*time.Millisecond, "1 1 1 1")
		}

		r.respond(r.servicePort, refuses, 2)
		r.suspect(2)
		r.expectWeights(20*time.Millisecond, "1 0 1 1")
	})
}

func TestClientsCannotCauseAStormOfChecks(t *testing.T) {
	const (
		span = 10 * time.Minute
		step = 100 * time.Millisecond

		// Each of four servers has two probes, and refusals may start each of them five times in a row.
		bursts = 4 * 2 * 5
	)
	withPassiveChecks(t, nil, func(r *passiveRig) {
		quiet := r.runsDuring(func() { time.Sleep(span) })

		provoked := r.runsDuring(func() {
			for range span / step {
				r.suspect(1, 2, 3, 4)
				time.Sleep(step)
			}
		})

		if provoked <= quiet {
			t.Errorf("got %d runs under suspicion, want more than the %d without it", provoked, quiet)
		}
		if limit := 2*quiet + bursts; provoked > limit {
			t.Errorf("got %d runs under suspicion, want at most %d", provoked, limit)
		}
	})
}

// Keep is how many servers a command must leave in rotation.
func TestKeepDoesNotCountSuspects(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.healthPort, silent, 2)
		r.suspect(2)
		r.expectWeights(200*time.Millisecond, "1 0 1 1")

		_, err := r.engine.Command(r.Context(), request.Command{Do: request.DoMaintenance, Server: "1", Keep: "3"}.From(""))
		if !errors.Is(err, model.ErrKeepForNow) {
			r.Errorf("maintenance that leaves two servers with clients: got %v, want %v", err, model.ErrKeepForNow)
		}

		_, err = r.engine.Command(r.Context(), request.Command{Do: request.DoMaintenance, Server: "1", Keep: "4"}.From(""))
		if !errors.Is(err, model.ErrKeep) || errors.Is(err, model.ErrKeepForNow) {
			r.Errorf("maintenance that the suspect could not allow either: got %v, want only %v", err, model.ErrKeep)
		}

		_, err = r.engine.Command(r.Context(), request.Command{Do: request.DoMaintenance, Server: "2", Keep: "4"}.From(""))
		if err != nil {
			r.Errorf("maintenance of the suspect, which gets no clients anyway: got %v, want no error", err)
		}
	})
}

func TestTheStatusExplainsASuspect(t *testing.T) {
	withPassiveChecks(t, nil, func(r *passiveRig) {
		r.respond(r.healthPort, refuses, 2)
		r.suspect(2)
		r.expectWeights(200*time.Millisecond, "1 0 1 1")

		service := r.status()
		service.Explain()

		if len(service.Open) != 1 {
			r.Fatalf("got problems %+v, want one", service.Open)
		}
		if got := service.Open[0].Name; got != problem.ServerSuspect {
			r.Errorf("got problem %q, want %q", got, problem.ServerSuspect)
		}
		if got := service.Open[0].Server; got != "2" {
			r.Errorf("got a problem of server %q, want server 2", got)
		}
		if got := service.Decision.Servers[0].Override; got != "" {
			r.Errorf("got override %q for a healthy server, want none", got)
		}
		want := "suspect: " + service.Servers[1].Suspect.Reason
		if got := service.Decision.Servers[1].Override; got != want {
			r.Errorf("got override %q for the suspect, want %q", got, want)
		}
	})
}
