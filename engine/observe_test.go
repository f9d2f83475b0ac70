package engine

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/share"
	"luavs/engine/share/sharetest"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

func TestAJumpOfConnectionsSuspendsASilentServerUntilItPasses(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, silence, 2)
		o.setActive(2, 3)
		o.expectWeights(200*time.Millisecond, "1 0 1 1")
		o.load()
		o.expectWeights(3*time.Second, "1 0 1 1")
		o.set(o.health, answer{}, 2)
		o.expectWeights(2100*time.Millisecond, "1 1 1 1")
		o.expectEvents("suspect 2, trusted 2")
	})
}

// A slowKernel takes a while to read its table.
type slowKernel struct {
	*ipvs.Memory
	takes atomic.Int64 // nanoseconds
}

func (k *slowKernel) Table(keys ...ipvs.ServiceKey) (ipvs.Table, error) {
	time.Sleep(time.Duration(k.takes.Load()))
	return k.Memory.Table(keys...)
}

func TestObserveThatCannotKeepUpIsAProblem(t *testing.T) {
	kernel := &slowKernel{Memory: ipvs.NewMemory()}
	withEngine(t, kernel, func(t *testing.T, e *Engine) {
		service := model.Service{
			Name:    "web",
			Spec:    ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"},
			Observe: &model.Observe{},
			Servers: []model.Server{{Name: "1", Destination: tabletest.Dest("1=1")}},
		}
		if err := e.Load(t.Context(), model.Config{Name: "web", Services: []model.Service{service}}); err != nil {
			t.Fatal(err)
		}
		expectProblems := func(when string, want ...string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			status, err := e.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got := model.EvidenceOf(status.Open, model.ProblemObserveLate); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", when, got, want)
			}
		}

		kernel.takes.Store(int64(30 * time.Millisecond))
		expectProblems("without traffic")

		if err := kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(1), 1, 0); err != nil {
			t.Fatal(err)
		}
		expectProblems("with traffic", "observe counts connections only every 950ms")

		kernel.takes.Store(0)
		expectProblems("when the kernel is fast again")
	})
}

func TestFallStillDecidesAboutDown(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, refuses, 2)
		o.expectWeights(11*time.Second, "1 0 1 1") // One failed scheduled check raises suspicion too.
		o.expectWeights(8*time.Second, "1 0 1 1")
		o.expectWeights(12*time.Second, "1 1 1")
		o.set(o.health, answer{}, 2)
		o.expectWeights(21*time.Second, "1 1 1 1")
		o.expectEvents("suspect 2, down 2")
	})
}

func TestThePortIsProbedIfNoCheckCoversIt(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 3)
		o.suspect(3)
		o.expectWeights(20*time.Millisecond, "1 1 0 1")
		o.expectWeights(time.Minute, "1 1 0 1")
		o.config.Services = []model.Service{o.config.Services[0]}
		o.config.Services[0].Observe = nil
		o.load()
		o.expectWeights(0, "1 1 1 1")
		o.expectReason("observe no longer applies")
		o.expectWeights(time.Minute, "1 1 1 1")
	})
}

// thirdPortAlwaysRefuses is a setup in which the port probe of server 3 has never passed.
func thirdPortAlwaysRefuses(o *observed, _ *model.Service) { o.set(o.port, refuses, 3) }

func TestAPortThatNeverAcceptedAProbeProvesNothing(t *testing.T) {
	withObserved(t, thirdPortAlwaysRefuses, func(o *observed) {
		o.setActive(3, 30)
		o.expectWeights(time.Second, "1 1 1 1")

		const want = "cannot test the port of 3"
		if got := o.status().Hint; !strings.Contains(got, want) {
			t.Errorf("got hint %q, want it to contain %q", got, want)
		}
	})
}

func TestAFaultThatAllServersShareSuspendsNone(t *testing.T) {
	for name, a := range map[string]answer{
		"slow":          {delay: 400 * time.Millisecond},
		"silent":        silence,
		"shedding load": {cause: checks.Status},
	} {
		t.Run(name, func(t *testing.T) {
			withObserved(t, nil, func(o *observed) {
				o.set(o.health, a, 1, 2, 3, 4)
				o.suspect(1, 3)
				o.expectWeights(15*time.Second, "1 1 1 1")
				o.expectEvents("")
			})
		})
	}
}

func TestOverloadSuspendsNoServerThatIsOnlyALittleSlower(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, answer{delay: 600 * time.Millisecond}, 1, 2, 3, 4)
		o.expectWeights(time.Minute, "1 1 1 1")
		o.set(o.health, silence, 1)
		o.expectWeights(13*time.Second, "1 1 1 1")

		// Under overload, queues come and go, so the other servers may be fast for a moment.
		o.set(o.health, answer{}, 2, 3, 4)
		o.setActive(1, 30)
		o.expectWeights(3*time.Second, "1 1 1 1")
		o.expectEvents("")

		// A refusal still counts.
		o.set(o.port, refuses, 4)
		o.suspect(4)
		o.expectWeights(time.Second, "1 1 1 0")
	})
}

func TestTheRefusalOfOurOwnProbeIsNoSign(t *testing.T) {
	withObserved(t, thirdPortAlwaysRefuses, func(o *observed) {
		<-o.watchRefusals()
		o.suspect(3)
		o.expectWeights(time.Second, "1 1 1 1")
		o.suspect(3)
		o.expectWeights(time.Second, "1 1 0 1")
	})
}

// After a restart, no port has passed yet, and all are probed while clients arrive.
func TestARefusalRightAfterThatOfOurOwnProbeIsASign(t *testing.T) {
	withObserved(t, thirdPortAlwaysRefuses, func(o *observed) {
		<-o.watchRefusals()
		o.suspect(3)
		o.expectWeights(20*time.Millisecond, "1 1 1 1")
		o.suspect(3)
		o.expectWeights(20*time.Millisecond, "1 1 0 1")
	})
}

func TestTheSearchForAHealthyPeerEnds(t *testing.T) {
	waitLong := func(_ *observed, s *model.Service) {
		s.Observe.Patience = 3 * time.Second
		s.Observe.Port.Timeout = 3 * time.Second
	}
	withObserved(t, waitLong, func(o *observed) {
		passAMinute := func() { o.expectWeights(time.Minute, "1 1 1 1") }
		want := o.runsDuring(passAMinute)

		o.set(o.port, refuses, 1)
		o.set(o.port, silence, 2, 3, 4)
		o.suspect(1)
		passAMinute()

		if got := o.runsDuring(passAMinute); got != want {
			t.Errorf("got %d runs a minute long after the suspicion, want %d as before it", got, want)
		}
	})
}

// keepsNothing is the storage of a cluster member that saves no state.
type keepsNothing struct{}

func (keepsNothing) Keep(string, any)          {}
func (keepsNothing) Recall() map[string][]byte { return nil }

func TestTheVotesOfOtherDirectorsRestoreNoSuspect(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		ctx, stop := context.WithCancel(o.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		log := slog.New(slog.DiscardHandler)

		// The other director has the same service, and all its checks pass.
		other := New(ipvs.NewMemory(), log)
		running.Go(func() { other.Run(ctx) })
		healthy := o.config.Services[0]
		healthy.Servers = slices.Clone(healthy.Servers)
		for i := range healthy.Servers {
			check := healthy.Servers[i].Checks[0]
			check.Probe = farmProbe{of: o}
			healthy.Servers[i].Checks = []model.Check{check}
		}
		if err := other.Load(ctx, model.Config{Name: "web", Services: []model.Service{healthy}}); err != nil {
			o.Fatal(err)
		}

		// Both directors must agree before a server is down.
		etcd := sharetest.NewMemory()
		for name, e := range map[string]*Engine{"a": o.engine, "b": other} {
			group := share.New(share.Options{
				Name: name, Log: log, Journal: e.Journal(), Keeper: keepsNothing{}, Dial: etcd.Dialer(name),
			})
			running.Go(func() { group.Run(ctx) })
			connection := share.Connection{Lease: 5 * time.Second}
			group.Declare(ctx, &share.Spec{Observers: 2, DownIf: 2, Connection: connection})
			if err := e.UseGroup(ctx, group); err != nil {
				o.Fatal(err)
			}
		}
		o.expectWeights(time.Minute, "1 1 1 1")
		o.set(o.health, refuses, 2)
		o.expectWeights(2*time.Minute, "1 0 1 1")
		o.expectEvents("suspect 2")
		o.set(o.health, answer{}, 2)
		o.expectWeights(3*time.Second, "1 1 1 1")
	})
}

func TestARemovedSuspectIsTestedNoMore(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 4)
		o.suspect(4)
		o.expectWeights(time.Second, "1 1 1 0")
		all := o.config.Services[0]
		fewer := all
		fewer.Servers = all.Servers[:3]
		o.config.Services = []model.Service{fewer}
		o.load()
		o.expectWeights(0, "1 1 1")

		refusals := o.watchRefusals()
		o.expectWeights(time.Minute, "1 1 1")
		if len(refusals) > 0 {
			t.Error("the port of the removed server was probed")
		}
		o.set(o.port, answer{}, 4)
		o.config.Services = []model.Service{all}
		o.load()
		o.expectWeights(11*time.Second, "1 1 1 1")
	})
}

// keepAll is a policy function that puts every server in rotation, and sets a floor for suspensions.
type keepAll model.Floor

func (k keepAll) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	d := model.Decision{Floor: model.Floor(k)}
	for _, srv := range v.Servers {
		d.Members = append(d.Members, srv.Destination)
	}
	return d, nil
}

func TestSuspicionKeepsItsLimits(t *testing.T) {
	everyCheck := func(change func(*model.Check)) func(*model.Service) {
		return func(s *model.Service) {
			for i := range s.Servers {
				change(&s.Servers[i].Checks[0])
			}
		}
	}
	oneAMinute := plan.MaxChange{Servers: 1, Within: time.Minute}
	ignoreRefusals := map[checks.Cause]int{checks.Refused: 0}
	for _, c := range []struct {
		name, want string
		change     func(*model.Service)
	}{
		{"half", "0 0 1 1", func(*model.Service) {}},
		{"percent", "0 1 1 1", func(s *model.Service) { s.Observe.Percent = 25 }},
		{"max_change", "0 1 1 1", func(s *model.Service) { s.MaxChange = oneAMinute }},
		{"minimum_up", "0 1 1 1", func(s *model.Service) { s.Decider = keepAll{Servers: 3} }},
		{"quorum", "1 1 1 1", func(s *model.Service) { s.Decider = keepAll{Weight: 4} }},
		{"dh", "1 1 1 1", func(s *model.Service) { s.Spec.Scheduler = "dh" }},
		{"a program", "1 1 1 1", everyCheck(func(c *model.Check) { c.OnDemand = false })},
		{"fall 0", "1 1 1 1", everyCheck(func(c *model.Check) { c.Limits.Causes = ignoreRefusals })},
	} {
		t.Run(c.name, func(t *testing.T) {
			setup := func(_ *observed, s *model.Service) { c.change(s) }
			withObserved(t, setup, func(o *observed) {
				for n := 1; n <= 3; n++ {
					o.set(o.health, refuses, n)
					o.suspect(n)
					time.Sleep(300 * time.Millisecond)
				}
				o.expectWeights(time.Second, c.want)
			})
		})
	}
}

func TestASuspectServesAgainIfItIsTheLast(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 1)
		o.suspect(1)
		o.expectWeights(time.Second, "0 1 1 1")
		o.set(o.health, refuses, 2, 3, 4)
		o.expectWeights(time.Minute, "1")
	})
}

func TestAServerIsSuspectInAllItsServices(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		other := o.config.Services[0]
		other.Spec.ServiceKey = tabletest.VIP(2)
		o.config.Services = []model.Service{o.config.Services[0], other}
		o.load()
		o.expectWeights(time.Minute, "1 1 1 1 1 1 1 1")
		o.set(o.health, refuses, 4)
		o.suspect(4)
		o.expectWeights(20*time.Millisecond, "1 1 1 0 1 1 1 0")
	})
}

func TestFalseAlarmsLeaveChecksForARefusal(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		for _, active := range []uint32{3, 0, 10, 0, 30, 0, 100, 0} {
			o.setActive(2, active)
			o.expectWeights(300*time.Millisecond, "1 1 1 1")
		}
		o.set(o.port, refuses, 2)
		o.suspect(2)
		o.expectWeights(20*time.Millisecond, "1 0 1 1")
	})
}

func TestClientsCannotCauseAStormOfChecks(t *testing.T) {
	const (
		span = 10 * time.Minute
		step = 100 * time.Millisecond

		// Each of four servers has two probes, and refusals may start each of them five times in a row.
		bursts = 4 * 2 * 5
	)
	withObserved(t, nil, func(o *observed) {
		quiet := o.runsDuring(func() { time.Sleep(span) })

		provoked := o.runsDuring(func() {
			for range span / step {
				o.suspect(1, 2, 3, 4)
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

func TestKeepDoesNotCountSuspects(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, silence, 2)
		o.suspect(2)
		o.expectWeights(200*time.Millisecond, "1 0 1 1")

		_, err := o.engine.Order(o.Context(), Order{Do: DoMaintenance, Server: "1", Keep: "3"})
		if !errors.Is(err, model.ErrKeep) {
			o.Errorf("maintenance that leaves two servers with clients: got %v, want %v", err, model.ErrKeep)
		}

		_, err = o.engine.Order(o.Context(), Order{Do: DoMaintenance, Server: "2", Keep: "4"})
		if err != nil {
			o.Errorf("maintenance of the suspect, which gets no clients anyway: got %v, want no error", err)
		}
	})
}

func TestTheStatusExplainsASuspect(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, refuses, 2)
		o.suspect(2)
		o.expectWeights(200*time.Millisecond, "1 0 1 1")

		service := o.status()
		service.Explain()

		if len(service.Open) != 1 {
			o.Fatalf("got problems %+v, want one", service.Open)
		}
		if got := service.Open[0].Name; got != model.ProblemServerSuspect {
			o.Errorf("got problem %q, want %q", got, model.ProblemServerSuspect)
		}
		if got := service.Open[0].Server; got != "2" {
			o.Errorf("got a problem of server %q, want server 2", got)
		}
		if got := service.Decision.Servers[0].Override; got != "" {
			o.Errorf("got override %q for a healthy server, want none", got)
		}
		want := "suspect: " + service.Servers[1].Suspect.Reason
		if got := service.Decision.Servers[1].Override; got != want {
			o.Errorf("got override %q for the suspect, want %q", got, want)
		}
	})
}
