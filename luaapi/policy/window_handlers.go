package policy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A windowPhase records which handler of a window has completed last, whether it has succeeded or raised an error. It
// is saved in the store as a JSON string.
type windowPhase string

const (
	// windowLeft means that leave has completed, or that no handler has run yet. Nothing is saved in this phase.
	windowLeft windowPhase = ""

	// windowEntered means that enter has completed.
	windowEntered windowPhase = "entered"

	// windowChanging means that a handler has started but not completed. It differs from both other phases, so after an
	// interruption a handler runs again whether the window is active or not.
	windowChanging windowPhase = "changing"
)

// windowHandlers runs the handlers enter and leave of a window. It guarantees that the last one to complete matches the
// state of the window, even if LuaVS is restarted or the policy is reloaded in between.
type windowHandlers struct {
	rt     *runtime
	window *window

	// Either of enter and leave may be nil.
	enter, leave *lua.LFunction
}

// readWindowHandlers reads the fields enter and leave, and connects them to the window.
func (rt *runtime) readWindowHandlers(f *args.Fields, w *window) {
	h := &windowHandlers{rt: rt, window: w, enter: f.Func("enter"), leave: f.Func("leave")}
	register := func(field string, handler *lua.LFunction) {
		if handler == nil {
			return
		}
		// Hold counts the function towards the memory limit. It is never released, so it can serve as its own key.
		rt.VM.Hold(handler, handler)
		rt.DeclareHandler(callback.Handler{Name: h.describe(field), Trigger: field, Of: w.identity, Func: handler})
	}
	register("enter", h.enter)
	register("leave", h.leave)

	if h.enter != nil || h.leave != nil {
		w.Follow = h.apply
	}
}

// apply implements [model.Window.Follow]. It runs enter if the window is active and leave otherwise, unless the saved
// phase shows that this handler was the last to complete.
func (h *windowHandlers) apply(ctx context.Context, isActive bool) {
	if isActive {
		h.run(ctx, "enter", h.enter, windowEntered)
	} else {
		h.run(ctx, "leave", h.leave, windowLeft)
	}
}

// run moves the window to a phase by calling the handler from the given field, which may be nil.
func (h *windowHandlers) run(ctx context.Context, field string, handler *lua.LFunction, phase windowPhase) {
	key := work.Key{Kind: work.WindowKey, Of: h.window.identity.Key(), Part: field}
	waitErr := h.rt.Work.AwaitOld(ctx, key)
	if waitErr != nil || h.savedPhase() == phase {
		return
	}

	run := work.Run{Origin: model.WorkOrigin{ID: field + " of window " + key.Of}, Key: key}
	if !h.rt.HandlesReload() {
		ctx = h.rt.Work.WithOneOff(ctx, work.OneOff{ID: run.Origin.ID, Advice: useTopLevelJob + "window.active"})
	}
	ctx, item := h.rt.Work.Begin(ctx, run, work.At(model.WorkHandler, h.window.at, h.trigger(field)))
	defer item.End()
	if ctx.Err() != nil {
		return
	}

	title := func() string { return h.describe(field) }
	ctx = h.rt.ReportDropped(ctx, title)
	saveErr := h.save(windowChanging)
	err := h.call(ctx, handler)
	// Only an interrupted handler runs again. The final phase supersedes windowChanging, so once the handler has
	// completed, it no longer matters whether the first save has failed.
	wasInterrupted := errors.Is(err, vm.ErrCanceled) || errors.Is(err, vm.ErrClosed)
	if !wasInterrupted {
		saveErr = h.save(phase)
	}
	h.rt.LogRunResult(ctx, title, errors.Join(err, saveErr))
}

// trigger says when a handler runs, as in "enter of window backup".
func (h *windowHandlers) trigger(field string) string { return field + " of window " + h.window.Name }

// describe names a handler in messages, as in "enter of window backup at web.lua:3".
func (h *windowHandlers) describe(field string) string {
	return fmt.Sprintf("%s at %s", h.trigger(field), h.window.at)
}

// call runs a handler with the window as its argument. A nil handler succeeds immediately.
func (h *windowHandlers) call(ctx context.Context, handler *lua.LFunction) error {
	if handler == nil {
		return nil
	}
	return h.rt.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, handler, h.rt.objects.windows.Object(L, h.window))
		return err
	})
}

// savedPhase returns the phase that is in the store. An unreadable value counts as [windowChanging], so that a handler
// runs and replaces it.
func (h *windowHandlers) savedPhase() windowPhase {
	text, _ := h.rt.storedValues().Get(h.key())
	if len(text) == 0 {
		return windowLeft
	}
	var phase windowPhase
	if err := json.Unmarshal(text, &phase); err != nil {
		return windowChanging
	}
	return phase
}

// save stores the phase of the window. It does nothing once the policy has been disconnected, because the phase
// then belongs to the next version of the policy.
func (h *windowHandlers) save(phase windowPhase) error {
	if h.rt.Handle.Over() {
		return nil
	}
	values := h.rt.storedValues()
	if phase == windowLeft {
		values.Delete(h.key())
		return nil
	}
	text, err := json.Marshal(phase)
	if err != nil {
		return err
	}
	var noExpiry time.Time
	return values.Set(h.key(), text, noExpiry)
}

// key returns the name under which the phase is saved in the store.
func (h *windowHandlers) key() string { return store.WindowPrefix + h.window.identity.Key() }
