package poller_test

import (
	"testing"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/internal/testkit/checktest"
)

// A deferringCheck leaves its verdict to a function.
type deferringCheck struct {
	checks.TCP
	evaluate func() error
}

type deferringSession struct {
	poller.Session
	evaluate func() error
}

func (c deferringCheck) NewSession() poller.Session {
	return deferringSession{c.TCP.NewSession(), c.evaluate}
}

func (s deferringSession) Deferred() func() error { return s.evaluate }

func TestASlowEvaluationDelaysNoOtherRun(t *testing.T) {
	addr := checktest.Serve(t, checktest.Greets("x", checktest.Hold))
	a, stop := checktest.Running(t, poller.NewPoller())
	defer stop()
	begun, mayEnd := make(chan struct{}), make(chan struct{})
	slow := deferringCheck{wantsX, func() error {
		close(begun)
		<-mayEnd
		return check.Faultf(check.Body, "wrong")
	}}
	askTimes(a, 1, question(slow, addr, checktest.Long))
	flush(t, a)
	<-begun

	askTimes(a, 3, question(wantsX, addr, checktest.Long))
	flush(t, a)
	expectResults(t, a, 3, checktest.Pass)

	close(mayEnd)
	expectResults(t, a, 1, checktest.Fail(check.Body, "wrong"))
}
