package poller

import (
	"runtime"
	"sync"
	"time"

	"luavs/checks/check"
)

// A deferringSession may pass provisionally, because evaluating its response would hold up all other runs.
type deferringSession interface {
	// Deferred returns the rest of the evaluation, or nil. The function stays valid after the session is freed.
	Deferred() func() error
}

// deferredOf returns what is left to evaluate of a session that has passed, or nil.
func deferredOf(s Session) func() error {
	if deferring, ok := s.(deferringSession); ok {
		return deferring.Deferred()
	}
	return nil
}

// evaluations runs deferred evaluations outside the poller, one for each core at a time.
type evaluations struct {
	slots   chan struct{}
	running sync.WaitGroup
}

func newEvaluations() *evaluations {
	return &evaluations{slots: make(chan struct{}, runtime.GOMAXPROCS(0))}
}

// start completes a provisional pass in the background, and delivers the answer. The server has responded in time, so
// there is no deadline.
func (e *evaluations) start(a *Asker, answer Answer, evaluate func() error) {
	e.running.Go(func() {
		e.slots <- struct{}{}
		defer func() { <-e.slots }()
		if a.ctx.Err() != nil {
			return
		}
		if err := evaluate(); err != nil {
			answer.Result = check.ErrorResult(err, nil)
			answer.Result.Contact = check.Accepted
		}
		answer.At = time.Now()
		answer.Result.Took = answer.At.Sub(answer.Started)
		a.publish(answer)
	})
}
