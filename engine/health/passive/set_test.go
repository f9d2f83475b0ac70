package passive

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/model"
	"luavs/ipvs"
)

// These are verdicts against the first server. The one for a late check continues with a duration.
const (
	refusedByA     = "a: the check failed: refused"
	portRefusedByA = "a: a connection to port 1 failed: refused"
	lateA          = "a: the check got no response within "
)

func TestAServerIsSuspectOnlyIfItFailsWhatAPeerPasses(t *testing.T) {
	type all = []response
	degraded := response{time.Millisecond, check.Result{Outcome: check.Degraded}}
	cannotRun := response{time.Millisecond, check.Result{Outcome: check.Unknown}}
	ignore := func(c check.Cause) func(*model.Server) {
		return func(s *model.Server) { s.Checks[0].Limits.Causes = map[check.Cause]int{c: 0} }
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
		"it hangs":              {all{hangs, passes}, nil, lateA + "200ms"},
		"it is just in time":    {all{passesAfter(patience - time.Millisecond), passes}, nil, ""},
		"a slow peer adds time": {all{hangs, passesAfter(patience / 2)}, nil, lateA + "400ms"},
		"it has no peer":        {all{refuses}, nil, ""},
		"all refuse":            {all{refuses, refuses, refuses}, nil, ""},
		"all hang":              {all{hangs, hangs}, nil, ""},
		"two hang":              {all{hangs, hangs, passes}, nil, ""},
		"two refuse":            {all{refuses, refuses, passes}, nil, refusedByA + "; b: the check failed: refused"},

		"refusals do not count":      {all{refuses, passes}, ignore(check.Refused), ""},
		"timeouts do not count":      {all{hangs, passes}, ignore(check.Timeout), ""},
		"the check has side effects": {all{refuses, passes}, withoutOnDemandChecks, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, c.responses, c.change, func(p *pool) {
				p.signalFirst(Doubt, time.Second)
				p.expectVerdicts(c.want)
				p.expectChanges(strings.Count(c.want, "the check"))
			})
		})
	}
}

func TestByDefaultOnlyAPromptCheckThatShowsNoServiceMakesASuspect(t *testing.T) {
	fails := func(cause check.Cause, isBroken bool) response {
		return response{time.Millisecond, check.Result{Outcome: check.Fail, Cause: cause, Broken: isBroken}}
	}
	for name, c := range map[string]struct {
		response  response
		change    func(*model.Server)
		byDefault bool
	}{
		"it refuses":          {refuses, nil, true},
		"it hangs":            {hangs, nil, true},
		"it is unreachable":   {fails(check.Unreachable, false), nil, true},
		"it returns 502":      {fails(check.Status, true), nil, true},
		"it returns 503":      {fails(check.Status, false), nil, false},
		"its page is wrong":   {fails(check.Body, false), nil, false},
		"its check is slow":   {refuses, func(s *model.Server) { s.Checks[0].Limits.Fall = 4 }, false},
		"its check has rules": {refuses, func(s *model.Server) { s.Checks[0].Rules = "haproxy" }, false},
	} {
		for isImplied, want := range map[bool]bool{true: c.byDefault, false: true} {
			t.Run(fmt.Sprint(name, ", implied ", isImplied), func(t *testing.T) {
				inPool(t, []response{c.response, passes}, c.change, func(p *pool) {
					p.service.Observe.IsImplied = isImplied
					p.signalFirst(Refusal, time.Second)
					if got := p.HasVerdict(p.servers[0]); got != want {
						p.t.Errorf("got suspect %v, want %v", got, want)
					}
					if isImplied && c.change != nil {
						p.expectRuns(0)
					}
				})
			})
		}
	}
}

func TestAServerWithStickyClientsIsNotSuspectForBeingSlow(t *testing.T) {
	fwmark := ipvs.ServiceKey{FWMark: 1}
	for name, c := range map[string]struct {
		spec    ipvs.Service
		suspect bool
	}{
		"rr":                  {ipvs.Service{Scheduler: "rr"}, true},
		"lblc":                {ipvs.Service{Scheduler: "lblc"}, true},
		"mh with the port":    {ipvs.Service{Scheduler: "mh", SchedFlags: ipvs.SchedFlag1 | ipvs.SchedFlag2}, true},
		"persistence":         {ipvs.Service{Scheduler: "rr", Persistence: time.Minute}, false},
		"a persistent fwmark": {ipvs.Service{ServiceKey: fwmark, Scheduler: "rr", Persistence: time.Minute}, false},
		"fo":                  {ipvs.Service{Scheduler: "fo"}, false},
		"ovf":                 {ipvs.Service{Scheduler: "ovf"}, false},
		"sh":                  {ipvs.Service{Scheduler: "sh", SchedFlags: ipvs.SchedFlag1}, false},
		"mh":                  {ipvs.Service{Scheduler: "mh", SchedFlags: ipvs.SchedFlag1}, false},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{hangs, passes}, nil, func(p *pool) {
				p.service.Spec = c.spec
				p.signalFirst(Pileup, 3*time.Second) // The check times out within this time.
				if got := p.changes > 0; got != c.suspect {
					t.Errorf("it has been suspect: got %v, want %v", got, c.suspect)
				}
			})
		})
	}
}

func TestAServerWithStickyClientsIsSuspectIfItRefusesAfterAStall(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.service.Spec.Persistence = time.Minute
		p.signalFirst(Pileup, 3*time.Second)
		p.respond(0, refuses)
		p.signalFirst(Refusal, 10*time.Millisecond)
		p.expectVerdicts(refusedByA)
		p.respond(0, hangs) // Only a pass ends the verdict.
		p.run(time.Minute)
		p.expectVerdicts(refusedByA)
	})
}

func TestServersOutOfRotationAreNeitherSuspectsNorPeers(t *testing.T) {
	for drained := range 2 {
		inPool(t, []response{refuses, passes}, nil, func(p *pool) {
			p.servers[drained].Update(model.AdminState{Kind: model.AdminDrain}, time.Now())
			p.signalFirst(Refusal, time.Second)
			p.expectVerdicts("")
		})
	}
}

func TestAVerdictSurvivesTimeAndAReload(t *testing.T) {
	inPool(t, []response{refuses, passes}, nil, func(p *pool) {
		p.signalFirst(Doubt, time.Minute)

		p.Reloaded()
		p.run(time.Minute)

		p.expectVerdicts(refusedByA)
		p.expectChanges(1)
		if p.Queue.Len() == 0 {
			t.Error("got no timer, want one for the next retest")
		}
	})
}

func TestWhatEndsAVerdict(t *testing.T) {
	for name, event := range map[string]func(*pool){
		"a retest passes": func(p *pool) {
			p.respond(0, passes)
			p.run(maxStepInterval + passes.after)
		},
		"its last peer leaves": func(p *pool) {
			p.servers = p.servers[:1]
			p.run(maxStepInterval)
		},
		"a scheduled check passes": func(p *pool) { p.reportScheduled(0, passes.result) },
		"it is dismissed":          func(p *pool) { p.Dismiss(p.servers[0]) },
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{refuses, passes}, nil, func(p *pool) {
				p.signalFirst(Doubt, time.Minute)

				event(p)

				p.expectVerdicts("")
				p.expectChanges(2)
				if got := p.Queue.Len(); got != 0 {
					t.Errorf("got %d timers, want none", got)
				}
			})
		})
	}
}

func TestRetestsSlowDown(t *testing.T) {
	inPool(t, []response{refuses, passes}, nil, func(p *pool) {
		p.signalFirst(Doubt, 6*time.Second)
		p.expectRuns(6) // They begin after 0, 0.25, 0.75, 1.75, 3.75 and 5.75 seconds.
	})
}

func TestAFailedScheduledCheckRaisesSuspicion(t *testing.T) {
	inPool(t, []response{refuses, passes}, nil, func(p *pool) {
		p.reportScheduled(0, refuses.result)
		p.run(time.Second)
		p.expectVerdicts(refusedByA)
	})
}

func TestAServerThatIsUsuallySlowGetsMoreTime(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.reportScheduled(0, check.Result{Outcome: check.Pass, Took: 150 * time.Millisecond})
		p.signalFirst(Doubt, time.Second)
		p.expectVerdicts(lateA + "600ms")
	})
}

// A check is slow now and then because the director is busy, as when it rereads a large table. The check of a frozen
// server is the only probe that can convict it, so such a pass must not multiply the time that the check is given.
func TestOneSlowPassDoesNotMultiplyTheWaitForAFrozenServer(t *testing.T) {
	const quick, slow = time.Millisecond, 150 * time.Millisecond
	for name, c := range map[string]struct {
		passes   []time.Duration
		services int // Each service that shares the check reports each pass.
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
					p.reportScheduled(0, check.Result{Outcome: check.Pass, Took: took})
					for range c.services - 1 {
						p.Checked(p.servers[0], time.Now())
					}
				}
				p.signalFirst(Doubt, time.Second)
				p.expectVerdicts(lateA + c.want)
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
					p.signalFirst(c.sign, c.pause)
				}
				p.expectRuns(c.want)
			})
		})
	}
}

func TestAfterOverloadOnlyRefusalsCount(t *testing.T) {
	// The overload is detected when the checks of both servers time out, two seconds after the first signal.
	const (
		overloadEnds = 2*time.Second + overloadTime
		during       = overloadEnds - time.Second
		afterwards   = overloadEnds + time.Second
	)
	for name, c := range map[string]struct {
		after time.Duration
		sign  Sign
		want  string
	}{
		"a doubt":                {during, Doubt, ""},
		"a pileup":               {during, Pileup, ""},
		"a refusal":              {during, Refusal, refusedByA},
		"a doubt, a while later": {afterwards, Doubt, refusedByA},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
				p.signalFirst(Doubt, c.after)
				p.Sweep(time.Now())
				p.respond(0, refuses)
				p.respond(1, passes)
				p.signalFirst(c.sign, time.Second)
				p.expectVerdicts(c.want)
			})
		})
	}
}

func TestOverloadIsHintedAt(t *testing.T) {
	inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
		p.signalFirst(Doubt, 3*time.Second)
		p.expectHint("only refused connections")
		p.run(overloadTime)
		p.expectHint("")
	})
}

// On a busy director, all runs are late now and then.
func TestAMomentInWhichAllRunsAreLateHidesNoFrozenServer(t *testing.T) {
	late := passesAfter(patience + 50*time.Millisecond)
	t.Run("before the fault", func(t *testing.T) {
		inPool(t, []response{passesAfter(3 * patience), late}, nil, func(p *pool) {
			p.signalFirst(Doubt, time.Second)
			p.expectChanges(0)
			p.respond(0, hangs)
			p.respond(1, passes)
			p.signalFirst(Doubt, 3*time.Second)
			p.expectVerdicts("a: the check failed: timeout")
		})
	})
	t.Run("during the inquiry", func(t *testing.T) {
		inPool(t, []response{hangs, late}, nil, func(p *pool) {
			p.signalFirst(Doubt, 1300*time.Millisecond)
			p.expectVerdicts(lateA + "1s")
		})
	})
}

func TestAPassJustAfterThatOfThePeerComesInTime(t *testing.T) {
	// A scheduled check of the peer has just been delayed by a stall of the director.
	const stall = 3 * patience / 4
	inPool(t, []response{passesAfter(patience + stall/2), passes}, nil, func(p *pool) {
		p.reportScheduled(1, check.Result{Outcome: check.Pass, Took: stall})
		p.signalFirst(Doubt, time.Second)
		p.expectChanges(0)
	})
}

func TestAFailedScheduledCheckCountsAfterChanceHasUsedUpTheBurst(t *testing.T) {
	inPool(t, []response{passes, passes}, nil, func(p *pool) {
		for range burst {
			p.signalFirst(Doubt, time.Second)
		}
		p.respond(0, refuses)
		p.reportScheduled(0, refuses.result)
		p.run(time.Second)
		p.expectVerdicts(refusedByA)
	})
}

func TestAReloadDropsInquiriesWithoutAVerdict(t *testing.T) {
	inPool(t, []response{hangs, passes}, nil, func(p *pool) {
		p.signalFirst(Doubt, patience/2)
		p.Reloaded()
		p.run(time.Second)
		p.expectVerdicts("")
	})
}

// ports is a port probe, to which each server of a pool responds as its application does.
type ports struct{ *pool }

func (p ports) Check(ctx context.Context, t check.Target) check.Result {
	return p.apps[t.Addr.Port()-1].Check(ctx, t)
}

func TestAPortCountsOnlyOnceItHasPassed(t *testing.T) {
	for name, c := range map[string]struct {
		atFirst    response
		sign       Sign
		hint, want string
	}{
		"it has passed":          {passes, Doubt, "", portRefusedByA},
		"it has never passed":    {refuses, Doubt, "cannot test the port of a (refused)", ""},
		"but it refuses clients": {refuses, Refusal, "cannot test the port of a (refused)", portRefusedByA},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{c.atFirst, passes}, withoutOnDemandChecks, func(p *pool) {
				p.expectHint("no check that it can run for a")
				p.service.Observe.Port = &model.Check{Probe: ports{p}, Timeout: time.Second}
				for range 2 {
					p.Prepare(p.servers, time.Now())
					p.Sweep(time.Now())
					p.run(time.Second)
				}
				p.expectRuns(1)
				p.expectHint(c.hint)
				p.respond(0, refuses)
				p.signalFirst(c.sign, time.Second)
				p.expectVerdicts(c.want)
			})
		})
	}
}

func TestOurOwnProbeIsNoRefusedClient(t *testing.T) {
	inPool(t, []response{refuses, passes}, withoutOnDemandChecks, func(p *pool) {
		p.service.Observe.Port = &model.Check{Probe: ports{p}, Timeout: time.Second}
		p.Prepare(p.servers, time.Now())
		p.run(10 * time.Millisecond)
		p.signalFirst(Refusal, 10*time.Millisecond)
		p.expectVerdicts("")
		p.signalFirst(Refusal, 10*time.Millisecond)
		p.expectVerdicts(portRefusedByA)
	})
}

func TestTimeoutsOfScheduledChecksProlongOverload(t *testing.T) {
	inPool(t, []response{hangs, hangs}, nil, func(p *pool) {
		p.signalFirst(Doubt, overloadTime/2)
		p.reportScheduled(0, check.Result{Outcome: check.Fail, Cause: check.Timeout})
		p.run(overloadTime - time.Second)
		p.signalFirst(Doubt, time.Second)
		p.expectRuns(1)
	})
}

func TestWhichProbesAServerHas(t *testing.T) {
	ofOtherPort := func(s *model.Server) { s.Checks[0].Probe = checks.TCP{Route: connect.Route{Port: 8080}} }
	viaService := func(s *model.Server) {
		ofOtherPort(s)
		s.Checks[0].ViaService = true
	}
	withoutPort := func(s *model.Server) {
		withoutOnDemandChecks(s)
		s.Destination.Addr = netip.MustParseAddrPort("[::1]:0")
	}
	for name, c := range map[string]struct {
		change func(*model.Server)
		want   string
	}{
		"a check of its port":     {func(*model.Server) {}, "check"},
		"a check of another port": {ofOtherPort, "check port"},
		"through the service":     {viaService, "check"},
		"no check on demand":      {withoutOnDemandChecks, "port"},
		"a server without a port": {withoutPort, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inPool(t, []response{passes}, nil, func(p *pool) {
				c.change(p.servers[0].Declared())
				p.service.Observe.Port = &model.Check{}
				var got []string
				for _, probe := range p.probesOf(p.servers[0], time.Now()) {
					kind := "check"
					if probe.isPortProbe() {
						kind = "port"
					}
					got = append(got, kind)
				}
				if strings.Join(got, " ") != c.want {
					t.Errorf("got %q, want %q", got, c.want)
				}
			})
		})
	}
}
