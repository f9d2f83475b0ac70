package vrrp

import (
	"context"
	"io"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhatMakesADirectorIneligible(t *testing.T) {
	type fitFunction = func(context.Context) (bool, string, error)
	returning := func(fit bool, reason string, err error) fitFunction {
		return func(context.Context) (bool, string, error) { return fit, reason, err }
	}
	agrees := returning(true, "unused", nil)
	faultAt := func(vip string) Health {
		return Health{Fault: "no token", FaultAt: &[]netip.Addr{netip.MustParseAddr(vip)}}
	}
	for _, tt := range []struct {
		name      string
		id        uint8
		health    Health
		fit       fitFunction
		wantFit   bool
		wantUnfit string
	}{
		{"isolated", 1, Health{Isolated: true, Starting: true}, agrees, false, "no server responds"},
		{"rejected", 1, Health{AllRejected: true}, agrees, false, "the data plane has rejected its virtual servers"},
		{"a fault of the director", 1, Health{Fault: "no token"}, agrees, false, "no token"},
		{"the same for an announce", 0, Health{Fault: "no token"}, nil, false, "no token"},
		{"a fault at the announced address", 0, faultAt("10.0.0.1"), nil, false, "no token"},
		{"the same, but the policy agrees", 0, faultAt("10.0.0.1"), agrees, true, ""},
		{"a fault at another address", 0, faultAt("10.0.0.2"), nil, true, ""},
		{"the same for a vrrp", 1, faultAt("10.0.0.2"), agrees, false, "no token"},
		{"a rejected file", 1, Health{LacksPolicy: true}, nil, false, "a policy file or its data has not been loaded"},
		{"a rejected file, but the policy agrees", 1, Health{LacksPolicy: true}, agrees, true, ""},
		{"none is up", 1, Health{NoneUp: true}, nil, false, "no server is up"},
		{"none is up for an announce", 0, Health{NoneUp: true}, nil, true, ""},
		{"none is up, but the policy agrees", 1, Health{NoneUp: true}, agrees, true, ""},
		{"the policy has a reason", 1, Health{}, returning(false, "busy", nil), false, "busy"},
		{"the policy has none", 0, Health{}, returning(false, "", nil), false, "the fit function returned false"},
		{"the policy fails", 1, Health{}, returning(false, "busy", io.EOF), false, ""},
	} {
		withLoneDirector(t, func(t *testing.T, l *lone) {
			l.Health = func(context.Context, string) (Health, error) { return tt.health, nil }
			spec := l.spec("web", tt.id)
			spec.Addresses = []Address{{Prefix: netip.MustParsePrefix("10.0.0.1/24"), Interface: "eth0"}}
			spec.Fit = tt.fit
			spec.Track = nil

			l.Declare([]Spec{spec})
			pass(time.Second)

			expect(t, tt.name+": eligible", l.StatusOf("web").Fit, tt.wantFit)
			expect(t, tt.name+": reason", l.StatusOf("web").Unfit, tt.wantUnfit)
		})
	}
}

func TestAVIPThatTracksAnotherProgramNeedsNoFurtherPolicy(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		l.Health = func(context.Context, string) (Health, error) { return Health{LacksPolicy: true}, nil }

		l.Declare([]Spec{l.spec("web", 1)})
		pass(time.Second)

		expect(t, "eligible", l.StatusOf("web").Fit, true)
	})
}

func TestAnAnnounceWaitsAMinuteForFirstResults(t *testing.T) {
	withLoneDirector(t, func(t *testing.T, l *lone) {
		l.Health = func(context.Context, string) (Health, error) { return Health{Starting: true}, nil }
		l.Declare([]Spec{l.spec("anycast", 0)})

		pass(time.Minute - 1)
		expect(t, "state just before", l.StatusOf("anycast").State, Backup)

		pass(time.Nanosecond)
		expect(t, "state after a minute", l.StatusOf("anycast").State, Master)
	})
}

func TestWhenTheFitFunctionIsCalledAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		secondAgo := time.Now().Add(-time.Second)
		for _, tt := range []struct {
			name string
			last fitCall
			want bool
		}{
			{"within a second", fitCall{startedAt: secondAgo.Add(time.Nanosecond)}, false},
			{"after a second", fitCall{startedAt: secondAgo}, true},
			{"after a change", fitCall{startedAt: time.Now(), health: Health{Changes: 1}}, true},
			{"while it runs", fitCall{startedAt: secondAgo, isRunning: true}, false},
		} {
			expect(t, tt.name, tt.last.needsRepeat(Health{}), tt.want)
		}
	})
}

func TestALateResultOfTheFitFunctionDoesNotOverrideIsolation(t *testing.T) {
	release := make(chan struct{})
	d := &declared{}
	d.Spec.Fit = func(context.Context) (bool, string, error) {
		<-release
		return true, "", nil
	}
	s := &Set{declared: map[string]*declared{"web": d}}
	s.evaluate(t.Context(), "", Health{})

	s.evaluate(t.Context(), "", Health{Isolated: true})
	close(release)
	s.running.Wait()

	expect(t, "ineligibility", d.eligibility().Unfit, "no server responds")
}
