package callback

import (
	"context"
	"errors"
	"fmt"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/feed"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/vm"
)

// Call runs a function of the policy as a task. Arguments makes its arguments, and read
// reads what it returned; both hold the VM lock. An error of read gets the position of
// the function.
func (e *Env) Call(ctx context.Context, f *lua.LFunction, arguments func(*lua.LState) []lua.LValue, read func(*lua.LState, []lua.LValue) error) error {
	return e.VM.Do(ctx, func(L *lua.LState) error {
		results, err := vm.Call(L, f, arguments(L)...)
		if err != nil {
			return err
		}
		invalid := host.WithPosition(f, read(L, results))
		if invalid != nil {
			host.ReportBug(L, invalid)
		}
		return invalid
	})
}

// CallWatch calls a watch function, which fails by returning nil and a reason, or through try. Its argument is
// publish, which works only until the watch function has ended.
func (e *Env) CallWatch(ctx context.Context, f *lua.LFunction, publish lua.LGFunction) error {
	var returned error
	err := e.Call(ctx, f, func(L *lua.LState) []lua.LValue {
		task := vm.Context(L)
		return []lua.LValue{L.NewFunction(func(L *lua.LState) int {
			if task.Err() != nil {
				L.RaiseError("publish: its watch function has ended")
			}
			return publish(L)
		})}
	}, func(_ *lua.LState, results []lua.LValue) error {
		results = append(results, lua.LNil, lua.LNil)
		returned = FailureOf(results[0], results[1])
		return nil
	})
	if failure, ok := errors.AsType[*host.Failure](err); ok {
		return errors.New(textfmt.OneLine(failure.Reason))
	}
	if errors.Is(err, vm.ErrClosed) {
		return nil // the policy ends, and the registry is not at fault
	}
	if err != nil {
		return feed.Bug{Err: WithCallPath(err)}
	}
	return returned
}

// FailureOf returns the error for the Lua values nil and a reason, and nil for others.
func FailureOf(value, reason lua.LValue) error {
	if lua.LVIsFalse(value) && lua.LVCanConvToString(reason) {
		return errors.New(textfmt.OneLine(reason.String()))
	}
	return nil
}

// WithCallPath adds the chain of calls to a Lua error.
func WithCallPath(err error) error {
	var e *vm.Error
	if !errors.As(err, &e) || len(e.Traceback) < 2 {
		return err
	}
	return fmt.Errorf("%w (%s)", err, strings.Join(e.Traceback, ", from "))
}

// InvalidList returns all mistakes in a list that a function has returned as one error, or nil if there are none.
func InvalidList(mistakes []args.FieldError) error {
	if len(mistakes) == 0 {
		return nil
	}
	return fmt.Errorf("a policy function returned an invalid list: %s", args.Join(mistakes))
}
