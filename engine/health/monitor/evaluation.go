package monitor

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/pausable"
)

// A run of a check with an evaluator has two stages. Its probe gets the response, as in any built-in check, and outlasts
// a reload. The evaluator of the policy that is active by then decides on that response. It does so in the
// background, and a reload cancels it. The run keeps its slot in the limiter through both stages.

// These limits, in bytes, are for the bodies of all responses that one policy has yet to evaluate.
const (
	// fullBacklog is the size from which the checks with an evaluator wait instead of sending their requests.
	fullBacklog = 64 << 20

	// maxBacklog leaves room for the responses to requests that were sent before. Further ones are requested again.
	maxBacklog = 2 * fullBacklog
)

// A responseBacklog counts the bytes of the responses that wait for their evaluator, or are being evaluated.
type responseBacklog struct{ bytes int }

func (b *responseBacklog) isFull() bool { return b.bytes >= fullBacklog }

func (b *responseBacklog) hasRoomFor(size int) bool { return b.bytes+size <= maxBacklog }

// An evaluation is the second stage of one run.
type evaluation struct {
	monitor    *Monitor
	check      *model.Check
	target     check.Target
	startedIn  *generation
	receivedAt time.Time

	// size is what the response adds to the backlog.
	size int

	// result is that of the probe, until run replaces it.
	result check.Result
}

// run calls the evaluator. It may block, so the event loop must not call it.
func (e *evaluation) run(ctx context.Context, stuck *stuckRuns) {
	passed := e.result
	passed.Waited = time.Since(e.receivedAt)
	e.result = stuck.watch(pausable.Start(ctx), e.monitor, e.check, func(ctx context.Context) check.Result {
		return e.check.Evaluate(ctx, e.target, passed)
	})
}

// evaluationEnded handles the result of an evaluation in the event loop. It discards one that a reload has cancelled,
// but still passes on its slot.
func (s *Set) evaluationEnded(e *evaluation) {
	s.limiter.backlog.bytes -= e.size
	e.monitor.hasGoroutine = false
	now := time.Now()
	if e.startedIn != s.generation {
		s.startNext(now)
		return
	}
	s.runEnded(e.monitor, e.result, now)
}

// Most evaluators return within microseconds, and a goroutine for each would cost about as much again. One goroutine
// therefore evaluates the responses that have arrived together. If it takes longer than batchPatience, an evaluator is
// probably waiting for something. The finished results are then handled, and each remaining response gets a goroutine.
const batchPatience = 10 * time.Millisecond

// An evaluationBatch passes evaluations from the event loop to a goroutine, and back. Both channels have room for all.
type evaluationBatch struct {
	// unstarted is filled and closed before the goroutine starts.
	unstarted chan *evaluation
	finished  chan *evaluation

	// ended is closed when the goroutine has nothing left to do.
	ended chan struct{}
}

func newEvaluationBatch(all []*evaluation) *evaluationBatch {
	b := &evaluationBatch{
		unstarted: make(chan *evaluation, len(all)),
		finished:  make(chan *evaluation, len(all)),
		ended:     make(chan struct{}),
	}
	for _, e := range all {
		b.unstarted <- e
	}
	close(b.unstarted)
	return b
}

// evaluate runs evaluations in the background, and handles their results in the event loop. None delays another by more
// than batchPatience.
func (s *Set) evaluate(all ...*evaluation) {
	if len(all) == 0 {
		return
	}
	b := newEvaluationBatch(all)
	s.Background(func(ctx context.Context) func() {
		growStack()
		for e := range b.unstarted {
			e.run(ctx, &s.stuck)
			b.finished <- e
		}
		close(b.ended)
		return func() { s.handleFinished(b) }
	})
	if len(all) > 1 {
		s.splitIfSlow(b)
	}
}

// splitIfSlow breaks a batch up unless it ends within batchPatience.
func (s *Set) splitIfSlow(b *evaluationBatch) {
	startedIn := s.generation
	s.Background(func(context.Context) func() {
		select {
		case <-b.ended:
		case <-time.After(batchPatience):
		}
		return func() {
			s.handleFinished(b)
			if s.generation != startedIn {
				// A replaced policy begins nothing new. The goroutine of the batch is cancelled, and ends the rest.
				return
			}
			for e := range b.unstarted {
				s.evaluate(e)
			}
		}
	})
}

// handleFinished handles the results that a batch has so far.
func (s *Set) handleFinished(b *evaluationBatch) {
	for range len(b.finished) {
		s.evaluationEnded(<-b.finished)
	}
}
