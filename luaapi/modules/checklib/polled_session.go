package checklib

import (
	"errors"
	"io"
	"net/netip"
	"sync"
	"syscall"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/checks/poller"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/stdlib"
)

// A session connects the poller to one run of a probe. The probe gets the same data and errors as in its policy's VM.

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

// The following methods are the side of a [session] that faces its probe.

// send implements connection:send(DATA). Consecutive calls share a packet.
func (s *session) send(L *lua.LState) int {
	s.output = append(s.output, L.CheckString(2)...)
	L.Push(queued)
	return 1
}

// receive implements connection:receive(AMOUNT [, OPTIONS]). A timeout in the options says only that the probe can do
// without the data: the call fails when the check runs out of time.
func (s *session) receive(L *lua.LState) int {
	s.awaited = stdlib.ReadAmount(L, "connection:receive")
	s.isOptional = L.Get(3) != lua.LNil
	data, isDecided, err := s.takeAwaited()
	if !isDecided {
		return L.Yield()
	}
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LString(data))
	return 1
}

// finish takes the results of the probe, and keeps the thread for a later run.
func (s *session) finish(L *lua.LState) int {
	outcome := L.Get(1)
	if outcome == queued {
		s.mustSend = true
		outcome = lua.LTrue
	}
	result, err := ParseResult([]lua.LValue{outcome, L.Get(2), L.Get(3), L.Get(4)})
	if err != nil {
		L.RaiseError("%v", err)
	}
	s.verdict = result
	s.phase = finished
	return L.Yield()
}

// takeAwaited returns the data that the probe waits for, or why it will not get it. It reports false if that is open.
func (s *session) takeAwaited() (data string, isDecided bool, err error) {
	data, isDecided, err = s.input.Cut(s.awaited, stdlib.MaxReceived)
	if isDecided || s.input.End == nil {
		return data, isDecided, err
	}
	s.hasMismatched = len(s.input.Data) > 0
	return "", true, s.input.EndFailure()
}

// advance continues a probe that waits, if its receive is decided. It always passes all three results of that call,
// because gopher-lua does not add the missing ones.
func (s *session) advance() {
	data, isDecided, err := s.takeAwaited()
	failure, hasFailed := errors.AsType[*host.Failure](err)
	switch {
	case hasFailed:
		s.resume(lua.LNil, lua.LString(failure.Reason), lua.LString(failure.Cause))
	case isDecided:
		s.resume(lua.LString(data), lua.LNil, lua.LNil)
	}
}

// resume runs the probe until it waits or ends.
func (s *session) resume(values ...lua.LValue) {
	err := sharedInterpreter().resume(s, values...)
	if err != nil {
		s.thread = nil
		s.verdict = resultOf(err)
		s.phase = finished
	}
}

// resultOf returns the result for an error that has ended a probe. Anything but a failure, such as that of try, is a
// fault of the probe, and says nothing about the server.
func resultOf(err error) check.Result {
	failure, isFailure := causeOf(err).(*host.Failure)
	if isFailure {
		return failure.Result()
	}
	return check.Result{Outcome: check.Unknown, Cause: check.Script, Reason: textfmt.OneLine(err.Error())}
}

// causeOf returns the Go error that Lua code has raised, or else err itself.
func causeOf(err error) error {
	raised, isRaised := errors.AsType[*lua.ApiError](err)
	if !isRaised {
		return err
	}
	object, isObject := raised.Object.(*lua.LUserData)
	if !isObject {
		return err
	}
	cause, _ := object.Value.(error)
	return cause
}
