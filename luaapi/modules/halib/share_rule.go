package halib

import (
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/object"
)

// RuleTimeout is short, because all verdicts wait for the rule.
const RuleTimeout = time.Second

// Verdict reads what a rule has returned.
func Verdict(results []lua.LValue) (state model.State, err error) {
	if len(results) == 0 || results[0] == lua.LNil {
		return model.StateUnknown, nil
	}
	err = state.UnmarshalText([]byte(results[0].String()))
	if err != nil || state > model.StateDown {
		return model.StateUnknown, fmt.Errorf(`want "up", "down" or nil, got %s`, args.Show(results[0]))
	}
	return state, nil
}

type voteView struct{ Director, State, Reason string }

// String returns the result of tostring in Lua.
func (v voteView) String() string { return v.Director + ": " + v.State }

// VoteList returns the argument of a rule.
func VoteList(L *lua.LState, votes []model.Opinion) lua.LValue {
	counts := map[model.State]int{model.StateUp: 0, model.StateDown: 0, model.StateUnknown: 0}
	list := object.List(L, votes, func(o model.Opinion) lua.LValue {
		counts[o.State]++
		return object.View(L, "vote", voteView{o.Director, o.State.String(), o.Reason})
	})
	for state, n := range counts {
		L.SetField(list, state.String(), lua.LNumber(n))
	}
	return list
}
