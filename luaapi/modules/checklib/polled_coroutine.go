package checklib

import (
	"errors"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/stdlib"
)

// This file has the side of a [session] that faces its probe.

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
