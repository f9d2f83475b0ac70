package poller

import (
	"errors"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"luavs/checks/check"
)

// A run is one execution of a check in a [Poller]: a socket and the session over it.
type run struct {
	Question
	session     Session
	to          netip.AddrPort // where it connects
	socket      socket
	connected   bool
	selfChecked bool   // isSelfConnected was called
	sending     bool   // the session has output to send
	sent        int    // bytes of the output that are sent
	unread      bool   // more data may have arrived
	events      uint32 // that the epoll reports; 0 if it does not have the socket
	unwatched   bool   // the asker continues it before the epoll gets it
	slot        int32
	heapIndex   int // position among the deadlines, from 1; 0 for none
	started     time.Time
	deadline    time.Time // zero for none
}

// start starts a run and continues it for as long as nothing blocks. On this machine a
// connection opens at once, so most runs never need the epoll.
func (p *Poller) start(q Question, now time.Time) {
	c := p.runs.add()
	c.Question, c.started = q, now
	c.session = q.Check.(Pollable).NewSession()
	route := c.session.Route()
	c.to = route.Address(q.Target)
	if q.Limit > 0 {
		c.deadline = c.started.Add(q.Limit)
	}
	s, err := openSocket(route, q.Target)
	if err != nil {
		p.finish(c, err)
		return
	}
	c.socket, c.sending = s, true
	p.text = c.session.AppendOutput(p.text[:0], c.to)
	if _, bare := c.session.(*connectOnly); bare || len(p.text) > 0 {
		s.delayACK()
	}
	if err := s.connect(c.to); err != nil && err != errInProgress {
		p.finish(c, err)
		return
	}
	if session, ok := c.session.(SourceSession); ok && session.NeedsSource() {
		session.SetSource(s.source())
		p.text = session.AppendOutput(p.text[:0], c.to)
	}
	p.sendNext(c)
}

// continueRun continues a run after events of the epoll.
func (p *Poller) continueRun(c *run, events uint32) {
	if c.sending && !p.sendOutput(c) {
		return
	}
	p.read(c, events&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0)
}

// sendOutput sends the next output of the session. It reports whether the run now
// waits for data.
func (p *Poller) sendOutput(c *run) bool {
	p.text = c.session.AppendOutput(p.text[:0], c.to)
	return p.sendNext(c)
}

// sendNext sends the text in p.text, and all output that the session has after it.
func (p *Poller) sendNext(c *run) bool {
	for {
		err := c.sendText(p.text)
		switch {
		case err == errAgain || err == errInProgress:
			p.watch(c, unix.EPOLLIN|unix.EPOLLOUT|unix.EPOLLRDHUP)
			return false
		case err != nil:
			p.finish(c, err)
			return false
		}
		c.sent = 0
		next, err := c.session.Sent()
		if err != nil || next == Done {
			p.finish(c, err)
			return false
		}
		c.sending = next == SendMore
		if !c.sending {
			return p.watch(c, unix.EPOLLIN|unix.EPOLLRDHUP)
		}
		p.text = c.session.AppendOutput(p.text[:0], c.to)
	}
}

// sendText sends the rest of text. The first byte that is sent shows that the
// connection is open.
func (c *run) sendText(text []byte) error {
	if !c.connected && len(text) == 0 {
		err := c.socket.connect(c.to)
		if err != nil && err != unix.EISCONN {
			return err
		}
	}
	for c.sent < len(text) {
		n, err := c.socket.send(text[c.sent:])
		if err != nil {
			c.connected = c.connected || err == unix.EPIPE || err == unix.ECONNRESET
			return err
		}
		c.connected = true
		c.sent += n
	}
	if !c.selfChecked {
		c.selfChecked = true
		if c.socket.isSelfConnected(c.to) {
			return errRefused
		}
	}
	c.connected = true
	return nil
}

// read reads everything that has arrived, because the epoll reports new data only
// once. With end the server has closed its side too.
func (p *Poller) read(c *run, end bool) {
	for {
		n, err := c.socket.receive(p.received[:])
		switch {
		case err == errAgain:
			return
		case err == unix.ECONNRESET && c.session.Closed(true) == nil:
			p.finish(c, nil) // what arrived before is enough
			return
		case err != nil:
			p.finish(c, err)
			return
		case n == 0:
			p.finish(c, c.session.Closed(false))
			return
		}
		c.unread = n == len(p.received)
		next, err := c.session.Receive(p.received[:n])
		if err != nil || next == Done {
			p.finish(c, err)
			return
		}
		c.sending = next == SendMore
		if c.sending && !p.sendOutput(c) {
			return
		}
		if !c.unread && !end {
			return
		}
	}
}

// watch adds a connection to the epoll. A run of a batch is left to its asker first.
func (p *Poller) watch(c *run, events uint32) bool {
	if c.unwatched || c.events&events == events {
		return true
	}
	if p.batch && c.events == 0 {
		c.lookLater()
		return true
	}
	if err := p.epoll.watch(c.socket, c.slot, events|unix.EPOLLET, c.events != 0); err != nil {
		p.finish(c, fmt.Errorf("epoll: %w", err))
		return false
	}
	if c.events == 0 {
		p.deadlines.add(c)
	}
	c.events = events
	return true
}

// lookLater leaves the run to the next Flush of its asker.
func (c *run) lookLater() {
	a, look := c.asker, c.lookAt()
	a.unwatched = append(a.unwatched, c.slot)
	if a.lookAt.IsZero() || look.Before(a.lookAt) {
		a.lookAt = look
	}
	c.unwatched = true
}

// lookAt returns the time at which the asker continues a run that is not in the epoll.
func (c *run) lookAt() time.Time {
	if look := c.started.Add(batchDelay); c.deadline.IsZero() || look.Before(c.deadline) {
		return look
	}
	return c.deadline
}

// extendDeadline adds the time by which the asker is late: the server is not to blame
// for a delay on our side.
func (c *run) extendDeadline(now time.Time) {
	if late := now.Sub(c.lookAt()); late > 0 && !c.deadline.IsZero() {
		c.deadline = c.deadline.Add(late)
	}
}

// errTimeout ends a run whose deadline has passed.
var errTimeout = errors.New("no answer in time")

// expire ends the runs whose deadline has passed. It first reads what has arrived, so
// that a response which we were too slow to read still counts.
func (p *Poller) expire(now time.Time) {
	for c := p.deadlines.expired(now); c != nil; c = p.deadlines.expired(now) {
		slot := c.slot
		p.continueRun(c, 0)
		if p.runs.at(slot) == c {
			c.unread = true
			p.finish(c, errTimeout)
		}
	}
}

// finish ends a run with a result; a nil error is a pass.
func (p *Poller) finish(c *run, err error) {
	now := nowAfter(c.started)
	answer := Answer{For: c.For, Result: c.result(err), Started: c.started, At: now}
	answer.Result.Took = now.Sub(c.started)
	p.addAnswer(c.asker, answer)
	c.close(p.received[:])
	p.release(c)
}

// nowAfter returns the present time, given one of a moment ago. It reads one clock where time.Now reads two;
// on some virtual machines each is a system call.
func nowAfter(t time.Time) time.Time { return t.Add(time.Since(t)) }

// drop ends a run without a result.
func (p *Poller) drop(c *run) {
	c.unread = true
	c.close(p.received[:])
	p.release(c)
}

func (p *Poller) release(c *run) {
	p.deadlines.remove(c)
	c.session.Free()
	p.runs.remove(c)
}

// result returns the result of a run that err ended; nil is a pass.
func (c *run) result(err error) check.Result {
	switch {
	case err == nil:
		return check.Result{Outcome: check.Pass, Reason: c.session.PassReason()}
	case err == errTimeout && wrongResponse(c.session) != "":
		return check.WrongResponseResult(wrongResponse(c.session))
	case err == errTimeout:
		return check.TimeoutResult(fmt.Sprintf("no answer within %v", c.Limit), c.steps())
	}
	return check.ErrorResult(err, c.steps())
}

// steps returns the steps that are done.
func (c *run) steps() []string {
	if !c.connected {
		return nil
	}
	return c.session.Progress([]string{ConnectedStep})
}

// close closes the connection. It reads unread data first, because the kernel would
// otherwise send a reset (RFC 2525, 2.17), which servers log. A check that only
// connects resets the connection on purpose: the program of the server has not seen
// it.
func (c *run) close(buf []byte) {
	if c.socket < 0 {
		return
	}
	if _, bare := c.session.(*connectOnly); bare {
		c.socket.closeWithReset()
		return
	}
	if c.unread { // once only: a server may send without end
		c.socket.receive(buf)
	}
	c.socket.close()
}
