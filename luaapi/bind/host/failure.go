package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/clock/pausable"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/lua/vm"
)

// A Failure is an error outside the policy, such as a refused connection, with its
// cause. Lua functions return its reason and its cause; try ends the task with it.
type Failure struct {
	Cause  check.Cause
	Reason string

	// Killed is as in [check.Result].
	Killed bool
}

// Error returns the reason.
func (f *Failure) Error() string { return f.Reason }

// Result returns the check result for a check that ends with this failure. A local
// failure says nothing about the server: the result is unknown.
func (f *Failure) Result() check.Result {
	outcome := check.Fail
	if f.Cause == check.Local {
		outcome = check.Unknown
	}
	return check.Result{Outcome: outcome, Cause: f.Cause, Reason: textfmt.OneLine(f.Reason), Killed: f.Killed}
}

// ReturnError returns nil and the reason to Lua, and the cause if there is one.
func ReturnError(L *lua.LState, err error) int {
	L.Push(lua.LNil)
	L.Push(lua.LString(err.Error()))
	var f *Failure
	if errors.As(err, &f) {
		noteFailure(vm.Context(L), f)
		L.Push(lua.LString(f.Cause))
		return 3
	}
	return 2
}

// noteFailure records a failed call if its task works for a health check.
func noteFailure(ctx context.Context, f *Failure) {
	rememberKill(ctx, f)
	if _, isOfCheck := CheckDeadline(ctx); isOfCheck {
		pausable.Of(ctx).NoteFailure()
	}
}

// ValidCauses are the causes that Lua code can return.
var ValidCauses = []string{
	string(check.Body), string(check.Local), string(check.Protocol), string(check.Refused),
	string(check.Status), string(check.TLS), string(check.Timeout), string(check.Unreachable),
	string(check.Verdict),
}

// ReadFailure returns the failure for a reason and a cause, both of which may be nil.
func ReadFailure(reason, cause lua.LValue) (*Failure, error) {
	f := &Failure{Cause: check.Verdict, Reason: "no reason given"}
	if lua.LVCanConvToString(reason) {
		f.Reason = reason.String()
	}
	if cause == lua.LNil {
		return f, nil
	}
	word := lua.LVAsString(cause)
	if !slices.Contains(ValidCauses, word) {
		return nil, errors.New("unknown cause " + args.Show(cause) + args.Hint(word, ValidCauses))
	}
	f.Cause = check.Cause(word)
	return f, nil
}

// NewTry returns the Lua function try(value, reason, cause). It returns its arguments,
// unless the value is nil or false: then it ends the task with a [Failure]. Lua code that
// catches it gets the reason as a string.
func NewTry(L *lua.LState) *lua.LFunction {
	return L.NewFunction(func(L *lua.LState) int {
		if lua.LVAsBool(L.Get(1)) {
			return L.GetTop()
		}
		raised := vm.AsRaised(L, L.Get(2))
		passesOnCaughtError := raised != L.Get(2) && L.Get(3) == lua.LNil
		if passesOnCaughtError {
			L.Error(raised, 0)
		}
		f, err := ReadFailure(L.Get(2), L.Get(3))
		if err != nil {
			L.RaiseError("try: %v", err)
		}
		f.Killed = passesOnKill(vm.Context(L), f)
		L.Error(&lua.LUserData{Value: f, Metatable: lua.LNil}, 0)
		return 0
	})
}

// NetworkFailure returns the error of a connection as one line, with its cause. The result is nil or a [*Failure].
func NetworkFailure(err error, timeout time.Duration) error {
	switch {
	case err == nil:
		return nil
	case IsConnectionLost(err):
		return &Failure{Cause: check.Unreachable, Reason: "the connection is lost: the server has stopped responding"}
	case IsTimeout(err):
		return NoAnswer(timeout, "")
	case errors.Is(err, net.ErrClosed):
		return &Failure{Cause: check.Local, Reason: "the connection is closed"}
	case errors.Is(err, io.EOF):
		return &Failure{Cause: check.Protocol, Reason: "the server closed the connection"}
	}
	cause, reason := check.Blame(err)
	return &Failure{Cause: cause, Reason: reason}
}

// NoAnswer returns the failure of a call that has timed out. The note is appended to its reason.
func NoAnswer(timeout time.Duration, note string) error {
	return &Failure{Cause: check.Timeout, Reason: fmt.Sprintf("no answer within %v%s", timeout, note)}
}

// IsTimeout reports whether an error calls itself a timeout.
func IsTimeout(err error) bool {
	var timedOut net.Error
	return errors.As(err, &timedOut) && timedOut.Timeout()
}

// IsConnectionLost reports whether the kernel has given up a connection. Go calls that a timeout too, but the call
// still had time, and a script must not wait on that connection again.
func IsConnectionLost(err error) bool { return errors.Is(err, syscall.ETIMEDOUT) }
