package monitor

import (
	"context"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
)

// polling tracks the runs that a set has passed to the engine's [checks.Poller], which runs simple checks on
// non-blocking sockets instead of in a goroutine each.
type polling struct {
	// client is the set's handle on the poller. It is nil if there is no poller.
	client *poller.Asker

	// inFlight counts the runs whose results have not been collected.
	inFlight int

	// answers is kept only to reuse its memory.
	answers []poller.Answer
}

// restart abandons the runs in flight, and returns how many there were. Cancelling ctx aborts later runs.
func (p *polling) restart(ctx context.Context, poller *poller.Poller) (dropped int) {
	if poller == nil {
		return 0
	}
	dropped = p.inFlight
	p.inFlight = 0
	p.client = poller.Asker(ctx)
	return dropped
}

// enqueue passes a run to the poller, which starts it during the next [Set.Flush].
func (p *polling) enqueue(m *Monitor, target check.Target) {
	p.inFlight++
	p.client.Ask(poller.Question{Check: m.check.Probe, Target: target, Limit: m.timeout(), For: m})
}

// abortStopped ends the runs of stopped monitors, which would count towards the concurrency limit until their timeout.
func (p *polling) abortStopped() {
	if p.inFlight == 0 {
		return
	}
	p.client.Flush() // Only a run that has started can be aborted.
	p.client.Abort(func(m any) bool { return m.(*Monitor).stopped })
}

func (s *Set) canPoll(probe check.Check) bool { return s.Poller != nil && s.Poller.Takes(probe) }

// Flush has the poller start the runs that have become due. It returns when Flush must be called again, or the zero
// time if there is no need.
func (s *Set) Flush() (again time.Time) {
	if s.polling.client == nil {
		return time.Time{}
	}
	return s.polling.client.Flush()
}

// Ready returns a channel that receives a value when [Set.Collect] has results to handle. It is nil without a poller.
func (s *Set) Ready() <-chan struct{} {
	if s.polling.client == nil {
		return nil
	}
	return s.polling.client.Ready()
}

// Collect handles the results of the poller.
func (s *Set) Collect() {
	p := &s.polling
	p.answers = p.client.Answers(p.answers)
	p.inFlight -= len(p.answers)
	var evaluations []*evaluation
	for i := range p.answers {
		answer := &p.answers[i]
		next := s.probeEnded(answer.For.(*Monitor), answer.Result, answer.At)
		if next != nil {
			evaluations = append(evaluations, next)
		}
	}
	s.evaluate(evaluations...)
}
