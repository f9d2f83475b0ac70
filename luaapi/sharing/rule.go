package sharing

import (
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/health"
	"luavs/luaapi/args"
	"luavs/luaapi/object"
)

// RuleTimeout is short, because all verdicts wait for the rule.
const RuleTimeout = time.Second

// Verdict reads what a rule has returned.
func Verdict(results []lua.LValue) (state health.State, err error) {
	if len(results) == 0 || results[0] == lua.LNil {
		return health.StateUnknown, nil
	}
	err = state.UnmarshalText([]byte(results[0].String()))
	if err != nil || state > health.StateDown {
		return health.StateUnknown, fmt.Errorf(`want "up", "down" or nil, got %s`, args.Show(results[0]))
	}
	return state, nil
}

type voteView struct{ Director, State, Reason string }

// String returns the result of tostring in Lua.
func (v voteView) String() string { return v.Director + ": " + v.State }

// VoteList returns the argument of a rule.
func VoteList(L *lua.LState, votes []health.Opinion) lua.LValue {
	counts := map[health.State]int{health.StateUp: 0, health.StateDown: 0, health.StateUnknown: 0}
	list := object.List(L, votes, func(o health.Opinion) lua.LValue {
		counts[o.State]++
		return object.View(L, "vote", voteView{o.Director, o.State.String(), o.Reason})
	})
	for state, n := range counts {
		L.SetField(list, state.String(), lua.LNumber(n))
	}
	return list
}
