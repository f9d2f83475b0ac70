package vrrp

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/health"
	"luavs/engine/journal"
	"luavs/ipvs"
)

type forgetful struct{}

func (forgetful) Keep(string, any)          {}
func (forgetful) Recall() map[string][]byte { return nil }

// A lone is a simulated director, and what its policy has been told.
type lone struct {
	*Set
	t      *testing.T
	kernel *ipvs.Memory
	stop   context.CancelFunc

	mu      sync.Mutex
	events  []string
	tracked []Tracked
}

func withLoneDirector(t *testing.T, test func(*lone)) {
	synctest.Test(t, func(t *testing.T) {
		l := &lone{t: t, kernel: ipvs.NewMemory()}
		l.kernel.SetInterfaces("eth1")
		l.Set = NewSet(Options{Log: slog.New(slog.DiscardHandler), Journal: &journal.Journal{}, Keeper: forgetful{}, Kernel: l.kernel,
			Health: func(context.Context, string) (Health, error) { return Health{}, nil }})
		var running sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		l.stop = stop
		running.Go(func() {
			time.Sleep(time.Millisecond) // so that nothing is reported before the test first waits
			l.Run(ctx)
		})
		defer running.Wait()
		defer stop()
		test(l)
	})
}

// spec returns one without addresses.
func (l *lone) spec(name string, id uint8) Spec {
	notify := func(event, _ string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.events = append(l.events, name+" "+event)
	}
	track := func() []Tracked {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.tracked
	}
	return Spec{Name: name, ID: id, Interface: "eth0", Version: 3, Every: time.Second, Notify: notify, Track: track}
}

func (l *lone) setTracked(all ...Tracked) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tracked = all
}

func (l *lone) forgetEvents() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = nil
}

// settle lets a minute pass, and compares the events in it.
func (l *lone) settle(want ...string) {
	l.t.Helper()
	time.Sleep(time.Minute)
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(l.events, want) {
		l.t.Errorf("events %q, want %q", l.events, want)
	}
	l.events = nil
}

func (l *lone) expectDaemons(want ...ipvs.Role) {
	l.t.Helper()
	all, _ := l.kernel.Daemons()
	if !slices.EqualFunc(all, want, func(d ipvs.Daemon, r ipvs.Role) bool { return d.Role == r && d.Interface == "eth1" }) {
		l.t.Errorf("daemons %v, want %v on eth1", all, want)
	}
}

func TestSyncDaemonsUseTheRouterIDUnlessTheSpecHasASyncID(t *testing.T) {
	tests := []struct {
		spec Spec
		want int
	}{
		{Spec{ID: 7}, 7},
		{Spec{ID: 7, SyncID: 9, HasSyncID: true}, 9},
		{Spec{ID: 7, SyncID: 0, HasSyncID: true}, 0},
	}
	for _, tt := range tests {
		got := newSyncWish(tt.spec, links{}).daemon.SyncID
		if got != tt.want {
			t.Errorf("%+v: got the sync ID %d, want %d", tt.spec, got, tt.want)
		}
	}
}

func TestSyncDaemonsFollowTheSpecAndBackupOnly(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		spec := l.spec("web", 7)
		spec.Sync = "eth1"
		l.kernel.SetSysctl("backup_only", "1")
		l.Declare([]Spec{spec})
		if !l.StatusOf("web").Uncertain {
			t.Error("the state is certain before the first report")
		}
		time.Sleep(time.Second)
		l.expectDaemons(ipvs.Master, ipvs.Backup)
		l.settle("web backup", "web master")
		l.expectDaemons(ipvs.Master)

		l.kernel.SetSysctl("backup_only", "0")
		l.settle()
		l.expectDaemons(ipvs.Master, ipvs.Backup)

		spec.Sync = "eht1"
		l.Declare([]Spec{spec})
		l.settle()
		l.expectDaemons(ipvs.Master, ipvs.Backup)
		if got := l.StatusOf("web").Problems; len(got) != 1 {
			t.Errorf("problems %q, want one", got)
		}

		l.Declare(nil)
		l.settle()
		l.expectDaemons()
	})
}

func TestTrackedChecksDecideFitnessAndPriority(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		l.setTracked(Tracked{Name: "haproxy"})
		l.Declare([]Spec{l.spec("web", 7)})
		l.settle("web backup", "web master")
		for _, step := range []struct {
			tracked  Tracked
			fit      bool
			priority uint8
			events   []string
		}{
			{Tracked{State: health.StateUnknown}, false, 100, nil},
			{Tracked{State: health.StateDown, Name: "haproxy", Reason: "gone"}, false, 1, []string{"web unfit"}},
			{Tracked{State: health.StateUp}, true, 100, []string{"web fit"}},
			{Tracked{State: health.StateUnknown, Weight: 2}, false, 102, nil},
			{Tracked{State: health.StateUp, Weight: 200}, true, 254, nil},
			{Tracked{State: health.StateDown, Weight: 2}, true, 100, nil},
			{Tracked{State: health.StateUp, Weight: -20}, true, 100, nil},
			{Tracked{State: health.StateDown, Weight: -20}, true, 80, nil},
			{Tracked{State: health.StateDown, Weight: -200}, true, 2, nil},
		} {
			l.setTracked(step.tracked)
			l.settle(step.events...)
			got := l.StatusOf("web")
			if got.Fit != step.fit || got.Priority != step.priority || got.Priority == 1 && got.Unfit != "tracked check haproxy is down: gone" {
				t.Errorf("with %+v: fit %v (%s), priority %d", step.tracked, got.Fit, got.Unfit, got.Priority)
			}
		}
	})
}

func TestAGroupYieldsTogether(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		specs := []Spec{l.spec("inner", 1), l.spec("other", 2), l.spec("outer", 3)}
		specs[0].Group, specs[2].Group, specs[1].Notify = "nat", "nat", nil
		l.Declare(specs)
		time.Sleep(time.Minute)
		l.Yield("outer", Yield{Since: time.Now()})
		for i, s := range l.Status() {
			if s.Yield.Since.IsZero() != (i == 1) {
				t.Errorf("%v has the yield %v", s, s.Yield)
			}
		}
	})
}

func TestAReloadThatCancelsAHandlerRepeatsTheState(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		spec, interrupted := l.spec("web", 7), false
		spec.Interrupted = func() bool { return interrupted }
		l.Declare([]Spec{spec})
		l.settle("web backup", "web master")
		l.Declare([]Spec{spec})
		l.settle()
		interrupted = true
		l.Declare([]Spec{spec})
		l.settle("web master")
	})
}

func TestStrictTrackTakesTheAddressesFromTheLastDirectorAndItsGroup(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		specs := []Spec{l.spec("inner", 1), l.spec("outer", 2)}
		specs[0].Group, specs[0].StrictTrack, specs[0].Notify = "nat", true, nil
		specs[1].Group, specs[1].Track = "nat", nil
		l.setTracked(Tracked{State: health.StateUp})
		l.Declare(specs)
		l.settle("outer backup", "outer master")
		l.setTracked(Tracked{State: health.StateDown})
		l.settle("outer unfit", "outer backup")
		if got := l.StatusOf("inner"); got.State != Backup || got.FitPriority != usualPriority {
			t.Errorf("got %s with priority %d", got.State, got.FitPriority)
		}
		l.setTracked(Tracked{State: health.StateUp})
		l.settle("outer fit", "outer master")
	})
}

func TestStrictTrackTakesNoAddressesBeforeTheFirstResult(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		specs := []Spec{l.spec("inner", 1), l.spec("outer", 2)}
		specs[0].Group, specs[0].StrictTrack, specs[0].Notify = "nat", true, nil
		specs[1].Group, specs[1].Track = "nat", nil
		unknown, up := Tracked{State: health.StateUnknown}, Tracked{State: health.StateUp}
		l.setTracked(unknown)
		l.Declare(specs)
		l.settle("outer backup")
		l.setTracked(up, Tracked{State: health.StateUnknown, Weight: 2}) // one with a weight cannot bar it
		l.settle("outer master")
		l.setTracked(up, unknown) // as after a reload that adds a check
		l.settle()
	})
}

func TestOnlyAnnouncedAddressesAreWithdrawnAtTheEnd(t *testing.T) {
	for withdraw, want := range map[bool][]string{false: nil, true: {"anycast backup"}} {
		withLoneDirector(t, func(l *lone) {
			l.WithdrawAtEnd = withdraw
			l.Declare([]Spec{l.spec("anycast", 0), l.spec("web", 7)})
			time.Sleep(time.Minute)
			l.forgetEvents()
			l.stop()
			l.settle(want...)
		})
	}
}

// A reload can race with the shutdown. Its declaration must start nothing, because nobody would stop it.
func TestASetThatHasStoppedIgnoresDeclarations(t *testing.T) {
	withLoneDirector(t, func(l *lone) {
		l.stop()
		l.settle()

		l.Declare([]Spec{l.spec("web", 7)})

		if got := l.Status(); len(got) != 0 {
			t.Errorf("got the instances %v, want none", got)
		}
	})
}
