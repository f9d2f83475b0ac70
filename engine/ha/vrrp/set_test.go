package vrrp

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/history"
)

func TestAGroupYieldsTogether(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		inner, outer := l.spec("inner", 1), l.spec("outer", 3)
		inner.Group = "nat"
		outer.Group = "nat"
		l.Declare([]Spec{inner, l.spec("other", 2), outer})
		time.Sleep(time.Minute)
		yield := Yield{Since: time.Now()}

		must(t, l.Yield("outer", yield))

		for name, want := range map[string]Yield{"inner": yield, "other": {}, "outer": yield} {
			expect(t, "yield of "+name, l.StatusOf(name).Yield, want)
		}
	})
}

func TestAReloadThatCancelsAHandlerRepeatsTheState(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		interrupted := false
		spec := l.spec("web", 7)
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

// An undeclared master waits for a successor, and so ends after the new declaration has become master.
func TestAVRRPThatIsDeclaredAgainGetsNoEventOfItsPredecessor(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		spec := l.spec("web", 7)
		l.Declare([]Spec{spec})
		l.settle("web backup", "web master")
		l.Declare(nil)
		synctest.Wait()

		spec.Every = 100 * time.Millisecond
		l.Declare([]Spec{spec})

		l.settle("web backup", "web master")
	})
}

func TestOnlyAnnouncedAddressesAreWithdrawnAtTheEnd(t *testing.T) {
	for withdraw, want := range map[bool][]string{false: nil, true: {"anycast backup"}} {
		withLoneDirector(t, func(t *testing.T, l *lone) {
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
	withLoneDirector(t, func(t *testing.T, l *lone) {
		l.stop()
		l.settle()

		l.Declare([]Spec{l.spec("web", 7)})

		if got := l.Status(); len(got) != 0 {
			t.Errorf("got the instances %v, want none", got)
		}
	})
}

func TestYieldsAndPastMastershipsSurviveARestartUntilTheyEnd(t *testing.T) {
	options := Options{Saver: newDisk(), Claims: newDisk()}
	restart := func() *Set {
		s := NewSet(options)
		s.declared["10.0.0.1/32"] = &declared{Spec: Spec{Name: "10.0.0.1/32"}}
		return s
	}
	for _, step := range []struct {
		yield     Yield
		claimed   bool
		wantUnfit string
	}{
		{Yield{Since: time.Now(), By: "ann", Why: "upgrade"}, true, "yielded by ann: upgrade"},
		{Yield{}, false, ""},
	} {
		s := restart()
		must(t, s.Yield("10.0.0.1", step.yield))
		s.noteSnapshots([]snapshot{{Status: Status{Name: "10.0.0.1/32"}, Claimed: step.claimed}})

		s = restart()

		expect(t, "ineligibility", s.Status()[0].Unfit, step.wantUnfit)
		expect(t, "past mastership", s.instructions().All[0].Claimed, step.claimed)
	}
}

func TestAWatcherGetsChangesButNoProblemsUntilItStops(t *testing.T) {
	s := NewSet(Options{Log: slog.New(slog.DiscardHandler), History: &history.Log{}, Saver: forgetful{}})
	s.declared["web"] = &declared{Spec: Spec{Name: "web", ID: 1, Policy: "a.lua", Addresses: []Address{onEth0("10.0.0.1/24")}}}
	var got []Change
	stop := s.Watch(func(c Change) { got = append(got, c) })

	s.publish(event{Name: "web", Kind: history.Problem})
	s.publish(event{Name: "undeclared", Kind: history.Backup})
	s.publish(event{Name: "web", Kind: history.Fit})
	stop()
	s.publish(event{Name: "web", Kind: history.Master})

	want := Change{Of: "vrrp web", Policy: "a.lua", Kind: history.Fit, Reason: "it is eligible again", VIPs: "10.0.0.1"}
	expect(t, "changes", got, []Change{want})
}

func TestAWorkerThatCannotStartIsTriedEachSecondAndLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged strings.Builder
		attempts := 0
		s := startWithPeers(nil)
		s.Log = slog.New(slog.NewTextHandler(&logged, nil))
		s.Worker = func() *exec.Cmd {
			attempts++
			return &exec.Cmd{Err: errors.New("no program")}
		}
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()

		s.Run(ctx)

		expect(t, "attempts", attempts, 3)
		expect(t, "log lines", strings.Count(logged.String(), "no program"), 1)
		expect(t, "ineligibility", s.StatusOf("web").Unfit, "its process has ended: no program")
	})
}

func TestAYieldFollowsARenamedVRRP(t *testing.T) {
	for name, nameOfOther := range map[string]string{"new": "other", "other": "web"} {
		withLoneDirector(t, func(t *testing.T, l *lone) {
			saved := newDisk()
			l.Saver = saved
			l.Declare([]Spec{l.spec("web", 1), l.spec("other", 2)})
			yield := Yield{Since: time.Now()}
			must(t, l.Yield("web", yield))

			l.Declare([]Spec{l.spec(name, 1), l.spec(nameOfOther, 2)})

			expect(t, "yield of "+name, l.StatusOf(name).Yield, yield)
			expect(t, "yield of "+nameOfOther, l.StatusOf(nameOfOther).Yield, Yield{})
			expect(t, "saved yields", slices.Collect(maps.Keys(saved.records)), []string{name})
		})
	}
}
