package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// readFunction reads notify.call { function(message) ... end }. It is a [receiverReader]. A function has no identity
// that would survive a reload, so the result is always empty.
func readFunction(f *args.Fields, n *Notifier) (identity string) {
	readBatching(f, n)
	items := f.List()
	if len(items) != 1 || items[0].Type() != lua.LTFunction {
		f.Mistake("", "want one function, as in notify.call { function(message) print(message.subject) end }")
		return ""
	}
	call := n.holdFunction(f, items[0].(*lua.LFunction))
	n.sendToReceiver = func(ctx context.Context, m notification) error {
		return call(ctx, m, func(_ *lua.LState, results []lua.LValue) error { return failureIn(results) })
	}
	return ""
}

// A luaCaller passes a message to a function of the policy, and the results of that function to read.
type luaCaller func(ctx context.Context, m notification, read func(*lua.LState, []lua.LValue) error) error

// holdFunction returns a caller whose calls count as running work, so that reload_grace lets them finish. They are not
// listed, because an interrupted delivery is repeated and needs no warning.
func (n *Notifier) holdFunction(f *args.Fields, function *lua.LFunction) luaCaller {
	policy := vm.Of(f.State())
	policy.Hold(n, function)
	return func(delivery context.Context, m notification, read func(*lua.LState, []lua.LValue) error) error {
		ctx, item := n.host.Work.Begin(delivery, work.Run{Origin: model.WorkOrigin{ID: n.String()}}, work.Unlisted())
		defer item.End()
		// A run stops following its parent at a reload, but the timeout of the delivery still applies.
		stopFollowing := context.AfterFunc(delivery, func() { item.End() })
		defer stopFollowing()

		err := policy.Do(misuse.StopAtDropped(ctx, misuse.ResultsRead), func(L *lua.LState) error {
			results, err := vm.Call(L, function, m.table(L))
			if err != nil {
				return err
			}
			return read(L, results)
		})
		if err != nil {
			return functionError{err}
		}
		return nil
	}
}

// firstTwo returns the first two results of a Lua function. As in Lua, a missing result is nil.
func firstTwo(results []lua.LValue) (first, second lua.LValue) {
	padded := append(results, lua.LNil, lua.LNil)
	return padded[0], padded[1]
}

// failureIn interprets the results of the function of notify.call. The delivery has failed if the function returns
// false, nil with a reason, or an unsuccessful result of the modules exec and http. Returning nothing is a success.
func failureIn(results []lua.LValue) error {
	first, second := firstTwo(results)
	hasReason := lua.LVIsFalse(first) && second != lua.LNil
	switch {
	case first == lua.LTrue:
		// The function may have used pcall, which puts true before the real results.
		return failureAfterPcall(results[1:])
	case hasReason:
		return cmp.Or(failureOf(second), errors.New(second.String()))
	case first == lua.LFalse:
		return errors.New("the function returned false")
	}
	return failureOf(first)
}

// failureAfterPcall interprets the results that follow a first result of true. Nil with a reason is a failure, as when
// http.post cannot connect. A false is not a failure here, because a function that does not use pcall may return true,
// false to mean something else.
func failureAfterPcall(results []lua.LValue) error {
	result, _ := firstTwo(results)
	if result == lua.LNil {
		return failureIn(results)
	}
	return failureOf(result)
}

// failureOf returns an error if v is an unsuccessful result of the modules exec and http, and nil for any other value.
func failureOf(v lua.LValue) error {
	view, ok := v.(*lua.LUserData)
	if !ok {
		return nil
	}
	switch result := view.Value.(type) {
	case stdlib.ExecResult:
		return execFailure(result)
	case stdlib.HTTPResult:
		return httpFailure(result)
	}
	return nil
}

func execFailure(r stdlib.ExecResult) error {
	if r.OK {
		return nil
	}
	output := excerpt(cmp.Or(r.Stderr, r.Stdout))
	if r.Signal != lua.LNil {
		return fmt.Errorf("the program was killed by %v%s", r.Signal, output)
	}
	return fmt.Errorf("the program exited with code %d%s", r.Code, output)
}

func httpFailure(r stdlib.HTTPResult) error {
	if !r.OK {
		return &statusError{
			status:     r.Status,
			excerpt:    excerpt(r.Body, urlSecrets(r.URL)...),
			retryAfter: retryAfterOf(r.URL, stdlib.HeaderOf(r).Get),
		}
	}
	if stdlib.BecameGet(r) {
		return errors.New("a redirect turned the request into a GET without the message; use the final URL")
	}
	return nil
}
