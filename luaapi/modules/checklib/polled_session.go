package checklib

import (
	"io"
	"net/netip"
	"sync"
	"syscall"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/stdlib"
)

// A phase says how far the probe of a session has got.
type phase uint8

const (
	unstarted phase = iota
	running
	finished
)

// A session is one run of a [PolledCheck], as a [poller.Session].
type session struct {
	check  *PolledCheck
	to     netip.AddrPort
	thread *lua.LState
	phase  phase

	// output is what the probe has queued. If mustSend is true, the run fails unless that is sent.
	output   []byte
	mustSend bool

	// awaited finds what the probe waits for in the input. If isOptional is true, the probe can do without it.
	input      stdlib.ReceiveBuffer
	awaited    stdlib.Finder
	isOptional bool

	// hasMismatched is true if the run has ended with received data that was not enough.
	hasMismatched bool

	// verdict is the result of a probe that has finished.
	verdict check.Result
}

var idleSessions = sync.Pool{New: func() any { return new(session) }}

func (s *session) Route() *connect.Route { return &s.check.route }

// AppendOutput starts the probe at its first call.
func (s *session) AppendOutput(buf []byte, to netip.AddrPort) []byte {
	if s.phase == unstarted {
		s.phase = running
		s.to = to
		s.resume(s.check.probe, s.check.settings)
	}
	return append(buf, s.output...)
}

func (s *session) Sent() (poller.Action, error) {
	s.output = s.output[:0]
	s.mustSend = false
	return s.nextAction(), nil
}

func (s *session) Receive(data []byte) (poller.Action, error) {
	s.input.Data = append(s.input.Data, data...)
	s.input.HasResponded = true
	s.advance()
	return s.nextAction(), nil
}

func (s *session) nextAction() poller.Action {
	switch {
	case len(s.output) > 0:
		return poller.SendMore
	case s.phase == finished:
		return poller.Done
	}
	return poller.ReceiveMore
}

// Closed leaves the verdict to the probe, which [session.Result] tells of the end.
func (s *session) Closed(brokeOff bool) error {
	if brokeOff {
		return syscall.ECONNRESET
	}
	return io.EOF
}

// Result returns the result that the probe would have in its policy. The poller calls it once, when the run has ended.
func (s *session) Result(err error, timeout time.Duration, isConnected bool) check.Result {
	if !isConnected {
		return resultOf(s.connectFailure(err, timeout))
	}
	result := s.conclude(err, timeout)
	if result.Outcome != check.Fail || result.Cause == check.Unreachable {
		return result
	}
	result.Contact = check.Accepted
	if s.hasMismatched {
		result.Contact = check.Mismatched
	}
	return result
}

// connectFailure returns why the connection has not opened.
func (s *session) connectFailure(err error, timeout time.Duration) error {
	switch timeout {
	case 0:
		return host.NetworkFailure(err, 0)
	case s.check.route.ConnectTimeout:
		return host.NoAnswer(timeout, "")
	}
	return host.NoAnswer(timeout, " (not connected to "+s.to.String()+")")
}

// conclude returns the result of a run that has connected. A probe that still waits sees its receive fail, and finishes.
func (s *session) conclude(err error, timeout time.Duration) check.Result {
	isWaiting := s.phase == running
	needsData := isWaiting && !s.isOptional
	needsMore := s.mustSend || needsData
	switch {
	case timeout > 0 && needsMore:
		s.hasMismatched = len(s.input.Data) > 0
		return resultOf(host.NoAnswer(timeout, " ("+s.input.Progress(s.to.String())+")"))
	case s.mustSend:
		return resultOf(host.NetworkFailure(err, 0))
	case isWaiting:
		s.input.End = err
		s.advance()
	}
	return s.verdict
}

// Progress and PassReason have nothing to add, because [session.Result] makes the whole result.
func (s *session) Progress(steps []string) []string { return steps }
func (s *session) PassReason() string               { return "" }

// Free keeps the thread for a later run, unless it is in the middle of a probe.
func (s *session) Free() {
	if s.phase == running {
		s.thread = nil
	}
	if cap(s.output) > poller.MaxKeptBuffer {
		s.output = nil
	}
	*s = session{thread: s.thread, output: s.output[:0]}
	idleSessions.Put(s)
}
