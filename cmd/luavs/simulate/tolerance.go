package simulate

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/luaapi/bind/host"
)

// allowRaisedErrors implements t:allow_raised_errors(). Only the errors that the hooks report fail the test then.
func allowRaisedErrors(L *lua.LState, t *test) int {
	if t.policy != "" {
		L.RaiseError("t:allow_raised_errors: call it before t:load")
	}
	t.timeline.mu.Lock()
	defer t.timeline.mu.Unlock()
	t.allowsRaised = true
	t.witness = &host.SimulationHooks{
		Bug: func(err error) {
			// The error of a task is not logged if another task waits for it.
			t.add("test: unintended error: %v", err)
			t.fault(err.Error())
			t.observer.noteBug(err)
		},
		Read:       t.observer.noteRead,
		ReadStatus: t.observer.noteReadStatus,
		Touch:      t.observer.noteTouch,
		Drain:      t.observer.noteDrain,
	}
	return 0
}

// assumeSuccess implements t:assume_success().
func assumeSuccess(_ *lua.LState, t *test) int {
	t.locked(func() { t.assumesSuccess = true })
	return 0
}

func (w *world) isAssumingSuccess() (assumes bool) {
	w.locked(func() { assumes = w.assumesSuccess })
	return assumes
}

// assumedResponseTime is long enough for a story to interrupt a call, and shorter than any realistic timeout.
const assumedResponseTime = 20 * time.Millisecond

// minResponseTime returns how long a call takes at least.
func (w *world) minResponseTime(ctx context.Context) time.Duration {
	if isCheck(ctx) || !w.isAssumingSuccess() {
		return 0
	}
	return assumedResponseTime
}
