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
	"testing/synctest"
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
		o.kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(2), 3, 0)
		o.expect(200*time.Millisecond, "1 0 1 1")
		o.load()
		o.expect(3*time.Second, "1 0 1 1")
		o.set(o.health, answer{}, 2)
		o.expect(2100*time.Millisecond, "1 1 1 1")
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
		s := model.Service{
			Name: "web", Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"}, Observe: &model.Observe{},
			Servers: []model.Server{{Name: "1", Destination: tabletest.Dest("1=1")}},
		}
		if err := e.Load(t.Context(), model.Config{Name: "web", Services: []model.Service{s}}); err != nil {
			t.Fatal(err)
		}
		expect := func(when string, want ...string) {
			t.Helper()
			time.Sleep(20 * time.Second)
			status, err := e.Status(t.Context())
			if got := model.EvidenceOf(status.Open, model.ProblemObserveLate); err != nil || !slices.Equal(got, want) {
				t.Errorf("%s: got %q, %v; want %q", when, got, err, want)
			}
		}
		kernel.takes.Store(int64(30 * time.Millisecond))
		expect("without traffic")
		kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(1), 1, 0)
		expect("with traffic", "observe counts connections only every 950ms")
		kernel.takes.Store(0)
		expect("afterwards")
	})
}

func TestFallStillDecidesAboutDown(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, refuses, 2)
		o.expect(11*time.Second, "1 0 1 1") // one scheduled failure raises suspicion too
		o.expect(8*time.Second, "1 0 1 1")
		o.expect(12*time.Second, "1 1 1")
		o.set(o.health, answer{}, 2)
		o.expect(21*time.Second, "1 1 1 1")
		o.expectEvents("suspect 2, down 2")
	})
}

func TestThePortIsProbedIfNoCheckCoversIt(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 3)
		o.suspect(3)
		o.expect(20*time.Millisecond, "1 1 0 1")
		o.expect(time.Minute, "1 1 0 1")
		o.config.Services = []model.Service{o.config.Services[0]}
		o.config.Services[0].Observe = nil
		o.load()
		o.expect(0, "1 1 1 1")
		o.expectReason("observe no longer applies")
		o.expect(time.Minute, "1 1 1 1")
	})
}

func TestAPortThatNeverAcceptedAProbeProvesNothing(t *testing.T) {
	withObserved(t, func(s *model.Service) { s.Observe.Port.Probe.(farmProbe).answers[tabletest.RIP(3).Addr()] = refuses }, func(o *observed) {
		o.kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(3), 30, 0)
		o.expect(time.Second, "1 1 1 1")
		status, _ := o.engine.Status(o.Context())
		if got := status.Policies[0].Services[0].Hint; !strings.Contains(got, "cannot test the port of 3") {
			t.Errorf("hint %q", got)
		}
	})
}

func TestWhatThePeersSufferTooSuspendsNoServer(t *testing.T) {
	for name, a := range map[string]answer{"slow": {delay: 400 * time.Millisecond}, "silent": silence, "shedding load": {cause: checks.Status}} {
		t.Run(name, func(t *testing.T) {
			withObserved(t, nil, func(o *observed) {
				o.set(o.health, a, 1, 2, 3, 4)
				o.suspect(1, 3)
				o.expect(15*time.Second, "1 1 1 1")
				o.expectEvents("")
			})
		})
	}
}

func TestOverloadSuspendsNoServerThatIsOnlyALittleSlower(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, answer{delay: 600 * time.Millisecond}, 1, 2, 3, 4)
		o.expect(time.Minute, "1 1 1 1")
		o.set(o.health, silence, 1)
		o.expect(13*time.Second, "1 1 1 1")
		o.set(o.health, answer{}, 2, 3, 4) // as queues come and go
		o.kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(1), 30, 0)
		o.expect(3*time.Second, "1 1 1 1")
		o.expectEvents("")
		o.set(o.port, refuses, 4)
		o.suspect(4)
		o.expect(time.Second, "1 1 1 0")
	})
}

func TestTheRefusalOfOurOwnProbeIsNoSign(t *testing.T) {
	withObserved(t, func(s *model.Service) { s.Observe.Port.Probe.(farmProbe).answers[tabletest.RIP(3).Addr()] = refuses }, func(o *observed) {
		o.mu.Lock()
		o.refused = make(chan struct{}, 1)
		o.mu.Unlock()
		<-o.refused // the port is tried again
		o.suspect(3)
		o.expect(time.Second, "1 1 1 1")
		o.suspect(3)
		o.expect(time.Second, "1 1 0 1")
	})
}

// After a restart, no port has passed yet, and all are probed while clients arrive.
func TestARefusalRightAfterThatOfOurOwnProbeIsASign(t *testing.T) {
	withObserved(t, func(s *model.Service) { s.Observe.Port.Probe.(farmProbe).answers[tabletest.RIP(3).Addr()] = refuses }, func(o *observed) {
		o.mu.Lock()
		o.refused = make(chan struct{}, 1)
		o.mu.Unlock()
		<-o.refused
		o.suspect(3)
		o.expect(20*time.Millisecond, "1 1 1 1")
		o.suspect(3)
		o.expect(20*time.Millisecond, "1 1 0 1")
	})
}

func TestTheSearchForAHealthyPeerEnds(t *testing.T) {
	withObserved(t, func(s *model.Service) { s.Observe.Patience, s.Observe.Port.Timeout = 3*time.Second, 3*time.Second }, func(o *observed) {
		count := func() int {
			o.expect(0, "1 1 1 1")
			before := o.runCount()
			o.expect(time.Minute, "1 1 1 1")
			return o.runCount() - before
		}
		quiet := count()
		o.set(o.port, refuses, 1)
		o.set(o.port, silence, 2, 3, 4)
		o.suspect(1)
		o.expect(time.Minute, "1 1 1 1")
		if runs := count(); runs != quiet {
			t.Errorf("%d runs a minute long after the last sign, and %d before it", runs, quiet)
		}
	})
}

type keepsNothing struct{}

func (keepsNothing) Keep(string, any)          {}
func (keepsNothing) Recall() map[string][]byte { return nil }

func TestTheVotesOfOtherDirectorsRestoreNoSuspect(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		ctx, stop := context.WithCancel(o.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		log, etcd := slog.New(slog.DiscardHandler), sharetest.NewMemory()
		other, healthy := New(ipvs.NewMemory(), log), o.config.Services[0]
		running.Go(func() { other.Run(ctx) })
		healthy.Servers = slices.Clone(healthy.Servers)
		for i := range healthy.Servers {
			check := healthy.Servers[i].Checks[0]
			check.Probe = farmProbe{of: o}
			healthy.Servers[i].Checks = []model.Check{check}
		}
		if err := other.Load(ctx, model.Config{Name: "web", Services: []model.Service{healthy}}); err != nil {
			o.Fatal(err)
		}
		for name, e := range map[string]*Engine{"a": o.engine, "b": other} {
			g := share.New(share.Options{Name: name, Log: log, Journal: e.Journal(), Keeper: keepsNothing{}, Dial: etcd.Dialer(name)})
			running.Go(func() { g.Run(ctx) })
			g.Declare(ctx, &share.Spec{Observers: 2, DownIf: 2, Connection: share.Connection{Lease: 5 * time.Second}})
			if err := e.UseGroup(ctx, g); err != nil {
				o.Fatal(err)
			}
		}
		o.expect(time.Minute, "1 1 1 1")
		o.set(o.health, refuses, 2)
		o.expect(2*time.Minute, "1 0 1 1")
		o.expectEvents("suspect 2")
		o.set(o.health, answer{}, 2)
		o.expect(3*time.Second, "1 1 1 1")
	})
}

func TestARemovedSuspectIsTestedNoMore(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 4)
		o.suspect(4)
		o.expect(time.Second, "1 1 1 0")
		all := o.config.Services[0]
		fewer := all
		fewer.Servers = all.Servers[:3]
		o.config.Services = []model.Service{fewer}
		o.load()
		o.expect(0, "1 1 1")
		o.refused = make(chan struct{}, 1)
		o.expect(time.Minute, "1 1 1")
		if len(o.refused) > 0 {
			t.Error("the port of the removed server was probed")
		}
		o.set(o.port, answer{}, 4)
		o.config.Services = []model.Service{all}
		o.load()
		o.expect(11*time.Second, "1 1 1 1")
	})
}

// keepAll selects every server, with a floor.
type keepAll model.Floor

func (k keepAll) Decide(_ context.Context, v *model.ServiceView) (model.Decision, error) {
	d := model.Decision{Floor: model.Floor(k)}
	for _, srv := range v.Servers {
		d.Members = append(d.Members, srv.Destination)
	}
	return d, nil
}

func TestSuspicionKeepsItsLimits(t *testing.T) {
	everyCheck := func(f func(*model.Check)) func(*model.Service) {
		return func(s *model.Service) {
			for i := range s.Servers {
				f(&s.Servers[i].Checks[0])
			}
		}
	}
	for _, c := range []struct {
		name, want string
		change     func(*model.Service)
	}{
		{"half", "0 0 1 1", nil},
		{"percent", "0 1 1 1", func(s *model.Service) { s.Observe.Percent = 25 }},
		{"max_change", "0 1 1 1", func(s *model.Service) { s.MaxChange = plan.MaxChange{Servers: 1, Within: time.Minute} }},
		{"minimum_up", "0 1 1 1", func(s *model.Service) { s.Decider = keepAll{Servers: 3} }},
		{"quorum", "1 1 1 1", func(s *model.Service) { s.Decider = keepAll{Weight: 4} }},
		{"dh", "1 1 1 1", func(s *model.Service) { s.Spec.Scheduler = "dh" }},
		{"a program", "1 1 1 1", everyCheck(func(c *model.Check) { c.OnDemand = false })},
		{"fall 0", "1 1 1 1", everyCheck(func(c *model.Check) { c.Limits.Causes = map[checks.Cause]int{checks.Refused: 0} })},
	} {
		t.Run(c.name, func(t *testing.T) {
			withObserved(t, c.change, func(o *observed) {
				for n := 1; n <= 3; n++ {
					o.set(o.health, refuses, n)
					o.suspect(n)
					time.Sleep(300 * time.Millisecond)
				}
				o.expect(time.Second, c.want)
			})
		})
	}
}

func TestASuspectServesAgainIfItIsTheLast(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.port, refuses, 1)
		o.suspect(1)
		o.expect(time.Second, "0 1 1 1")
		o.set(o.health, refuses, 2, 3, 4)
		o.expect(time.Minute, "1")
	})
}

func TestAServerIsSuspectInAllItsServices(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		other := o.config.Services[0]
		other.Spec.ServiceKey = tabletest.VIP(2)
		o.config.Services = []model.Service{o.config.Services[0], other}
		o.load()
		o.expect(time.Minute, "1 1 1 1 1 1 1 1")
		o.set(o.health, refuses, 4)
		o.suspect(4)
		o.expect(20*time.Millisecond, "1 1 1 0 1 1 1 0")
	})
}

func TestFalseAlarmsLeaveChecksForARefusal(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		for _, active := range []uint32{3, 0, 10, 0, 30, 0, 100, 0} {
			o.kernel.SetConnections(tabletest.VIP(1), tabletest.RIP(2), active, 0)
			o.expect(300*time.Millisecond, "1 1 1 1")
		}
		o.set(o.port, refuses, 2)
		o.suspect(2)
		o.expect(20*time.Millisecond, "1 0 1 1")
	})
}

func TestClientsCannotCauseAStormOfChecks(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		count := func(meanwhile func()) int {
			synctest.Wait()
			before := o.runCount()
			for range 6000 {
				meanwhile()
				time.Sleep(100 * time.Millisecond)
			}
			synctest.Wait()
			return o.runCount() - before
		}
		quiet := count(func() {})
		const servers, probes, burst = 4, 2, 5
		if provoked := count(func() { o.suspect(1, 2, 3, 4) }); provoked <= quiet || provoked > 2*quiet+servers*probes*burst {
			t.Errorf("%d runs in ten minutes, and %d without suspicion", provoked, quiet)
		}
	})
}

func TestKeepDoesNotCountSuspects(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, silence, 2)
		o.suspect(2)
		o.expect(200*time.Millisecond, "1 0 1 1")
		if _, err := o.engine.Order(o.Context(), Order{Do: DoMaintenance, Server: "1", Keep: "3"}); !errors.Is(err, model.ErrKeep) {
			o.Errorf("two servers would serve, and keep is 3: got %v", err)
		}
		if _, err := o.engine.Order(o.Context(), Order{Do: DoMaintenance, Server: "2", Keep: "4"}); err != nil {
			o.Errorf("the suspect gets no clients, so it may be repaired: got %v", err)
		}
	})
}

func TestTheStatusExplainsASuspect(t *testing.T) {
	withObserved(t, nil, func(o *observed) {
		o.set(o.health, refuses, 2)
		o.suspect(2)
		o.expect(200*time.Millisecond, "1 0 1 1")
		all, err := o.engine.Status(o.Context())
		if err != nil {
			o.Fatal(err)
		}
		s := all.Policies[0].Services[0]
		if len(s.Open) != 1 || s.Open[0].Name != model.ProblemServerSuspect || s.Open[0].Server != "2" {
			o.Errorf("the problems are %+v", s.Open)
		}
		s.Explain()
		if rows := s.Decision.Servers; rows[0].Override != "" || rows[1].Override != "suspect: "+s.Servers[1].Suspect.Reason {
			o.Errorf("got %+v", rows)
		}
	})
}
