package monitor

import (
	"context"
	"time"
)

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
