package monitor

import (
	"testing"
	"time"

	"luavs/checks/check"
)

func TestTwoTimeoutsAtTheStartNameTheDeclaredTimeout(t *testing.T) {
	long := check.FailResult(check.Timeout, "no answer within 4s")
	short := check.FailResult(check.Timeout, "no answer within 1s")
	unreachable := check.FailResult(check.Unreachable, "no route to host")
	connected := short
	connected.Contact = check.Accepted
	for name, tt := range map[string]struct{ first, second, want check.Result }{
		"both time out":            {long, short, long},
		"the second is refused":    {long, refused, refused},
		"only the second connects": {long, connected, connected},
		"the first has no route":   {unreachable, short, short},
	} {
		m := monitorAfter(tcpCheck())

		m.owningSet().scheduleSecondTry(m, tt.first, time.Now())
		m.owningSet().handleResult(m, tt.second, time.Now())

		expect(t, name, m.Result().Reason, tt.want.Reason)
	}
}

// Linux gives up its search for a neighbour three seconds after the early run began it. With only a second more, a
// director whose switch port opens at 3.3 s would take all of its servers down.
func TestASecondTryMakesUpForASearchThatEndedTheFirstEarly(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		cause                  check.Cause
		timeout, took          time.Duration
		wantDelay, wantTimeout time.Duration
	}{
		"it joined a search":         {check.Unreachable, 3000 * ms, 1234 * ms, 0, 1800 * ms},
		"the same, with much time":   {check.Unreachable, 9000 * ms, 1234 * ms, 0, 2800 * ms},
		"the same, with little time": {check.Unreachable, 2000 * ms, 1500 * ms, 0, 1000 * ms},
		"it began the search":        {check.Unreachable, 9000 * ms, 3100 * ms, 0, 1000 * ms},
		"it had no route":            {check.Unreachable, 3000 * ms, 0, 1000 * ms, 2000 * ms},
		"its connect timed out":      {check.Timeout, 3000 * ms, 1234 * ms, 0, 1000 * ms},
	} {
		decl := tcpCheck()
		decl.Timeout = tt.timeout
		m := monitorAfter(decl)
		set := m.owningSet()
		endedAt := time.Now()

		set.scheduleSecondTry(m, check.Result{Outcome: check.Fail, Cause: tt.cause, Took: tt.took}, endedAt)

		expect(t, name+": the delay", set.Queue.When(m).Sub(endedAt), tt.wantDelay)
		expect(t, name+": the timeout", m.timeout(), tt.wantTimeout)
	}
}

// A reload can make two checks equal while one of them is at its second try.
func TestASecondTryStaysShortAfterItsMonitorHasInheritedAHistory(t *testing.T) {
	decl := tcpCheck()
	decl.Timeout = 3 * time.Second
	m := monitorAfter(decl)
	m.owningSet().scheduleSecondTry(m, check.Result{Outcome: check.Fail, Cause: check.Unreachable}, time.Now())

	m.copyHistory(monitorAfter(decl))

	expect(t, "the timeout", m.timeout(), time.Second)
}
