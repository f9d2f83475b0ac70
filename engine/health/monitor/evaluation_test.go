package monitor

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

// evaluatorFunc is a function used as a [model.Evaluator].
type evaluatorFunc func(ctx context.Context) check.Result

func (f evaluatorFunc) Evaluate(ctx context.Context, _ check.Target, _ check.Result) check.Result {
	return f(ctx)
}

var rejected = check.Result{Outcome: check.Fail, Cause: check.Verdict, Reason: "rejected"}

func returning(result check.Result) evaluatorFunc {
	return func(context.Context) check.Result { return result }
}

// evaluatedCheck returns a check whose probe gets a body after a delay.
func evaluatedCheck(body string, delay time.Duration, evaluate evaluatorFunc) model.Check {
	c := sharedCheck(check.Func(func(context.Context, check.Target) check.Result {
		time.Sleep(delay)
		return check.Result{Outcome: check.Pass, Response: &check.Response{Body: body}}
	}))
	c.Shared = false
	c.BuiltIn = true
	c.Evaluator = evaluate
	return c
}

// deliver hands the set the results of the stages that have run so far, but not of those that this starts.
func (l *fakeLoop) deliver() {
	finished := l.finishedRuns
	l.finishedRuns = nil
	for _, done := range finished {
		done()
	}
}

// startRun starts a run of a monitor as the queue does.
func (l *fakeLoop) startRun(m *Monitor) {
	l.queue.Remove(m)
	m.Fire(time.Now(), time.Now())
}

// reload is [fakeLoop.load] for a reload, which keeps the runs of built-in checks.
func (l *fakeLoop) reload(server *fakeServer, declared ...model.Check) {
	server.declared = newServer(server.declared.Destination.Addr.Addr().String(), declared...).declared
	l.set.Reload()
	l.set.Configure(config.Config{})
	done := l.set.BeginAssign(true)
	server.monitors = l.set.Assign(server, server.monitors, model.StateUnknown, time.Now())
	done()
}

func TestTheTimeoutCoversTheProbeAndTheEvaluator(t *testing.T) {
	tests := map[string]struct{ probeTakes, waitsForPolicy, wantTook time.Duration }{
		"the evaluator gets the rest":          {probeTakes: 700 * time.Millisecond, wantTook: time.Second},
		"a wait for the policy does not count": {waitsForPolicy: time.Minute, wantTook: time.Second},
		"a response that was read late":        {probeTakes: 3 * time.Second, wantTook: 3*time.Second + pausable.OrdinaryWait},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := evaluatedCheck("", test.probeTakes, func(ctx context.Context) check.Result {
					pausable.Of(ctx).Pause()
					time.Sleep(test.waitsForPolicy)
					pausable.Of(ctx).Resume()
					<-ctx.Done()
					return check.Result{Outcome: check.Fail, Reason: context.Cause(ctx).Error()}
				})

				result := RunCheck(t.Context(), &c, check.Target{})

				expect(t, "the reason", result.Reason, "no answer within 1s")
				expect(t, "the duration", result.Took, test.wantTook)
				expect(t, "the wait", result.Waited, test.waitsForPolicy)
			})
		})
	}
}

func TestAResponseGoesToTheEvaluatorOfTheActivePolicy(t *testing.T) {
	loop := newLoop()
	server := newServer("192.168.0.1", evaluatedCheck("", 0, returning(passed)))
	loop.load(config.Config{}, server)
	m := server.monitors[0]

	loop.startRun(m)
	loop.reload(server, evaluatedCheck("", 0, returning(rejected)))
	loop.deliver()
	loop.deliver()

	expect(t, "the reason", m.Result().Reason, rejected.Reason)
	expect(t, "running", loop.set.limiter.running, 0)
}

func TestAReloadDiscardsAnEvaluationAndRepeatsTheRun(t *testing.T) {
	loop := newLoop()
	server := newServer("192.168.0.1", evaluatedCheck("page", 0, returning(rejected)))
	loop.load(config.Config{}, server)
	m := server.monitors[0]

	loop.startRun(m)
	loop.deliver()
	loop.reload(server, evaluatedCheck("page", 0, returning(passed)))
	loop.deliver()

	expect(t, "has a result", m.Answered(), false)
	expect(t, "is due", m.isQueued() && !loop.queue.When(m).After(time.Now()), true)
	expect(t, "running", loop.set.limiter.running, 0)
	expect(t, "the backlog", loop.set.limiter.backlog.bytes, 0)
}

func TestResponsesDoNotPileUpBehindABusyPolicy(t *testing.T) {
	const serverCount, size = 40, 8 << 20
	page := strings.Repeat("x", size)
	plain := newServer("192.168.1.1", sharedCheck(check.Func(func(context.Context, check.Target) check.Result { return passed })))
	servers := []*fakeServer{plain}
	for i := range serverCount {
		servers = append(servers, newServer(fmt.Sprintf("192.168.0.%d", i+1), evaluatedCheck(page, 0, returning(rejected))))
	}
	loop := newLoop()
	loop.load(config.Config{}, servers...)
	lacksResult := func(m *Monitor) bool { return !m.Answered() && m.isQueued() }
	startAll := func(monitors []*Monitor) {
		for _, m := range monitors {
			if lacksResult(m) {
				loop.startRun(m)
			}
		}
	}

	// All requests are in flight before the first response arrives.
	startAll(loop.set.all[1:])
	loop.deliver()
	expect(t, "the backlog", loop.set.limiter.backlog.bytes, maxBacklog)

	startAll(loop.set.all)
	expect(t, "the runs that wait", loop.set.limiter.waiting, serverCount-maxBacklog/size)
	expect(t, "the check without a function is running", plain.monitors[0].hasGoroutine, true)

	for len(loop.finishedRuns) > 0 {
		loop.deliver()
		expect(t, "within the limit", loop.set.limiter.backlog.bytes <= maxBacklog, true)
	}
	for _, m := range loop.set.all {
		expect(t, "has a result", m.Answered(), true)
	}
	expect(t, "the backlog in the end", loop.set.limiter.backlog.bytes, 0)
}

func TestAResponseEndsIsolationWhateverItsEvaluation(t *testing.T) {
	loop := newLoop()
	server := newServer("192.168.0.1", evaluatedCheck("", 0, returning(rejected)))
	loop.load(config.Config{Isolation: model.Isolation{Hosts: 1, Services: 1, Hold: time.Minute}}, server)
	loop.set.enterIsolation(time.Now())

	loop.startRun(server.monitors[0])
	loop.deliver()

	expect(t, "isolated", loop.set.IsIsolated(), false)
}

func TestARunOnDemandLeavesOutTheEvaluator(t *testing.T) {
	declared := evaluatedCheck("", 0, returning(rejected))
	declared.OnDemand = true
	server := newServer("192.168.0.1", declared)
	newLoop().load(config.Config{}, server)

	c, target := server.monitors[0].PrepareRun(time.Now())
	result := RunCheck(t.Context(), c, target)

	expect(t, "the outcome", result.Outcome, check.Pass)
	expect(t, "the response", result.Response, nil)
}

// newLoopOfEvaluatedServers is [newLoopOfServers] for checks with an evaluator.
func newLoopOfEvaluatedServers(count int) *fakeLoop {
	loop := newLoopOfServers(count)
	for _, m := range loop.set.all {
		m.check.Evaluator = returning(passed)
	}
	return loop
}

// evaluateAt plays a run whose probe gets a response at one second after noon, and whose evaluator ends at another.
func (l *fakeLoop) evaluateAt(m *Monitor, responds, ends int, result check.Result) {
	l.set.probeEnded(m, check.Result{Outcome: check.Pass, Response: &check.Response{}}, secondsAfterNoon(responds))
	l.set.handleResult(m, result, secondsAfterNoon(ends))
}

func secondsAfterNoon(n int) time.Time { return noon.Add(time.Duration(n) * time.Second) }

func TestEvaluatorsThatTimeOutAreNoSignOfIsolation(t *testing.T) {
	loop := newLoopOfEvaluatedServers(4)
	for _, m := range loop.set.all[:3] {
		loop.evaluateAt(m, 1, 5, timedOut)
	}
	loop.set.Report(loop.set.all[3], timedOut, secondsAfterNoon(6))

	expect(t, "changes of isolation", len(loop.isolationChanges), 0)
}

func TestAnEvaluatorThatTimesOutInALostNetworkIsForgiven(t *testing.T) {
	loop := newLoopOfEvaluatedServers(4)
	cutOff := loop.set.all[0]
	loop.evaluateAt(cutOff, 1, 5, timedOut)
	for _, m := range loop.set.all[1:] {
		loop.set.Report(m, timedOut, secondsAfterNoon(6))
	}

	expect(t, "changes of isolation", len(loop.isolationChanges), 1)
	cutOff.RevertFailures(secondsAfterNoon(1))
	expect(t, "the state", cutOff.State(), model.StateUp)
}

func TestResponsesShowThatTheNetworkIsSteadyWhateverTheirEvaluation(t *testing.T) {
	for name, result := range map[string]check.Result{"a verdict": rejected, "a timeout": timedOut} {
		loop := newLoopOfEvaluatedServers(1)
		m := loop.set.all[0]

		loop.evaluateAt(m, 1, 2, result)
		loop.evaluateAt(m, 3, 4, result)

		expect(t, name, loop.set.isolation.steadySince, secondsAfterNoon(2))
	}
}
