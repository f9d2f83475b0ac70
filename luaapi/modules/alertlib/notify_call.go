package alertlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/alert/notify"
	"luavs/engine/model"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// readCall reads notify.call { function(message) ... end }. It is a [receiverReader]. A function has no address that
// would survive a reload, so that result is always empty.
func readCall(f *args.Fields, n *Notifier, s *notify.Settings) (to notify.Receiver, address string) {
	readBatching(f, s)
	var call luaCaller
	items := f.List()
	if len(items) == 1 && items[0].Type() == lua.LTFunction {
		call = n.holdFunction(f, items[0].(*lua.LFunction))
	} else {
		f.Mistake("", "want one function, as in notify.call { function(message) print(message.subject) end }")
	}
	send := func(ctx context.Context, m notify.Notification) error {
		return call(ctx, m, failureIn)
	}
	return notify.Function(send), ""
}

// A luaCaller passes a message to a function of the policy, and the results of that function to read.
type luaCaller func(ctx context.Context, m notify.Notification, read func(*lua.LState, []lua.LValue) error) error

// holdFunction returns a caller whose calls count as running work, so that reload_grace lets them finish. They are not
// listed, because an interrupted delivery is repeated and needs no warning.
func (n *Notifier) holdFunction(f *args.Fields, function *lua.LFunction) luaCaller {
	policy := vm.Of(f.State())
	policy.Hold(n, function)
	return func(delivery context.Context, m notify.Notification, read func(*lua.LState, []lua.LValue) error) error {
		ctx, item := n.host.Work.Begin(delivery, work.Run{Origin: model.WorkOrigin{ID: n.String()}}, work.Unlisted())
		defer item.End()
		// A run stops following its parent at a reload, but the timeout of the delivery still applies.
		stopFollowing := context.AfterFunc(delivery, func() { item.End() })
		defer stopFollowing()

		err := policy.Do(misuse.StopAtDropped(ctx, misuse.ResultsRead), func(L *lua.LState) error {
			results, err := vm.Call(L, function, notificationTable(L, m))
			if err != nil {
				return err
			}
			return read(L, results)
		})
		if errors.Is(err, vm.ErrCanceled) || errors.Is(err, vm.ErrClosed) {
			err = stoppedError{err}
		}
		if err != nil {
			return notify.FunctionError{Err: err}
		}
		return nil
	}
}

// A stoppedError says that the VM has ended a function through no fault of its own. It matches [notify.ErrCanceled].
type stoppedError struct{ error }

func (e stoppedError) Unwrap() []error { return []error{e.error, notify.ErrCanceled} }

// notificationTable returns a notification as a Lua table, with the same keys as its JSON form.
func notificationTable(L *lua.LState, m notify.Notification) *lua.LTable {
	table := object.StringTable(L, map[string]string{
		"kind":     m.Kind,
		"subject":  m.Subject,
		"text":     m.Text,
		"host":     m.Host,
		"policy":   m.Policy,
		"key":      m.Key,
		"severity": string(m.Severity),
		"service":  m.Service,
		"server":   m.Server,
	})
	alerts := object.List(L, m.Alerts, func(a notify.Alert) lua.LValue { return alertTable(L, a) })
	table.RawSetString("alerts", alerts)
	return table
}

// alertTable returns an alert as a Lua table, with the same keys as its JSON form.
func alertTable(L *lua.LState, a notify.Alert) *lua.LTable {
	return object.StringTable(L, map[string]string{
		"kind":     a.Kind,
		"name":     string(a.Name),
		"key":      a.Key,
		"severity": string(a.Severity),
		"service":  a.Service,
		"server":   a.Server,
		"director": a.Director,
		"summary":  a.Summary,
	})
}

// firstTwo returns the first two results of a Lua function. As in Lua, a missing result is nil.
func firstTwo(results []lua.LValue) (first, second lua.LValue) {
	padded := append(results, lua.LNil, lua.LNil)
	return padded[0], padded[1]
}

// failureIn interprets the results of the function of notify.call. The delivery has failed if the function returns
// false, nil with a reason, or an unsuccessful result of the modules exec and http. Returning nothing is a success.
func failureIn(L *lua.LState, results []lua.LValue) error {
	first, second := firstTwo(results)
	hasReason := lua.LVIsFalse(first) && second != lua.LNil
	switch {
	case first == lua.LTrue:
		// The function may have used pcall, which puts true before the real results.
		return failureAfterPcall(L, results[1:])
	case hasReason:
		return cmp.Or(failureOf(L, second), errors.New(second.String()))
	case first == lua.LFalse:
		return errors.New("the function returned false")
	}
	return failureOf(L, first)
}

// failureAfterPcall interprets the results that follow a first result of true. Nil with a reason is a failure, as when
// http.post cannot connect. A false is not a failure here, because a function that does not use pcall may return true,
// false to mean something else.
func failureAfterPcall(L *lua.LState, results []lua.LValue) error {
	result, _ := firstTwo(results)
	if result == lua.LNil {
		return failureIn(L, results)
	}
	return failureOf(L, result)
}

// failureOf returns an error if v is an unsuccessful result of the modules exec and http, and nil for any other value.
func failureOf(L *lua.LState, v lua.LValue) error {
	view, ok := v.(*lua.LUserData)
	if !ok {
		return nil
	}
	switch result := view.Value.(type) {
	case stdlib.ExecResult:
		return execFailure(L, result)
	case stdlib.HTTPResult:
		return httpFailure(result)
	}
	return nil
}

func execFailure(L *lua.LState, r stdlib.ExecResult) error {
	if r.OK {
		return nil
	}
	stdlib.LogOutput(L, r)
	if r.Signal != lua.LNil {
		return fmt.Errorf("the program was killed by %v", r.Signal)
	}
	return fmt.Errorf("the program exited with code %d", r.Code)
}

func httpFailure(r stdlib.HTTPResult) error {
	if !r.OK {
		return notify.ResponseError(r.URL, r.Status, r.Body, stdlib.HeaderOf(r).Get)
	}
	if stdlib.BecameGet(r) {
		return errors.New("a redirect turned the request into a GET without the message; use the final URL")
	}
	return nil
}
