package policy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/store"
	"luavs/engine/store/identity"
	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/joblib"
)

// A window is the Go value behind the object that window {...} returns. It describes a recurring period, such as a
// weekly maintenance window. It can put servers in maintenance, close virtual servers, run handlers, and restrict when
// checks and notifiers run.
type window struct {
	model.Window

	// at is where the policy declares the window.
	at host.Position

	// identity has the key of its saved phase.
	identity *identity.Declaration
}

func windowClass() *object.Class[*window] {
	return &object.Class[*window]{
		Name: "window",
		Fields: map[string]func(*lua.LState, *window) lua.LValue{
			"name":   func(_ *lua.LState, w *window) lua.LValue { return lua.LString(w.Name) },
			"active": func(_ *lua.LState, w *window) lua.LValue { return lua.LBool(w.IsActive(time.Now())) },
		},
		Print: func(w *window) string { return string(w.Owner()) },
	}
}

// declareWindow implements window {...}.
func (ld *loader) declareWindow(L *lua.LState) int {
	ld.rt.RequireLoading(L, "window")
	if err := ld.rt.Limits.Timers.Take(1); err != nil {
		L.RaiseError("window: %v", err)
	}

	f := args.Optional(L, 1, "window")
	number := len(ld.windows) + 1
	w := &window{at: host.Here(L), Window: model.Window{
		Name:        readOwnerName(f, "name", strconv.Itoa(number)),
		Starts:      readWindowStarts(f),
		Duration:    f.Duration("duration", 0, time.Second),
		Maintenance: f.Strings("maintenance"),
		Close:       f.Bool("close", false),
		Services:    f.Strings("services"),
	}}
	if !f.Has("cron") || !f.Has("duration") {
		f.Mistake("", `a window needs cron and duration, as in window { cron = "0 2 * * 0", duration = "2h" }`)
	}
	w.checkTargets(f)
	if slices.ContainsFunc(ld.windows, func(other *window) bool { return other.Name == w.Name }) {
		f.Mistake("name", "another window is already named %q", w.Name)
	}
	w.identity = ld.rt.Rosters.Declare(ld.undo(), identity.Window, w.declaration(f, number))
	w.Pause = joblib.PauseSwitch{Values: ld.rt.storedValues(), Kind: model.PauseWindow, Name: w.identity.Name, Identity: w.identity.Key}
	ld.rt.readWindowHandlers(f, w)
	ld.hints.add(w.at, settings.CronHint(w.Starts))
	if slices.Contains(w.Maintenance, "*") {
		ld.hints.add(w.at, `maintenance = "*" is no wildcard, and takes out nothing; to close a whole virtual server, use close = true`)
	}
	ld.reporter.finishTable(w.at, f)

	ld.windows = append(ld.windows, w)
	L.Push(ld.rt.objects.windows.Object(L, w))
	return 1
}

// checkTargets reports the fields services, maintenance and close if they do not fit together.
func (w *window) checkTargets(f *args.Fields) {
	switch {
	case f.Has("services") && !f.Has("maintenance") && !f.Has("close"):
		f.Mistake("services", `has no effect without maintenance or close; list the servers, as in maintenance = { "web1" }`)
	case w.Close && f.Has("maintenance"):
		f.Mistake("maintenance", "has no effect with close = true, which takes out all servers; use two windows")
	case w.Close && f.Has("services") && len(w.Services) == 0:
		f.Mistake("services", "is empty; name the virtual servers to close, or leave it out to close all of this file")
	}
}

// declaration describes the window with a number, counted from 1, whose table is f.
func (w *window) declaration(f *args.Fields, number int) identity.Declaration {
	return identity.Declaration{
		Name:       lua.LVAsString(f.Value("name")),
		Trigger:    fmt.Sprintln(f.Value("cron"), f.Value("timezone"), w.Duration, w.Maintenance, w.Services),
		CodeHash:   callback.CodeHashOf(f.Value("enter"), f.Value("leave")),
		Place:      number,
		DefaultKey: w.Name,
		NeedsName:  f.Has("enter") || f.Has("leave"),
		At:         w.at,
	}
}

// readWindowStarts reads the fields cron and timezone, which say when a window begins. If cron is missing or invalid,
// it returns a schedule that is never due.
func readWindowStarts(f *args.Fields) schedule.Schedule {
	line := f.String("cron", "")
	if zone := joblib.ReadZone(f, line); zone != nil {
		line = "CRON_TZ=" + zone.String() + " " + line
	}
	if !f.Has("cron") {
		return schedule.Once{}
	}
	starts, err := settings.ParseCron(line)
	if err != nil {
		f.Mistake("cron", "%v", err)
		return schedule.Once{}
	}
	return starts
}

// validate reports names in the fields services and maintenance that match nothing. It must be called after all
// virtual servers are declared.
func (w *window) validate(r *errorReporter, services []*declaredService) {
	unmatchedServices := slices.Clone(w.Services)
	unmatchedServers := slices.Clone(w.Maintenance)
	for _, d := range services {
		// A Subject matches names and addresses in the same way as the commands of an operator do.
		subject := history.Subject{Service: d.service.Spec.ServiceKey.String(), Name: d.service.Name}
		isUnclosable := w.Close && d.service.Spec.IsMonitor()
		if isUnclosable || !w.Covers(subject.IsService) {
			continue
		}
		unmatchedServices = slices.DeleteFunc(unmatchedServices, subject.IsService)

		// Service discovery may add a server with any name later.
		if len(d.service.Sources) > 0 {
			unmatchedServers = nil
		}
		for _, server := range d.service.Servers {
			subject.Server = server.Name
			subject.Addr = server.Destination.Addr.String()
			unmatchedServers = slices.DeleteFunc(unmatchedServers, subject.IsServer)
		}
	}

	for _, name := range unmatchedServices {
		r.fieldErrorf(w.at, "services", `field "services": this file declares no virtual server %q`, name)
	}
	for _, name := range unmatchedServers {
		advice := ""
		if name == "*" {
			advice = "; to close a whole virtual server, use close = true"
		}
		r.fieldErrorf(w.at, "maintenance", `field "maintenance": no server has the name or address %q%s`, name, advice)
	}
}

// readGate reads the fields during and except, which restrict a check, a notifier or a remedy to the times inside or
// outside a window. Call it after all other fields were read. A kind of check from check.define may have its own
// settings with these names, and readGate skips a field that has already been read.
func readGate(rt *runtime, f *args.Fields) model.Gate {
	gate := model.Gate{
		During: readGateWindow(rt, f, "during"),
		Except: readGateWindow(rt, f, "except"),
	}
	if gate.During != nil && gate.During == gate.Except {
		f.Mistake("except", "is the same window as during, so this would never run")
	}
	return gate
}

// readGateWindow returns the window in a field, or nil if the field is missing, invalid or has already been read.
func readGateWindow(rt *runtime, f *args.Fields, field string) *model.Window {
	if f.Knows(field) || !f.Has(field) {
		return nil
	}
	v := f.Value(field)
	w, isWindow := rt.objects.windows.Value(v)
	if !isWindow {
		f.Mistake(field, `want a window, such as window { cron = "0 2 * * 0", duration = "2h" }, got %s`, args.Show(v))
		return nil
	}
	return &w.Window
}

// gateAt implements gate(AT, { during = ..., except = ... }) for built-in Lua code. It returns a function that reports
// whether the two windows allow running at that moment. Errors in the table are reported at the position AT.
func (ld *loader) gateAt(L *lua.LState) int {
	const what = "gate"
	f := args.Optional(L, 2, what)
	gate := readGate(ld.rt, f)
	ld.reporter.finishCall(L, argPosition(L, 1), what, f)

	isOpen := func(L *lua.LState) int {
		L.Push(lua.LBool(gate.ClosedBy(time.Now()) == nil))
		return 1
	}
	L.Push(L.NewFunction(isOpen))
	return 1
}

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
