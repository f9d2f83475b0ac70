package passive

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/model"
)

// withHandshakes gives a pool a handshake probe. It returns what answers that probe in place of the servers' kernels.
func (p *pool) withHandshakes(r response) *application {
	kernel := &application{}
	kernel.response.Store(&r)
	p.service.Observe.Handshake = &model.Check{Probe: kernel, Timeout: time.Second}
	return kernel
}

// handshakeFirst makes the first server due for handshake probes as often as possible for a while.
func (p *pool) handshakeFirst(span time.Duration) {
	for range span / minHandshakeInterval {
		p.Handshake(p.servers[0], time.Now())
		p.run(minHandshakeInterval)
	}
	p.Sweep(time.Now())
}

func TestOnlyAServerThatStopsAnsweringHandshakesIsChecked(t *testing.T) {
	distant := passesAfter(2 * patience)
	cannotRun := response{time.Millisecond, check.Result{Outcome: check.Unknown}}
	for name, c := range map[string]struct {
		before, after response
		checks        int32
	}{
		"it goes silent":        {passes, hangs, 1},
		"it begins to refuse":   {passes, refuses, 1},
		"its route gets longer": {passes, distant, 1},
		"it answers":            {passes, passes, 0},
		"it is far away":        {distant, distant, 0},
		"it has never answered": {hangs, hangs, 0},
		"the probe cannot run":  {passes, cannotRun, 0},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{passes, passes}, nil, func(p *pool) {
				kernel := p.withHandshakes(c.before)
				p.handshakeFirst(5 * time.Second)
				kernel.response.Store(&c.after)
				p.handshakeFirst(time.Minute)
				p.expectRuns(c.checks)
				p.expectChanges(0)
			})
		})
	}
}

func TestAfterALostHandshakeFailuresDoNotCountForAWhile(t *testing.T) {
	for after, want := range map[time.Duration]string{overloadTime / 2: "", overloadTime: lateA + "200ms"} {
		inPool(t, []response{hangs, passes}, nil, func(p *pool) {
			kernel := p.withHandshakes(passes)
			p.handshakeFirst(time.Second)

			// Only the first try of this probe is lost.
			kernel.response.Store(&hangs)
			p.Handshake(p.servers[0], time.Now())
			p.run(time.Millisecond)
			kernel.response.Store(&passes)
			p.handshakeFirst(after)
			p.expectRuns(0)

			kernel.response.Store(&hangs)
			p.handshakeFirst(time.Second)
			p.expectVerdicts(want)
		})
	}
}

func TestAClosedPortGetsOneHandshakeProbeAMinute(t *testing.T) {
	inPool(t, []response{passes, passes}, nil, func(p *pool) {
		kernel := p.withHandshakes(refuses)
		p.handshakeFirst(2 * time.Minute)
		kernel.runs.Store(0)
		p.handshakeFirst(5 * time.Minute)
		if got := kernel.runs.Load() / handshakeTries; got != 5 {
			t.Errorf("got %d probes in five minutes, want 5", got)
		}

		p.Sweep(time.Now().Add(time.Hour))
		if len(p.handshakes) > 0 {
			t.Error("got a history an hour after the last probe, want none")
		}
	})
}

// A portRecorder is a handshake probe that passes, and notes its port.
type portRecorder struct{ port uint16 }

func (r *portRecorder) Check(_ context.Context, t check.Target) check.Result {
	r.port = t.Addr.Port()
	return passes.result
}

func TestWhichPortGetsTheHandshakes(t *testing.T) {
	const none, ownPort, healthPort = 0, 1, 8080
	checking := func(route connect.Route) func(*model.Server) {
		return func(s *model.Server) { s.Checks[0].Probe = checks.TCP{Route: route} }
	}
	otherHost := connect.Route{Addr: netip.MustParseAddr("2001:db8::1"), Port: healthPort}
	for name, c := range map[string]struct {
		change       func(*model.Server)
		isPortProven bool
		want         uint16
	}{
		"a check of its port":       {checking(connect.Route{}), false, ownPort},
		"a check of another port":   {checking(connect.Route{Port: healthPort}), true, healthPort},
		"a check of another host":   {checking(otherHost), true, ownPort},
		"no check on demand":        {withoutOnDemandChecks, true, ownPort},
		"its port has never passed": {withoutOnDemandChecks, false, none},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{passes, passes}, nil, func(p *pool) {
				c.change(p.servers[0].Declared())
				p.service.Observe.Port = &model.Check{Probe: ports{p}, Timeout: time.Second}
				if c.isPortProven {
					p.Prepare(p.servers, time.Now())
					p.run(time.Second)
				}
				var got portRecorder
				p.service.Observe.Handshake = &model.Check{Probe: &got, Timeout: time.Second}
				p.handshakeFirst(time.Second)
				if got.port != c.want {
					t.Errorf("got port %d, want %d", got.port, c.want)
				}
			})
		})
	}
}

func TestHandshakesFollowTheOpenConnectionsWithinLimits(t *testing.T) {
	const span = 20 * time.Second
	for name, c := range map[string]struct {
		services, withHandshakes int
		active                   uint32
		wantEach                 int
	}{
		"few connections":      {1, 1, 24, 0},
		"a hundred":            {1, 1, 100, 20},
		"very many":            {1, 1, 100_000, 100},
		"very many everywhere": {200, 200, 100_000, 10},
		"the others want none": {200, 1, 100_000, 100},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				kernel := newCostlyKernel(t, c.services, 0)
				for _, key := range kernel.keys {
					if err := kernel.SetConnections(key, serverAt(0), c.active, 0); err != nil {
						t.Fatal(err)
					}
				}
				s := &sampler{kernel: kernel}
				s.setServices(slices.Values(kernel.keys))
				probed := kernel.keys[:c.withHandshakes]
				for _, key := range probed {
					s.services[key].wantsHandshakes = true
				}

				signals, _ := sampleFor(t, s, span)

				counts := map[Signal]int{}
				for _, signal := range signals {
					counts[signal]++
				}
				for _, key := range probed {
					got := counts[Signal{Service: key, Server: serverAt(0), Sign: HandshakeDue}]
					if got < c.wantEach-1 || got > c.wantEach {
						t.Fatalf("%v: got %d probes, want %d or one less", key, got, c.wantEach)
					}
				}
			})
		})
	}
}
