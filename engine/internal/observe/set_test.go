package observe

import (
	"context"
	"log/slog"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
	"luavs/engine/monitor"
	"luavs/engine/schedule"
	"luavs/engine/server"
	"luavs/engine/status"
	"luavs/ipvs"
)

const patience = 200 * time.Millisecond

// A response is how a server answers a check.
type response struct {
	after  time.Duration
	result checks.Result
}

var (
	passes  = response{time.Millisecond, checks.Result{Outcome: checks.Pass}}
	refuses = response{time.Millisecond, checks.Result{Outcome: checks.Fail, Cause: checks.Refused, Reason: "refused"}}
	hangs   = response{time.Hour, checks.Result{}}
)

func passesAfter(d time.Duration) response { return response{d, passes.result} }

// An application is the check of one real server.
type application struct {
	response atomic.Pointer[response]
	runs     atomic.Int32
}

func (a *application) Check(ctx context.Context, _ checks.Target) checks.Result {
	a.runs.Add(1)
	r := a.response.Load()
	select {
	case <-time.After(r.after):
		return r.result
	case <-ctx.Done():
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: "timeout"}
	}
}

// A pool stands in for the loop, with one service whose servers are up. Scheduled checks never run.
type pool struct {
	*Set
	t        *testing.T
	service  model.Service
	monitors *monitor.Set
	servers  []*server.Server
	apps     []*application
	done     chan func()
	changes  int
}

// inPool runs a test in virtual time, with a server for each response. Change may be nil.
func inPool(t *testing.T, responses []response, change func(*model.Server), test func(*pool)) {
	synctest.Test(t, func(t *testing.T) {
		p := &pool{t: t, service: model.Service{Observe: &model.Observe{Patience: patience}}, done: make(chan func(), maxRunning)}
		p.Set = NewSet(Env{
			Queue:      &schedule.Queue{},
			Background: func(work func(context.Context) func()) { go func() { p.done <- work(t.Context()) }() },
			Rotation:   func(*server.Server) []*server.Server { return p.servers },
			Changed:    func(*server.Server) { p.changes++ },
		})
		p.monitors = monitor.New(owner{p}, monitor.Env{Log: slog.New(slog.DiscardHandler), Queue: &schedule.Queue{}, Counters: &status.Counters{}})
		p.monitors.Cancel(t.Context())
		done := p.monitors.BeginAssign(true)
		for _, r := range responses {
			p.add(r, change)
		}
		done()
		test(p)
	})
}

type owner struct{ *pool }

func (o owner) Checked(e monitor.Checked)              { o.Set.Checked(e.Server.(*server.Server), e.At) }
func (owner) IsolationChanged(monitor.IsolationChange) {}

func (p *pool) add(r response, change func(*model.Server)) {
	app := &application{}
	app.response.Store(&r)
	decl := &model.Server{Name: string(rune('a' + len(p.servers))), Checks: []model.Check{{
		ID: "app", Probe: app, OnDemand: true, Schedule: model.Every(5 * time.Second), Timeout: 2 * time.Second, Limits: health.Limits{Rise: 2, Fall: 3},
	}}}
	decl.Destination.Addr = netip.AddrPortFrom(netip.IPv6Loopback(), uint16(1+len(p.servers)))
	if change != nil {
		change(decl)
	}
	srv := server.New(&p.service, server.Declaration{Server: decl})
	srv.Assign(p.monitors, time.Now())
	srv.Assume(health.StateUp, "")
	srv.Update(model.Mark{}, time.Now())
	p.servers, p.apps = append(p.servers, srv), append(p.apps, app)
}

// run is the loop for a while.
func (p *pool) run(span time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); p.Queue.FireDue(time.Now()) {
		select {
		case done := <-p.done:
			done()
		case <-time.After(time.Until(schedule.Earliest(p.Queue.Next(), end))):
		}
	}
}

// signal casts suspicion on the first server, and waits.
func (p *pool) signal(sign Sign, span time.Duration) {
	p.Suspect(p.servers[0], sign, time.Now())
	p.run(span)
}

// expect compares the verdicts, which are written as in "a: reason; b: reason".
func (p *pool) expect(want string) {
	p.t.Helper()
	var got []string
	for _, srv := range p.servers {
		if reason := p.Verdict(srv).Reason; reason != "" {
			got = append(got, srv.Name()+": "+reason)
		}
	}
	if strings.Join(got, "; ") != want {
		p.t.Errorf("got verdicts %q, want %q", got, want)
	}
}

func (p *pool) expectRuns(want int32) {
	p.t.Helper()
	if got := p.apps[0].runs.Load(); got != want {
		p.t.Errorf("the check ran %d times, want %d", got, want)
	}
}

func withoutChecks(s *model.Server) { s.Checks[0].OnDemand = false }

const refusedByA = "a: the check failed: refused"

func TestAServerIsSuspectOnlyIfItFailsWhatAPeerPasses(t *testing.T) {
	type all = []response
	degraded := response{time.Millisecond, checks.Result{Outcome: checks.Degraded}}
	cannotRun := response{time.Millisecond, checks.Result{Outcome: checks.Unknown}}
	ignore := func(c checks.Cause) func(*model.Server) {
		return func(s *model.Server) { s.Checks[0].Limits.Causes = map[checks.Cause]int{c: 0} }
	}
	for name, c := range map[string]struct {
		responses all
		change    func(*model.Server)
		want      string
	}{
		"it passes":             {all{passes, passes}, nil, ""},
		"it is degraded":        {all{degraded, passes}, nil, ""},
		"its check cannot run":  {all{cannotRun, passes}, nil, ""},
		"it refuses":            {all{refuses, passes}, nil, refusedByA},
		"the peer is degraded":  {all{refuses, degraded}, nil, refusedByA},
		"it hangs":              {all{hangs, passes}, nil, "a: the check got no response within 200ms"},
		"it is just in time":    {all{passesAfter(patience - time.Millisecond), passes}, nil, ""},
		"a slow peer adds time": {all{hangs, passesAfter(100 * time.Millisecond)}, nil, "a: the check got no response within 400ms"},
		"it has no peer":        {all{refuses}, nil, ""},
		"all refuse":            {all{refuses, refuses, refuses}, nil, ""},
		"all hang":              {all{hangs, hangs}, nil, ""},
		"two hang":              {all{hangs, hangs, passes}, nil, ""},
		"two refuse":            {all{refuses, refuses, passes}, nil, refusedByA + "; b: the check failed: refused"},

		"refusals do not count":      {all{refuses, passes}, ignore(checks.Refused), ""},
		"timeouts do not count":      {all{hangs, passes}, ignore(checks.Timeout), ""},
		"the check has side effects": {all{refuses, passes}, withoutChecks, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, c.responses, c.change, func(p *pool) {
				p.signal(Doubt, time.Second)
				p.expect(c.want)
				if want := strings.Count(c.want, "the check"); p.changes != want {
					t.Errorf("%d changes were reported, want %d", p.changes, want)
				}
			})
		})
	}
}

func TestAServerWithStickyClientsIsNotSuspectForBeingSlow(t *testing.T) {
	for name, c := range map[string]struct {
		spec    ipvs.Service
		suspect bool
	}{
		"rr":                  {ipvs.Service{Scheduler: "rr"}, true},
		"lblc":                {ipvs.Service{Scheduler: "lblc"}, true},
		"mh with the port":    {ipvs.Service{Scheduler: "mh", SchedFlags: ipvs.SchedFlag1 | ipvs.SchedFlag2}, true},
		"persistence":         {ipvs.Service{Scheduler: "rr", Persistence: 600}, false},
		"a persistent fwmark": {ipvs.Service{ServiceKey: ipvs.ServiceKey{FWMark: 1}, Scheduler: "rr", Persistence: 600}, false},
		"fo":                  {ipvs.Service{Scheduler: "fo"}, false},
		"ovf":                 {ipvs.Service{Scheduler: "ovf"}, false},
		"sh":                  {ipvs.Service{Scheduler: "sh", SchedFlags: ipvs.SchedFlag1}, false},
		"mh":                  {ipvs.Service{Scheduler: "mh", SchedFlags: ipvs.SchedFlag1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{hangs, passes}, nil, func(p *pool) {
				p.service.Spec = c.spec
				p.signal(Pileup, 3*time.Second) // beyond the timeout of the check
				if got := p.changes > 0; got != c.suspect {
					t.Errorf("it has been suspect: %v, want %v", got, c.suspect)
				}
			})
		})
	}
}

func TestAServerWithStickyClientsIsSuspectIfItRefusesAfterAStall(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.service.Spec.Persistence = 600
		p.signal(Pileup, 3*time.Second)
		p.apps[0].response.Store(&refuses)
		p.signal(Refusal, 10*time.Millisecond)
		p.expect(refusedByA)
		p.apps[0].response.Store(&hangs) // only a pass clears it
		p.run(time.Minute)
		p.expect(refusedByA)
	})
}

func TestServersOutOfRotationAreNeitherSuspectsNorPeers(t *testing.T) {
	for drained := range 2 {
		inPool(t, []response{refuses, passes}, nil, func(p *pool) {
			p.servers[drained].Update(model.Mark{Kind: model.MarkDrain}, time.Now())
			p.signal(Refusal, time.Second)
			p.expect("")
		})
	}
}

func TestWhatEndsAVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		event func(*pool)
		want  string
	}{
		"time alone":         {func(p *pool) { p.run(time.Minute) }, refusedByA},
		"a reload":           {func(p *pool) { p.Reloaded(); p.run(time.Minute) }, refusedByA},
		"a retest passes":    {func(p *pool) { p.apps[0].response.Store(&passes); p.run(maxPause + passes.after) }, ""},
		"a scheduled pass":   {func(p *pool) { p.monitors.Report(p.servers[0].Checks()[0], passes.result, time.Now()) }, ""},
		"its last peer left": {func(p *pool) { p.servers = p.servers[:1]; p.run(maxPause) }, ""},
		"it is dismissed":    {func(p *pool) { p.Dismiss(p.servers[0]) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{refuses, passes}, nil, func(p *pool) {
				p.signal(Doubt, time.Minute)
				c.event(p)
				p.expect(c.want)
				if ended := c.want == ""; ended != (p.changes == 2) || ended != (p.Queue.Len() == 0) {
					t.Errorf("%d changes were reported, and %d timers are left", p.changes, p.Queue.Len())
				}
			})
		})
	}
}

func TestRetestsSlowDown(t *testing.T) {
	inPool(t, []response{refuses, passes}, nil, func(p *pool) {
		p.signal(Doubt, 6*time.Second)
		p.expectRuns(6) // after 0, 0.25, 0.75, 1.75, 3.75 and 5.75 seconds
	})
}

func TestAFailedScheduledCheckRaisesSuspicion(t *testing.T) {
	inPool(t, []response{refuses, passes}, nil, func(p *pool) {
		p.monitors.Report(p.servers[0].Checks()[0], refuses.result, time.Now())
		p.run(time.Second)
		p.expect(refusedByA)
	})
}

func TestAServerThatIsUsuallySlowGetsMoreTime(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.monitors.Report(p.servers[0].Checks()[0], checks.Result{Outcome: checks.Pass, Took: 150 * time.Millisecond}, time.Now())
		p.signal(Doubt, time.Second)
		p.expect("a: the check got no response within 600ms")
	})
}

// A check is slow now and then because the director is busy, as when it rereads a large table. The check of a frozen
// server is the only probe that can convict it, so such a pass must not multiply the time that the check is given.
func TestOneSlowPassDoesNotMultiplyTheWaitForAFrozenServer(t *testing.T) {
	const quick, slow = time.Millisecond, 150 * time.Millisecond
	for name, c := range map[string]struct {
		passes   []time.Duration
		services int // that share the check, and so hear of each result
		want     string
	}{
		"the first was slow":          {[]time.Duration{slow, quick, quick}, 1, "200ms"},
		"the last was slow":           {[]time.Duration{quick, quick, slow}, 1, "200ms"},
		"services share the check":    {[]time.Duration{quick, quick, slow}, 3, "200ms"},
		"two were slow":               {[]time.Duration{quick, quick, slow, slow}, 1, "600ms"},
		"slow ones were too long ago": {[]time.Duration{slow, slow, quick, quick, quick}, 1, "200ms"},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{hangs, passes}, nil, func(p *pool) {
				for _, took := range c.passes {
					p.run(time.Second)
					p.monitors.Report(p.servers[0].Checks()[0], checks.Result{Outcome: checks.Pass, Took: took}, time.Now())
					for range c.services - 1 {
						p.Checked(p.servers[0], time.Now())
					}
				}
				p.signal(Doubt, time.Second)
				p.expect("a: the check got no response within " + c.want)
			})
		})
	}
}

func TestSignalsHaveABudget(t *testing.T) {
	for name, c := range map[string]struct {
		sign    Sign
		signals int
		pause   time.Duration
		want    int32
	}{
		"a fresh run is reused":     {Doubt, 5, 10 * time.Millisecond, 1},
		"doubts":                    {Doubt, 10, time.Second, 3},
		"one more in two intervals": {Doubt, 11, time.Second, 4},
		"pileups":                   {Pileup, 10, time.Second, 5},
		"failed checks":             {FailedCheck, 10, time.Second, 5},
		"refusals":                  {Refusal, 10, time.Second, 5},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{passes, passes}, nil, func(p *pool) {
				for range c.signals {
					p.signal(c.sign, c.pause)
				}
				p.expectRuns(c.want)
			})
		})
	}
}

func TestAfterOverloadOnlyRefusalsCount(t *testing.T) {
	for name, c := range map[string]struct {
		after time.Duration
		sign  Sign
		want  string
	}{
		"a doubt":                {21 * time.Second, Doubt, ""},
		"a pileup":               {21 * time.Second, Pileup, ""},
		"a refusal":              {21 * time.Second, Refusal, refusedByA},
		"a doubt, a while later": {23 * time.Second, Doubt, refusedByA},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
				p.signal(Doubt, c.after)
				p.Sweep(time.Now())
				p.apps[0].response.Store(&refuses)
				p.apps[1].response.Store(&passes)
				p.signal(c.sign, time.Second)
				p.expect(c.want)
			})
		})
	}
}

func TestOverloadIsHintedAt(t *testing.T) {
	inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
		p.signal(Doubt, 3*time.Second)
		if hint := p.Hint(p.servers, time.Now()); !strings.Contains(hint, "only refused connections") {
			t.Errorf("the hint is %q", hint)
		}
		p.run(strainTime)
		if hint := p.Hint(p.servers, time.Now()); hint != "" {
			t.Errorf("afterwards, the hint is %q", hint)
		}
	})
}

// On a busy director, all runs are late now and then.
func TestAMomentInWhichAllRunsAreLateHidesNoFrozenServer(t *testing.T) {
	late := passesAfter(patience + 50*time.Millisecond)
	t.Run("before the fault", func(t *testing.T) {
		inPool(t, []response{passesAfter(3 * patience), late}, nil, func(p *pool) {
			p.signal(Doubt, time.Second)
			if p.changes > 0 {
				t.Error("a healthy server was suspect")
			}
			p.apps[0].response.Store(&hangs)
			p.apps[1].response.Store(&passes)
			p.signal(Doubt, 3*time.Second)
			p.expect("a: the check failed: timeout")
		})
	})
	t.Run("during the case", func(t *testing.T) {
		inPool(t, []response{hangs, late}, nil, func(p *pool) {
			p.signal(Doubt, 1300*time.Millisecond)
			p.expect("a: the check got no response within 1s")
		})
	})
}

func TestAPassJustAfterThatOfThePeerComesInTime(t *testing.T) {
	const stall = 3 * patience / 4 // which a check of the peer has just suffered
	inPool(t, []response{passesAfter(patience + stall/2), passes}, nil, func(p *pool) {
		p.monitors.Report(p.servers[1].Checks()[0], checks.Result{Outcome: checks.Pass, Took: stall}, time.Now())
		p.signal(Doubt, time.Second)
		if p.changes > 0 {
			t.Error("a healthy server was suspect")
		}
	})
}

func TestAFailedScheduledCheckCountsAfterChanceHasUsedUpTheBurst(t *testing.T) {
	inPool(t, []response{passes, passes}, nil, func(p *pool) {
		for range burst {
			p.signal(Doubt, time.Second)
		}
		p.apps[0].response.Store(&refuses)
		p.monitors.Report(p.servers[0].Checks()[0], refuses.result, time.Now())
		p.run(time.Second)
		p.expect(refusedByA)
	})
}

func TestAReloadDropsOpenCases(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.signal(Doubt, patience/2)
		p.Reloaded()
		p.run(time.Second)
		p.expect("")
	})
}

// ports tests each server of a pool with its application.
type ports struct{ *pool }

func (p ports) Check(ctx context.Context, t checks.Target) checks.Result {
	return p.apps[t.Addr.Port()-1].Check(ctx, t)
}

func TestAPortCountsOnlyOnceItHasPassed(t *testing.T) {
	for name, c := range map[string]struct {
		atFirst    response
		sign       Sign
		hint, want string
	}{
		"it has passed":          {passes, Doubt, "", "a: a connection to port 1 failed: refused"},
		"it has never passed":    {refuses, Doubt, "cannot test the port of a (refused)", ""},
		"but it refuses clients": {refuses, Refusal, "cannot test the port of a (refused)", "a: a connection to port 1 failed: refused"},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{c.atFirst, passes}, withoutChecks, func(p *pool) {
				if hint := p.Hint(p.servers, time.Now()); !strings.Contains(hint, "no check that it can run for a") {
					t.Errorf("without a probe, the hint is %q", hint)
				}
				p.service.Observe.Port = &model.Check{Probe: ports{p}, Timeout: time.Second}
				for range 2 {
					p.Prepare(p.servers, time.Now())
					p.Sweep(time.Now())
					p.run(time.Second)
				}
				p.expectRuns(1)
				if hint := p.Hint(p.servers, time.Now()); !strings.Contains(hint, c.hint) || c.hint == "" && hint != "" {
					t.Errorf("the hint is %q, want %q", hint, c.hint)
				}
				p.apps[0].response.Store(&refuses)
				p.signal(c.sign, time.Second)
				p.expect(c.want)
			})
		})
	}
}

func TestOurOwnProbeIsNoRefusedClient(t *testing.T) {
	inPool(t, []response{refuses, passes}, withoutChecks, func(p *pool) {
		p.service.Observe.Port = &model.Check{Probe: ports{p}, Timeout: time.Second}
		p.Prepare(p.servers, time.Now())
		p.run(10 * time.Millisecond)
		p.signal(Refusal, 10*time.Millisecond)
		p.expect("")
		p.signal(Refusal, 10*time.Millisecond)
		p.expect("a: a connection to port 1 failed: refused")
	})
}

func TestTimeoutsOfScheduledChecksProlongOverload(t *testing.T) {
	inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
		p.signal(Doubt, strainTime/2)
		p.monitors.Report(p.servers[0].Checks()[0], checks.Result{Outcome: checks.Fail, Cause: checks.Timeout}, time.Now())
		p.run(strainTime - time.Second)
		p.signal(Doubt, time.Second)
		p.expectRuns(1)
	})
}

func TestWhichProbesAServerHas(t *testing.T) {
	ofOtherPort := func(s *model.Server) { s.Checks[0].Probe = checks.TCP{Route: checks.Route{Port: 8080}} }
	for name, c := range map[string]struct {
		change func(*model.Server)
		want   string
	}{
		"a check of its port":     {func(*model.Server) {}, "check"},
		"a check of another port": {ofOtherPort, "check port"},
		"through the service":     {func(s *model.Server) { ofOtherPort(s); s.Checks[0].ViaService = true }, "check"},
		"no check on demand":      {withoutChecks, "port"},
		"a server without a port": {func(s *model.Server) { withoutChecks(s); s.Destination.Addr = netip.MustParseAddrPort("[::1]:0") }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{passes}, nil, func(p *pool) {
				c.change(p.servers[0].Declared())
				p.service.Observe.Port = &model.Check{}
				var got []string
				for _, probe := range p.probesOf(p.servers[0], time.Now()) {
					got = append(got, map[bool]string{true: "port", false: "check"}[probe.monitor == nil])
				}
				if strings.Join(got, " ") != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}
