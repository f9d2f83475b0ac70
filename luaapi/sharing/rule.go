package sharing

import (
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/health"
	"luavs/engine/share"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/object"
	"luavs/luaapi/vm"
)

// ruleTimeout is short, because all verdicts wait for the rule.
const ruleTimeout = time.Second

// Rule returns a function of a policy as [share.Spec.Rule]. Ended gets the error of each call, or nil.
func Rule(policy *vm.VM, f *lua.LFunction, ended func(error)) func(context.Context, []share.Opinion) (health.State, error) {
	policy.Hold(f, f)
	return func(ctx context.Context, votes []share.Opinion) (state health.State, err error) {
		limited, cancel := context.WithTimeout(ctx, ruleTimeout)
		defer cancel()
		err = policy.Do(limited, func(L *lua.LState) error {
			results, err := vm.Call(L, f, voteList(L, votes))
			if len(results) > 0 && results[0] != lua.LNil && (state.UnmarshalText([]byte(results[0].String())) != nil || state > health.StateDown) {
				return host.WithPosition(f, fmt.Errorf(`want "up", "down" or nil, got %s`, args.Show(results[0])))
			}
			return err
		})
		if limited.Err() != nil && ctx.Err() == nil {
			err = fmt.Errorf("no answer within %v", ruleTimeout)
		}
		ended(err)
		return state, err
	}
}

type voteView struct{ Director, State, Reason string }

func voteList(L *lua.LState, votes []share.Opinion) lua.LValue {
	counts := map[health.State]int{health.StateUp: 0, health.StateDown: 0, health.StateUnknown: 0}
	list := object.List(L, votes, func(o share.Opinion) lua.LValue {
		counts[o.State]++
		return object.View(L, "vote", voteView{o.Director, o.State.String(), o.Reason})
	})
	for state, n := range counts {
		L.SetField(list, state.String(), lua.LNumber(n))
	}
	return list
}
