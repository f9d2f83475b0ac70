package stdlib

import (
	"fmt"
	"net/http"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// A fallibleResult is a result of the module http or exec, which has the field ok in Lua.
type fallibleResult interface {
	// failure says why ok is false, with the cause that check.http or check.exec would give. It quotes no argument,
	// path, query, body or standard output, because these may hold a secret. Only in a check does it quote standard error.
	failure(*lua.LState) *host.Failure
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
		L.Error(&lua.LUserData{Value: result.failure(L), Metatable: lua.LNil}, 0)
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
	return result.failure(L)
}

// mayHaveWorked reports whether a value is a result of http or exec that shows a success, or a timeout on the way.
func mayHaveWorked(value lua.LValue) bool {
	view, isObject := value.(*lua.LUserData)
	if !isObject {
		return false
	}
	switch r := view.Value.(type) {
	case ExecResult:
		return r.OK
	case HTTPResult:
		return r.OK || r.Status == http.StatusGatewayTimeout
	case *httpStream:
		return isSuccess(r.response.StatusCode) || r.response.StatusCode == http.StatusGatewayTimeout
	}
	return false
}

func (r HTTPResult) failure(*lua.LState) *host.Failure {
	return statusFailure(hostOfURL(r.URL), r.Status)
}

func (s *httpStream) failure(*lua.LState) *host.Failure {
	return statusFailure(s.request.host(), s.response.StatusCode)
}

func statusFailure(server string, status int) *host.Failure {
	return &host.Failure{Cause: check.Status, Reason: fmt.Sprintf("%s: status %d", server, status)}
}

func (r ExecResult) failure(L *lua.LState) *host.Failure {
	f := &host.Failure{Cause: check.Exit, Reason: fmt.Sprintf("%s: exit code %d", r.call.program, r.Code)}
	if r.Signal != lua.LNil {
		f = &host.Failure{Cause: check.Signal, Reason: fmt.Sprintf("%s: killed by %v", r.call.program, r.Signal)}
	}
	if !host.IsCheckFunction(vm.Context(L)) {
		LogOutput(L, r)
		return f
	}
	if tail := tailOf(r.Stderr, maxCheckOutput); tail != "" {
		f.Reason += ": " + tail
	}
	return f
}
