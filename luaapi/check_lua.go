package luaapi

import (
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/luaapi/args"
	"luavs/luaapi/checkspec"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/fingerprint"
	"luavs/luaapi/vm"
)

// readScriptCheck reads check.lua { function(rs) ... end, every = ... }.
func readScriptCheck(f *args.Fields, c *checkObject) {
	c.Timing, c.ID = checkspec.ReadTiming(f, "check.lua"), "lua"
	items := f.List()
	if len(items) == 1 {
		c.script, _ = items[0].(*lua.LFunction)
	}
	if c.script == nil {
		f.Mistake("", `want one function, as in check.lua { every = "5s", function(rs) return true end }`)
	}
}

// scriptCheck is a probe that calls a function of the policy.
type scriptCheck struct {
	rs       *realServer
	f        *lua.LFunction
	defined  *definedCheck // nil for check.lua
	declared *checkObject

	options *lua.LTable // the second argument for a defined kind; guarded by the VM lock
}

// IsScript reports whether a probe runs Lua code of its policy.
func IsScript(probe checks.Check) bool {
	_, ok := probe.(*scriptCheck)
	return ok
}

// OwnScript names a probe whose function the policy has written, as in "check.lua at web.lua:3". It returns "" for the
// checks of LuaVS.
func OwnScript(probe checks.Check) string {
	c, ok := probe.(*scriptCheck)
	if !ok || !fingerprint.IsPolicyCode(c.f) {
		return ""
	}
	return fmt.Sprintf("%s at %v", c.kind(), c.declared.at)
}

func (c *scriptCheck) kind() string {
	if c.defined != nil {
		return "check." + c.defined.kind
	}
	return "check.lua"
}

// Check implements [checks.Check].
func (c *scriptCheck) Check(ctx context.Context, t checks.Target) checks.Result {
	secrets, err := c.defined.currentSecrets()
	if err != nil {
		return checks.Result{Outcome: checks.Unknown, Cause: checks.Local, Reason: checks.OneLine(err.Error())}
	}
	return c.rs.rt.runCheckFunction(ctx, c.kind(), c.rs, c.f, func(L *lua.LState, rs lua.LValue) []lua.LValue {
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
	})
}

// runCheckFunction calls a function of the policy that returns a check result. What
// names it in messages. An error of the function says nothing about the server: the
// result is unknown then.
func (rt *runtime) runCheckFunction(ctx context.Context, what string, rs *realServer, f *lua.LFunction,
	arguments func(L *lua.LState, rs lua.LValue) []lua.LValue) checks.Result {
	var result checks.Result
	name := func() string {
		if rs.tracked {
			return fmt.Sprintf("%s of track %s", what, rs.name)
		}
		return fmt.Sprintf("%s of %v in %v", what, rs.dest.Addr, rs.service)
	}
	begun := false
	ctx, progress := host.WithProgress(withDeadlineFor(ctx, f))
	err := rt.Call(ctx, f, func(L *lua.LState) []lua.LValue {
		begun = true
		return arguments(L, rt.objects.servers.Object(L, rs))
	}, func(_ *lua.LState, results []lua.LValue) (err error) {
		result, err = checkspec.ParseResult(results)
		return err
	})
	switch {
	case err == nil:
		rt.LogResultIn(&rt.checkErrors, name, nil)
		return result
	case begun && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Reason: checks.OneLine(progress.TimeoutReason(ctx))}
	case errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrCanceled):
		return checks.Result{Outcome: checks.Unknown, Cause: checks.Local, Reason: err.Error()}
	}
	var failed *host.Failure
	if errors.As(err, &failed) {
		rt.LogResultIn(&rt.checkErrors, name, nil)
		return failed.Result()
	}
	rt.LogResultIn(&rt.checkErrors, name, err)
	return checks.Result{Outcome: checks.Unknown, Cause: checks.Script, Reason: checks.OneLine(err.Error())}
}

// withDeadlineFor lets the calls of a check's function know its deadline. The checks of LuaVS fail as soon as a call
// does, so they need no time after it.
func withDeadlineFor(ctx context.Context, f *lua.LFunction) context.Context {
	if fingerprint.IsPolicyCode(f) {
		return host.WithScriptDeadline(ctx)
	}
	return host.WithCheckDeadline(ctx)
}
