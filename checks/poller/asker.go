package poller

import (
	"context"
	"sync"
	"time"

	"luavs/checks/check"
)

// A Question is a run that a [Poller] is to start.
type Question struct {
	Check  check.Check
	Target check.Target

	// Limit is the timeout of the run, or 0 for none.
	Limit time.Duration

	// For is returned in the [Answer], so that the owner can tell its runs apart.
	For any

	asker *Asker
}

// An Answer is the result of a [Question].
type Answer struct {
	For    any
	Result check.Result

	// The run began at Started and ended at At. The difference is in Result.Took.
	Started time.Time
	At      time.Time
}

// An Asker passes the runs of one owner to a [Poller] and collects their results. Only one goroutine may use it.
type Asker struct {
	poller *Poller
	ctx    context.Context
	ready  chan struct{}

	// asked holds the runs that the next Flush starts.
	asked []Question

	// batch holds the runs that a later Flush continues.
	batch batch

	// undelivered holds the results that the owner cannot read yet. The mutex of the Poller guards it.
	undelivered []Answer

	// mu guards answers, which holds the results that the owner can read.
	mu      sync.Mutex
	answers []Answer
}

// Asker returns an asker. When ctx ends, its runs are dropped: their connections are closed, and no result comes.
func (p *Poller) Asker(ctx context.Context) *Asker {
	context.AfterFunc(ctx, p.noteCanceled)
	return &Asker{poller: p, ctx: ctx, ready: make(chan struct{}, 1)}
}

// Ask adds a run. [Asker.Flush] starts it.
func (a *Asker) Ask(q Question) {
	q.asker = a
	a.asked = append(a.asked, q)
}

// Flush starts the runs that were added since the last Flush. It never blocks; results that are there at once can be
// read when it returns.
//
// If it returns a time that is not zero, call it again at that time, with new runs or without, to continue those it has
// started.
func (a *Asker) Flush() (again time.Time) {
	if len(a.asked) == 0 && a.batch.isEmpty() {
		return time.Time{}
	}
	a.poller.flush(a)
	clear(a.asked)
	a.asked = a.asked[:0]
	return a.batch.dueAt
}

// Abort ends the started runs for whose [Question.For] isUnwanted returns true. Their results can be read when it returns,
// and say nothing about the servers.
func (a *Asker) Abort(isUnwanted func(askedFor any) bool) { a.poller.abort(a, isUnwanted) }

// Ready receives a value when there are results to read.
func (a *Asker) Ready() <-chan struct{} { return a.ready }

// maxReusedAnswers limits the memory that an asker keeps. Thousands of results pile up only while its owner is busy, as
// at the start.
const maxReusedAnswers = 512

// Answers returns the new results. It reuses the memory of before, the results of an earlier call.
func (a *Asker) Answers(before []Answer) []Answer {
	if cap(before) > maxReusedAnswers {
		before = nil
	}
	clear(before)
	a.mu.Lock()
	defer a.mu.Unlock()
	answers := a.answers
	a.answers = before[:0]
	return answers
}

// deliver makes the results readable for the owner. The Poller calls it.
func (a *Asker) deliver() {
	a.publish(a.undelivered...)
	clear(a.undelivered)
	a.undelivered = a.undelivered[:0]
}

// publish passes results to the owner. Any goroutine may call it.
func (a *Asker) publish(answers ...Answer) {
	a.mu.Lock()
	a.answers = append(a.answers, answers...)
	a.mu.Unlock()
	select {
	case a.ready <- struct{}{}:
	default:
	}
}
