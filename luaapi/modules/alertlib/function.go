package alertlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
)

// minTimeout is how long a function may run, unless its interval is longer. Without a limit, one that hangs would
// disable its alert unnoticed.
const minTimeout = time.Minute

// defaultText is the text of an alert whose function returns none.
const defaultText = "its function returns true"

// A condition is what a run of the function has found.
type condition uint8

const (
	unknown condition = iota
	holds
	doesNotHold
)

type result struct {
	condition condition
	text      string
}

// evaluate runs the function once. After an error, the condition is unknown.
func (a *alert) evaluate(ctx context.Context, isFiring bool) (result, error) {
	timeout := max(minTimeout, a.interval)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	var found result
	arguments := func(*lua.LState) []lua.LValue { return []lua.LValue{lua.LBool(isFiring)} }
	err := a.env.Call(ctx, a.function, arguments, func(_ *lua.LState, values []lua.LValue) (err error) {
		found, err = readResult(values)
		return err
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return result{}, fmt.Errorf("its function did not return within %v", timeout)
	}
	return found, err
}

func readResult(values []lua.LValue) (result, error) {
	values = append(values, lua.LNil, lua.LNil)
	text := textfmt.OneLine(lua.LVAsString(values[1]))
	switch values[0] {
	case lua.LTrue:
		return result{condition: holds, text: cmp.Or(text, defaultText)}, nil
	case lua.LFalse:
		return result{condition: doesNotHold}, nil
	}
	got := args.Show(values[0])
	if text != "" {
		got += " (" + text + ")"
	}
	return result{}, fmt.Errorf("want true or false, got %s; the alert stays as it was", got)
}
