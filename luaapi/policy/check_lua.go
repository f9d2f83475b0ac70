package policy

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/clock/pausable"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/checklib"
	"luavs/luaapi/modules/stdlib"
)

// A check can run a Lua function, as its probe or to evaluate a response. A bug in that code takes no server down.

// readScriptCheck reads check.lua { function(rs) ... end, every = ... }.
func readScriptCheck(f *args.Fields, c *checkObject) {
	c.ID = "lua"
	c.Timing = checklib.ReadTiming(f, "check.lua")
	c.WaitForBusyServer()
	if len(f.List()) == 1 {
		c.script = f.FirstFunction()
	}
	if c.script == nil {
		f.Mistake("", `want one function, as in check.lua { every = "5s", function(rs) return true end }`)
	}
}

// serverCode is the Lua function of a check, as it runs for one server.
type serverCode struct {
	rs *realServer
	f  *lua.LFunction

	// declared is the declaration from which the check was built.
	declared *checkObject

	// identity is nil for a kind from check.define, and for a tracked check with a name.
	identity *identity.Declaration
}

// codeOf returns the Lua function that a check runs, or nil.
func codeOf(c model.Check) *serverCode {
	if evaluator, ok := c.Evaluator.(*responseFunction); ok {
		return &evaluator.serverCode
	}
	if probe, ok := c.Probe.(*scriptCheck); ok {
		return &probe.serverCode
	}
	return nil
}

// A scriptCheck is a probe that checks one server by calling a Lua function. It runs check.lua, and the kinds of check
// that check.define has created.
type scriptCheck struct {
	serverCode

	// defined holds the settings for a kind from check.define. It is nil for check.lua.
	defined *definedCheck

	// options is the table of settings that f receives if defined is set. It is created at the first run and then
	// reused. The VM lock guards it.
	options *lua.LTable
}

// IsScript reports whether a probe runs Lua code, whether that is built in or written by the user.
func IsScript(probe check.Check) bool {
	_, ok := probe.(*scriptCheck)
	return ok
}

// OwnScript describes a probe that runs Lua code written by the user, as in "check.lua at web.lua:3". It returns "" for
// built-in checks.
func OwnScript(probe check.Check) string {
	c, ok := probe.(*scriptCheck)
	if !ok || !callback.IsPolicyCode(c.f) {
		return ""
	}
	return fmt.Sprintf("%s at %v", c.declared.kind, c.declared.at)
}

// TakesTurns implements [pausable.Script].
func (c *scriptCheck) TakesTurns() {}

// Check implements [check.Check].
func (c *scriptCheck) Check(ctx context.Context, t check.Target) check.Result {
	// For check.lua {...}, c.defined is nil and there are no secrets.
	secrets, err := c.defined.currentSecrets()
	if err != nil {
		return check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: textfmt.OneLine(err.Error())}
	}

	arguments := func(L *lua.LState, rs lua.LValue) []lua.LValue {
		c.rs.updateName(t.Name)
		if c.defined == nil {
			return []lua.LValue{rs}
		}
		if c.options == nil {
			c.options = c.defined.settingsTable(L)
		}
		for name, secret := range secrets {
			c.options.RawSetString(name, lua.LString(secret))
		}
		c.defined.setTarget(L, c.options, t)
		return []lua.LValue{rs, c.options}
	}
	return c.rs.rt.runCheckFunction(ctx, c.declared.kind, c.rs, c.f, arguments)
}

// runCheckFunction calls a Lua function that checks the server rs, and converts what it returns to a check result. The
// function arguments builds the arguments from the Lua object for rs, and what names the check in the log.
//
// A timeout or a failed network call is a failure of the server. Any other error is a fault of the Lua code or of the
// director, and says nothing about the server, so its outcome is unknown.
func (rt *runtime) runCheckFunction(
	ctx context.Context, what string, rs *realServer, f *lua.LFunction,
	arguments func(L *lua.LState, rs lua.LValue) []lua.LValue,
) (result check.Result) {
	defer func() { rt.overload.noteCheck(pausable.Of(ctx), result) }()
	name := func() string {
		if rs.tracked {
			return fmt.Sprintf("%s of track %s", what, rs.name)
		}
		return fmt.Sprintf("%s of %v in %v", what, rs.dest.Addr, rs.service)
	}

	// If the deadline passes before the function starts, the server is not to blame.
	hasStarted := false
	start := func(L *lua.LState) []lua.LValue {
		hasStarted = true
		return arguments(L, rs.object(L))
	}
	readResults := func(L *lua.LState, results []lua.LValue) (err error) {
		result, err = checklib.ParseResult(withCaughtFailure(L, results))
		return err
	}

	ctx, progress := host.WithProgress(withDeadlineFor(ctx, f))
	err := rt.Call(ctx, f, start, readResults)
	switch {
	case err == nil:
		rt.LogResultIn(&rt.checkErrors, name, nil)
		return progress.WithContact(result)
	case hasStarted && errors.Is(ctx.Err(), context.DeadlineExceeded):
		reason := textfmt.OneLine(progress.TimeoutReason(ctx))
		return progress.WithContact(check.Result{Outcome: check.Fail, Cause: check.Timeout, Reason: reason})
	case errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrCanceled):
		return check.Result{Outcome: check.Unknown, Cause: check.Local, Reason: err.Error()}
	}

	var failedCall *host.Failure
	if errors.As(err, &failedCall) {
		// The Lua code itself has worked, so an earlier error of it is cleared.
		rt.LogResultIn(&rt.checkErrors, name, nil)
		return progress.WithContact(failedCall.Result())
	}
	rt.LogResultIn(&rt.checkErrors, name, err)
	return check.Result{Outcome: check.Unknown, Cause: check.Script, Reason: textfmt.OneLine(err.Error())}
}

// withCaughtFailure restores the failure of try in the results of "return pcall(f)", so that its cause is not lost.
func withCaughtFailure(L *lua.LState, results []lua.LValue) []lua.LValue {
	const outcomeAndReason = 2
	if len(results) != outcomeAndReason || results[0] != lua.LFalse {
		return results
	}
	return []lua.LValue{lua.LFalse, vm.AsRaised(L, results[1])}
}

// withDeadlineFor returns a context that tells the network calls of a check function the deadline of the check. In a
// check with a long timeout, the calls of the user's own code time out slightly earlier, so that the code can still
// handle the error. A built-in check fails as soon as one of its calls does, so it needs no such margin.
func withDeadlineFor(ctx context.Context, f *lua.LFunction) context.Context {
	switch {
	case callback.IsPolicyCode(f):
		return host.WithScriptDeadline(ctx)
	case isLibraryCode(f):
		return host.WithBuiltInDeadline(ctx)
	}
	return host.WithCheckDeadline(ctx)
}

// checkTimeLeft implements time_left() for built-in checks. It returns the seconds until the running check times out,
// or nil if it has no deadline.
func checkTimeLeft(L *lua.LState) int {
	deadline, ok := host.CheckDeadline(vm.Context(L))
	if !ok {
		return 0
	}
	L.Push(lua.LNumber(time.Until(deadline).Seconds()))
	return 1
}

// A responseFunction is the [model.Evaluator] that calls the function of check.http, check.https, check.tcp or
// check.udp for one server.
type responseFunction struct {
	serverCode

	// degradedWeight is the field degraded_weight of the check.
	degradedWeight check.Advice
}

// String describes the function, as in "the function of check.http at web.lua:3".
func (c *responseFunction) String() string {
	return fmt.Sprintf("the function of %s at %v", c.declared.kind, c.declared.at)
}

// HistoryKey is what monitor.HistoryKey returns for the check. Editing the function keeps it, and editing a setting
// changes it, as for any built-in check.
func (c *responseFunction) HistoryKey() string {
	if c.identity == nil {
		return ""
	}
	return c.declared.ID + " " + c.identity.Key()
}

// Evaluate implements [model.Evaluator].
func (c *responseFunction) Evaluate(ctx context.Context, t check.Target, passed check.Result) check.Result {
	arguments := func(L *lua.LState, rs lua.LValue) []lua.LValue {
		c.rs.updateName(t.Name)
		if isHTTP(passed.Response) {
			return []lua.LValue{stdlib.CheckedResponse(L, passed.Response, passed.Took), rs}
		}
		return []lua.LValue{lua.LString(passed.Response.Body), rs}
	}
	result := c.rs.rt.runCheckFunction(ctx, c.declared.kind, c.rs, c.f, arguments)
	return c.withFindingsOf(passed, result)
}

func isHTTP(response *check.Response) bool { return response.Status != 0 }

// withFindingsOf adds to the result of the function what the probe has found, and the function cannot know.
func (c *responseFunction) withFindingsOf(passed, result check.Result) check.Result {
	result.Expires = passed.Expires
	if result.Outcome == check.Pass && passed.Outcome == check.Degraded {
		result.Outcome = check.Degraded
		result.Cause = passed.Cause
		result.Reason = passed.Reason
	}
	if result.Outcome == check.Degraded && passed.Outcome == check.Degraded {
		result.Advice = c.adviceWhileDegraded(result.Advice)
	}
	if result.Outcome == check.Fail {
		// The server has responded, whatever has become of a connection that the function has opened.
		result.Contact = check.Accepted
	}

	hasPassed := result.Outcome == check.Pass || result.Outcome == check.Degraded
	if !hasPassed && isHTTP(passed.Response) {
		// If the function has tried to decode the body as JSON, its reason has the note already.
		note := check.CompressionNote(passed.Response.Header().Get("Content-Encoding"))
		result.Reason = textfmt.OneLine(strings.TrimSuffix(result.Reason, note) + note)
	}
	return result
}

// adviceWhileDegraded returns the advice for a server that the probe has found degraded. The field degraded_weight wins,
// because the server has asked for fewer clients, unless the function gives it fewer still. A percentage scales the weight
// that the function sets, since the declared one may be on quite another scale.
func (c *responseFunction) adviceWhileDegraded(ofFunction check.Advice) check.Advice {
	if c.degradedWeight.Kind == check.NoAdvice || ofFunction.Kind == check.NoAdvice {
		return ofFunction
	}
	if c.degradedWeight.Kind == check.ScaleWeight && ofFunction.Kind == check.SetWeight {
		return check.Advice{Kind: check.SetWeight, Value: c.weightWith(ofFunction, c.degradedWeight)}
	}
	if c.weightWith(ofFunction) < c.weightWith(c.degradedWeight) {
		return ofFunction
	}
	return c.degradedWeight
}

// weightWith returns what advice makes of the server's declared weight.
func (c *responseFunction) weightWith(all ...check.Advice) int {
	sum := model.NewWeightSum(c.rs.dest.Weight)
	for _, advice := range all {
		sum.Add(advice)
	}
	return sum.Weight()
}
