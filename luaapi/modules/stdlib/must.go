package stdlib

import (
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/host"
)

// A fallibleResult is a result of the module http or exec, which has the field ok in Lua.
type fallibleResult interface {
	// failure says why ok is false, with the cause that check.http or check.exec would give. It quotes no argument,
	// path, query, body or standard output, because these may hold a secret.
	failure() *host.Failure
}

// NewMust returns the Lua function must. It is try, except that it also fails for a result of http or exec whose field
// ok is false.
func NewMust(L *lua.LState) lua.LGFunction {
	try := host.NewTry(L).GFunction
	return func(L *lua.LState) int {
		result, hasFailed := failedResult(L, L.Get(1))
		if !hasFailed {
			return try(L)
		}
		if stream, isStream := result.(*httpStream); isStream {
			// The caller never gets the stream, so a loop that retries with pcall could not close it.
			stream.close(errStreamClosed)
		}
		L.Error(&lua.LUserData{Value: result.failure(), Metatable: lua.LNil}, 0)
		return 0
	}
}

// failedResult returns the result that a Lua value holds, and whether there is one whose field ok is false.
func failedResult(L *lua.LState, value lua.LValue) (result fallibleResult, hasFailed bool) {
	view, isObject := value.(*lua.LUserData)
	if !isObject {
		return nil, false
	}
	result, isResult := view.Value.(fallibleResult)
	if !isResult {
		return nil, false
	}
	// Reading the field as Lua code does tells luavs test --faults that the policy depends on it.
	return result, L.GetField(view, "ok") == lua.LFalse
}

// failureOfResult is the [misuse.Examiner] for the results of http and exec.
func failureOfResult(L *lua.LState, value lua.LValue) *host.Failure {
	result, hasFailed := failedResult(L, value)
	if !hasFailed {
		return nil
	}
	return result.failure()
}

func (r HTTPResult) failure() *host.Failure { return statusFailure(hostOfURL(r.URL), r.Status) }

func (s *httpStream) failure() *host.Failure {
	return statusFailure(s.request.host(), s.response.StatusCode)
}

func statusFailure(server string, status int) *host.Failure {
	return &host.Failure{Cause: check.Status, Reason: fmt.Sprintf("%s: status %d", server, status)}
}

func (r ExecResult) failure() *host.Failure {
	f := &host.Failure{Cause: check.Exit, Reason: fmt.Sprintf("%s: exit code %d", r.program, r.Code)}
	if r.Signal != lua.LNil {
		f = &host.Failure{Cause: check.Signal, Reason: fmt.Sprintf("%s: killed by %v", r.program, r.Signal)}
	}
	if tail := stderrTail(r.Stderr); tail != "" {
		f.Reason += ": " + tail
	}
	return f
}

// maxStderrTail is in bytes. It leaves room for the program and its exit code in the reason of a check.
const maxStderrTail = 150

// stderrTail returns the end of a program's standard error as one printable line. The error is usually there, after
// any banners and warnings.
func stderrTail(stderr string) string {
	const ellipsis = "..."
	tail := strings.TrimSpace(stderr)
	if excess := len(tail) - maxStderrTail; excess > 0 {
		tail = ellipsis + tail[excess+len(ellipsis):]
	}
	// The cut may have split a character.
	words := strings.Fields(strings.ToValidUTF8(tail, ""))
	return textfmt.Printable(strings.Join(words, " "), maxStderrTail)
}
