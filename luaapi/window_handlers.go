package luaapi

import (
	"context"
	"errors"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/state"
	"luavs/luaapi/args"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/vm"
)

// A windowPhase says which handler of a window has run last. It is saved in the store, as JSON.
type windowPhase string

const (
	windowLeft     windowPhase = "" // nothing is saved
	windowEntered  windowPhase = `"entered"`
	windowChanging windowPhase = `"changing"` // a handler has begun and not returned
)

// windowHandlers runs enter and leave so that the last one to finish matches the state of the window,
// whatever restarts and reloads come in between.
type windowHandlers struct {
	rt           *runtime
	window       *window
	enter, leave *lua.LFunction // either may be nil
}

// readWindowHandlers reads enter and leave.
func (rt *runtime) readWindowHandlers(f *args.Fields, w *window) {
	h := &windowHandlers{rt: rt, window: w, enter: f.Func("enter"), leave: f.Func("leave")}
	for field, handler := range map[string]*lua.LFunction{"enter": h.enter, "leave": h.leave} {
		if handler != nil {
			rt.VM.Hold(handler, handler)
			rt.DeclareHandler(script.Handler{Name: h.describe(field), Trigger: field + " of window " + w.Name, Func: handler})
			w.Follow = h.apply
		}
	}
}

// apply implements the field Follow of the engine's window.
func (h *windowHandlers) apply(ctx context.Context, active bool) {
	name, handler, phase := "leave", h.leave, windowLeft
	if active {
		name, handler, phase = "enter", h.enter, windowEntered
	}
	if saved, _ := h.values().Get(h.key()); windowPhase(saved) == phase {
		return
	}
	ctx = work.WithScheduled(ctx, true)
	ctx, item := h.rt.Work.Start(ctx, work.At(model.WorkHandler, h.window.at, name+" of window "+h.window.Name))
	defer item.End()
	notSaved := h.save(windowChanging)
	err := h.call(ctx, handler)
	if !errors.Is(err, vm.ErrCanceled) && !errors.Is(err, vm.ErrClosed) {
		notSaved = h.save(phase)
	}
	h.rt.LogResult(func() string { return h.describe(name) }, errors.Join(err, notSaved))
}

// describe names the handler enter or leave in messages.
func (h *windowHandlers) describe(field string) string {
	return fmt.Sprintf("%s of window %s at %s", field, h.window.Name, h.window.at)
}

func (h *windowHandlers) call(ctx context.Context, handler *lua.LFunction) error {
	if handler == nil {
		return nil
	}
	return h.rt.VM.Do(ctx, func(L *lua.LState) error {
		_, err := vm.Call(L, handler, h.rt.objects.windows.Object(L, h.window))
		return err
	})
}

func (h *windowHandlers) save(phase windowPhase) error {
	switch {
	case h.rt.Handle.Over(): // the next version of the policy has taken over
		return nil
	case phase == windowLeft:
		h.values().Delete(h.key())
		return nil
	}
	return h.values().Set(h.key(), []byte(phase), time.Time{})
}

func (h *windowHandlers) values() *state.Values { return h.rt.Store.Values(h.rt.Name) }

func (h *windowHandlers) key() string { return state.WindowPrefix + h.window.Name }
