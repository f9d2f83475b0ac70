package policy

import (
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/luaapi/bind/object"
)

// A checkState is an item of rs.checks: the state of one health check of a server. [object.View] exposes its fields to
// Lua.
type checkState struct {
	Name string
	// State is "up", "down" or "unknown".
	State string
	// Outcome is the result of the last run: "pass", "fail", "degraded" or "unknown".
	Outcome string `lua:"unwatched"`
	// Cause is the kind of failure in the last run, such as "timeout". It is empty if the run passed.
	Cause string `lua:"unwatched"`
	// Busy is true if the last run failed because the server has too many connections.
	Busy bool `lua:"unwatched"`
	// Reason describes the last result in one line.
	Reason string
	// Took is the duration of the last run in seconds.
	Took float64 `lua:"unwatched"`
	// Age is the number of seconds since the last run finished, or -1 before the first run.
	Age float64 `lua:"unwatched"`
	// Streak counts the consecutive results that contradict State.
	Streak int `lua:"unwatched"`
	// Fall is the number of consecutive failures after which the check is down.
	Fall int
	// Runs counts all runs, and Errors those with the outcome "unknown".
	Runs   uint64 `lua:"unwatched"`
	Errors uint64 `lua:"unwatched"`
	// Expires is the Unix time at which the server's TLS certificate expires, or 0 if the check saw none.
	Expires float64 `lua:"unwatched"`
	// Advice is the weight that the check suggests, such as "weight 50 %". It is empty if there is none.
	Advice string
}

// String returns the result of tostring in Lua.
func (c checkState) String() string { return c.Name + ": " + c.State }

// checkList returns the value of rs.checks.
func checkList(L *lua.LState, sv *model.ServerView) lua.LValue {
	return object.List(L, sv.Checks, func(c model.CheckView) lua.LValue {
		return object.View(L, "check", newCheckState(c))
	})
}

func newCheckState(c model.CheckView) checkState {
	state := checkState{
		Name:    c.ID,
		State:   c.State.String(),
		Outcome: c.Last.Outcome.String(),
		Cause:   string(c.Last.Cause),
		Reason:  c.Last.Reason,
		Busy:    c.Last.Busy,
		Took:    c.Last.Took.Seconds(),
		Age:     -1,
		Streak:  c.Streak,
		Fall:    c.Fall,
		Runs:    c.Runs,
		Errors:  c.Errors,
		Advice:  c.Advice.String(),
	}
	if !c.At.IsZero() {
		state.Age = time.Since(c.At).Seconds()
	}
	if !c.Last.Expires.IsZero() {
		state.Expires = float64(c.Last.Expires.Unix())
	}
	return state
}
