package poller

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

const (
	// Results are delivered when deliverAt of them are there, when the first is
	// deliverAfter old, or when no run is in flight. Each delivery wakes a goroutine,
	// which costs as much as a check.
	deliverAt    = 64
	deliverAfter = 2 * time.Millisecond

	// When at least batchSize runs start together, their asker looks at all of them
	// after batchDelay, and only those that are not done by then are added to the
	// epoll. Near servers have responded by that time, and waking the process for each
	// response costs more than the check. The price is that results come up to
	// batchDelay later.
	batchSize  = 8
	batchDelay = 5 * time.Millisecond
)

// A Poller runs checks that need a bare connection, thousands at once, on raw sockets
// and an epoll of its own. A run costs no goroutine, no context and no timer, and
// reuses the memory of earlier ones. [NewPoller] makes one.
//
// A run starts in the goroutine that calls [Asker.Flush], which continues it for as
// long as nothing blocks. Runs that have to wait are continued by the goroutine of
// Run. Any goroutine may make an [Asker].
type Poller struct {
	mu       sync.Mutex // held while working, but not while Run waits
	canceled bool       // the context of an asker has ended
	stopped  bool       // the context of Run has ended
	waiting  waitState
	until    time.Time // when the wait in the epoll ends; zero for never
	batch    bool      // the runs that start now belong to a batch
	wakeups  chan struct{}

	epoll     epoll
	runs      runs
	deadlines deadlines
	text      []byte             // output of a session; kept to save allocations
	received  *[receiveSize]byte // buffer for received data

	receivers   []*Asker  // those with undelivered results
	undelivered int       // number of undelivered results
	firstAnswer time.Time // when the first of them came
}

// waitState is how the goroutine of Run waits.
type waitState uint8

const (
	atWork waitState = iota
	onChannel
	inEpoll
)

// NewPoller returns a Poller. Call Run to start it.
func NewPoller() *Poller {
	return &Poller{wakeups: make(chan struct{}, 1), received: receiveBuffers.Get().(*[receiveSize]byte)}
}

// Takes reports whether a Poller can run a check.
func (p *Poller) Takes(c check.Check) bool {
	check, ok := c.(Pollable)
	if !ok {
		return false
	}
	d := check.NewSession()
	if d == nil {
		return false
	}
	d.Free()
	return true
}

// Run continues the runs of all askers until ctx ends, and then closes their
// connections. Call it once.
func (p *Poller) Run(ctx context.Context) {
	defer context.AfterFunc(ctx, p.end)()
	defer p.close()
	for ctx.Err() == nil {
		p.step()
	}
}

// step waits for events and handles them.
func (p *Poller) step() {
	events := p.wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = atWork
	for _, event := range events {
		if c := p.runs.at(event.Fd); c != nil {
			p.continueRun(c, event.Events)
		}
	}
	now := time.Now()
	p.expire(now)
	p.dropCanceled()
	if p.undelivered > 0 && (p.runs.inFlight == 0 || p.undelivered >= deliverAt || now.Sub(p.firstAnswer) >= deliverAfter) {
		p.deliver()
	}
}

// flush continues the unwatched runs of an asker, starts its new ones, delivers what
// is done, and wakes the goroutine of Run if it has to wait for something else now.
func (p *Poller) flush(a *Asker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped || a.ctx.Err() != nil {
		a.unwatched, a.lookAt = nil, time.Time{}
		return
	}
	p.lookAtUnwatched(a)
	p.batch = len(a.asked) >= batchSize
	if len(a.asked) > 0 {
		began := time.Now()
		for _, q := range a.asked {
			p.start(q, nowAfter(began))
		}
	}
	p.batch = false
	p.deliver()
	switch {
	case p.waiting == inEpoll:
		p.waitInEpoll()
	case p.waiting == onChannel && p.epoll.open:
		p.wake()
	}
}

// lookAtUnwatched continues the runs of an asker that are not in the epoll yet, once
// batchDelay has passed.
func (p *Poller) lookAtUnwatched(a *Asker) {
	if len(a.unwatched) == 0 {
		return
	}
	now := time.Now()
	if now.Before(a.lookAt) {
		return
	}
	for _, slot := range a.unwatched {
		c := p.runs.at(slot)
		c.unwatched = false
		c.extendDeadline(now)
		p.continueRun(c, 0)
		if p.runs.at(slot) == c && c.events == 0 {
			p.watch(c, unix.EPOLLIN|unix.EPOLLRDHUP)
		}
	}
	a.unwatched, a.lookAt = a.unwatched[:0], time.Time{}
}

// waitInEpoll sets the time at which the wait in the epoll ends: the first deadline,
// or the next delivery.
func (p *Poller) waitInEpoll() {
	until := p.deadlines.next()
	if due := p.firstAnswer.Add(deliverAfter); p.undelivered > 0 && (until.IsZero() || due.Before(until)) {
		until = due
	}
	if p.waiting != inEpoll || until != p.until {
		p.waiting, p.until = inEpoll, until
		p.epoll.limit(until)
	}
}

// dropCanceled drops the runs of askers whose context has ended.
func (p *Poller) dropCanceled() {
	if !p.canceled {
		return
	}
	p.canceled = false
	p.runs.each(func(c *run) {
		if c.asker.ctx.Err() != nil {
			p.drop(c)
		}
	})
}

// wait waits for events of connections, or for a wakeup.
func (p *Poller) wait() []epollEvent {
	switch p.chooseWait() {
	case onChannel:
		<-p.wakeups
	case inEpoll:
		return p.epoll.wait()
	}
	return nil
}

// chooseWait decides how the goroutine of Run waits. Until a run has to wait there is
// no epoll, so that tests with virtual time can use a Poller.
func (p *Poller) chooseWait() waitState {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case p.canceled || p.stopped:
	case p.epoll.open:
		p.waitInEpoll()
	default:
		p.waiting = onChannel
	}
	return p.waiting
}

// end stops the goroutine of Run.
func (p *Poller) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	p.wake()
}

// wake wakes the goroutine of Run if it waits. The caller holds mu.
func (p *Poller) wake() {
	switch p.waiting {
	case onChannel:
		p.wakeups <- struct{}{}
	case inEpoll:
		p.epoll.limit(time.Unix(1, 0))
	}
	p.waiting = atWork
}

// noteCanceled makes the goroutine of Run drop the runs of ended askers.
func (p *Poller) noteCanceled() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.canceled = true
	p.wake()
}

// addAnswer stores a result for the next delivery.
func (p *Poller) addAnswer(a *Asker, answer Answer) {
	if len(a.undelivered) == 0 {
		p.receivers = append(p.receivers, a)
	}
	if p.undelivered == 0 {
		p.firstAnswer = answer.At
	}
	a.undelivered = append(a.undelivered, answer)
	p.undelivered++
}

// deliver passes all results to their askers.
func (p *Poller) deliver() {
	for _, a := range p.receivers {
		a.deliver()
	}
	clear(p.receivers)
	p.receivers, p.undelivered = p.receivers[:0], 0
}

// close drops all runs and releases the epoll and the buffers.
func (p *Poller) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	p.runs.each(p.drop)
	p.epoll.close()
	receiveBuffers.Put(p.received)
}

// PollOnce runs one check in the goroutine of the caller, until ctx ends.
func PollOnce(ctx context.Context, c Pollable, to check.Target) check.Result {
	if ctx.Err() != nil {
		return check.Start(ctx).Stopped()
	}
	p := NewPoller()
	defer p.close()
	defer context.AfterFunc(ctx, p.end)()
	a := &Asker{poller: p, ctx: ctx}
	p.start(Question{Check: c, Target: to, asker: a}, time.Now())
	for p.runs.inFlight > 0 && ctx.Err() == nil {
		p.step()
	}
	p.deliver()
	if answers := a.Answers(nil); len(answers) > 0 {
		r := answers[0].Result
		r.Took = 0
		return r
	}
	r := check.Start(ctx)
	p.runs.each(func(c *run) { r.Steps, r.WrongResponse = c.steps(), wrongResponse(c.session) })
	return r.Stopped()
}
