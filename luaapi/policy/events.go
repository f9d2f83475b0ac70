package policy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// These are the names of all events for which a policy can register handlers.
var (
	// vipEvents concern one vrrp or announce.
	vipEvents = []string{vrrp.Master, vrrp.Backup, vrrp.Unfit, vrrp.Fit}

	// policyEvents concern the whole policy.
	policyEvents = []string{
		string(model.EventStart), string(model.EventReload), string(model.EventStop),
		string(model.EventIsolated), string(model.EventConnected),
	}

	// serviceEvents can concern one virtual server, or one of its real servers.
	serviceEvents = []string{
		string(model.EventUp), string(model.EventDown),
		string(model.EventSuspect), string(model.EventTrusted),
		string(model.EventChange), string(model.EventDrift),
		string(model.EventQuorumLost), string(model.EventQuorumGained), string(model.EventQuorumFound),
		string(model.EventAdded), string(model.EventRemoved), string(model.EventDrained),
		string(model.EventProblem), string(model.EventResolved),
	}
)

// A handler is a Lua function that the policy has registered for some kinds of event.
type handler struct {
	kinds    []model.EventKind
	f        *lua.LFunction
	codeHash identity.CodeHash
	at       host.Position

	// suffix is from [lineCounts.nextSuffix].
	suffix string

	// service limits the handler to the events of one virtual server, unless it is nil.
	service *ipvs.ServiceKey

	// vip limits the handler to the events of the vrrp or announce with this name, unless it is empty.
	vip string

	// canceled is true once the policy has called the method cancel.
	canceled atomic.Bool

	// postponed says, by the name of a VIP, whether the last event still waits for earlier work to end.
	postponed sync.Map
}

// String names the handler in messages, as in `on("down") at web.lua:12`.
func (h *handler) String() string { return fmt.Sprintf("%s at %s", h.call(), h.at) }

// call returns the part of [handler.String] before the position.
func (h *handler) call() string {
	var quoted []string
	for _, kind := range h.kinds {
		quoted = append(quoted, strconv.Quote(string(kind)))
	}
	events := strings.Join(quoted, ", ")
	if len(h.kinds) > 1 {
		events = "{ " + events + " }"
	}
	return "on(" + events + ")"
}

// needsServers reports whether only a declared virtual server or monitor can cause the events of the handler. A problem
// may be the director's, and the servers of a deleted virtual server are still removed and drained.
func (h *handler) needsServers() bool {
	others := []model.EventKind{model.EventProblem, model.EventResolved, model.EventRemoved, model.EventDrained}
	return !slices.ContainsFunc(h.kinds, func(kind model.EventKind) bool {
		return slices.Contains(others, kind) || !slices.Contains(serviceEvents, string(kind))
	})
}

// title returns the name under which the errors of the handler are recorded.
func (h *handler) title() string { return h.String() + h.suffix }

// lineCounts counts the handlers with each name. A loop or a function can make several in one line, and the success of
// one must not clear the error of another.
type lineCounts map[string]int

// nextSuffix counts a handler, and returns what makes its name unique, such as "#2". That is nothing for the first.
func (counts lineCounts) nextSuffix(log *undo.Log, name string) string {
	undo.SaveEntry(log, counts, name)
	counts[name]++
	if counts[name] == 1 {
		return ""
	}
	return "#" + strconv.Itoa(counts[name])
}

func handlerClass() *object.Class[*handler] {
	return &object.Class[*handler]{
		Name:    "handler",
		Methods: map[string]func(*lua.LState, *handler) int{"cancel": cancelHandler},
		Print:   (*handler).String,
	}
}

// cancelHandler implements handler:cancel(), after which the handler receives no more events.
func cancelHandler(L *lua.LState, h *handler) int {
	wasCanceled := h.canceled.Swap(true)
	if !wasCanceled {
		// If an item of data.follow has made this call and is rolled back, the handler must work again.
		vm.Of(L).Undo().Add(func() { h.canceled.Store(false) })
	}
	return 0
}

// A handlerCollector implements the Lua function on, and reads the fields with that name. It is part of the [draft].
type handlerCollector struct {
	rt *runtime

	// byKind holds the handlers for each kind of event, in the order of their registration.
	byKind map[model.EventKind][]*handler
	lines  lineCounts

	// others are the handlers of windows and of file.watch, which do not receive events from the engine.
	others []callback.Handler
}

// on implements on(EVENT, f) and on({ EVENT, ... }, f). It returns a handler object even if the arguments are invalid,
// so that the file continues and its other errors are found too.
func (hc *handlerCollector) on(L *lua.LState) int {
	hc.rt.RequireLoading(L, "on")
	h := &handler{at: host.Here(L)}
	kinds, err := readEvents(L, L.Get(1))
	f, isFunction := L.Get(2).(*lua.LFunction)
	switch {
	case err != nil:
		hc.rt.ReportMisuse(L, "on: %v", err)
	case !isFunction:
		hc.rt.ReportMisuse(L, "on: want a function as the second argument, got %s", args.Show(L.Get(2)))
	default:
		h.kinds = kinds
		h.f = f
		hc.add(h)
	}
	L.Push(hc.rt.objects.handlers.Object(L, h))
	return 1
}

// readEvents reads the first argument of on, which is the name of an event or a list of names. It drops duplicates.
func readEvents(L *lua.LState, v lua.LValue) ([]model.EventKind, error) {
	names := []lua.LValue{v}
	if list, isList := v.(*lua.LTable); isList && list.Len() > 0 {
		f := args.Table(L, list, "on")
		names = f.List()
		mistakes := f.Done()
		if len(mistakes) > 0 {
			return nil, errors.New(args.Join(mistakes))
		}
	}

	var kinds []model.EventKind
	for _, name := range names {
		kind, err := readEvent(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds, nil
}

// readEvent converts the name of an event. The error for an unknown name suggests a known one.
func readEvent(v lua.LValue) (model.EventKind, error) {
	text, isString := v.(lua.LString)
	if !isString {
		return "", fmt.Errorf("want an event name or a list of them as the first argument, "+
			`as in on("down", f), got %s`, args.Show(v))
	}
	name := string(text)
	known := slices.Concat(policyEvents, serviceEvents, vipEvents)
	if !slices.Contains(known, name) {
		advice := cmp.Or(keywordCounterpart(name, known), args.Hint(name, known))
		return "", fmt.Errorf("unknown event %s%s; known events: %s", args.Show(v), advice, strings.Join(known, ", "))
	}
	return model.EventKind(name), nil
}

// add registers a handler, and counts its function towards the memory limit of the policy.
func (hc *handlerCollector) add(h *handler) {
	h.codeHash = callback.CodeHashOf(h.f)
	h.suffix = hc.lines.nextSuffix(hc.rt.VM.Undo(), h.String())
	hc.rt.VM.Hold(h, h.f)
	for _, kind := range h.kinds {
		undo.SaveEntry(hc.rt.VM.Undo(), hc.byKind, kind)
		hc.byKind[kind] = append(hc.byKind[kind], h)
	}
}

// addOther implements [callback.Env.DeclareHandler].
func (hc *handlerCollector) addOther(h callback.Handler) {
	h.CodeHash = callback.CodeHashOf(h.Func)
	hc.others = append(hc.others, h)
}

// validateHandlers reports the handlers that wait for servers in a file that is unlikely ever to have any. A file with a
// VIP or a job may share its handlers with others through a module. It must be called after the whole file has run.
func (ld *loader) validateHandlers() {
	const format = "%s never runs, because this file declares no virtual server or monitor, " +
		"and a handler or remedy gets only the events of its own file; move it to the file of the servers"
	hasJob := slices.ContainsFunc(ld.jobs, func(j model.Job) bool { return j.Tracking != nil })
	if ld.mayDeclareServices() || len(ld.vips) > 0 || hasJob {
		return
	}
	for kind, handlers := range ld.handlers.byKind {
		for _, h := range handlers {
			if kind == h.kinds[0] && h.needsServers() && !h.canceled.Load() {
				ld.reporter.errorf(h.at, format, h.call())
			}
		}
	}
}

// readServiceField reads the field on of a virtual server.
func (hc *handlerCollector) readServiceField(f *args.Fields, at host.Position, key ipvs.ServiceKey) {
	on := f.Sub("on")
	if on == nil {
		return
	}
	for _, kind := range serviceEvents {
		if fn := on.Func(kind); fn != nil {
			hc.add(&handler{kinds: []model.EventKind{model.EventKind(kind)}, f: fn, service: &key, at: at})
		}
	}
}

// readVIPField reads the field on of a vrrp or an announce.
func (hc *handlerCollector) readVIPField(f *args.Fields, at host.Position, vip string) {
	on := f.Sub("on")
	if on == nil {
		return
	}
	for _, kind := range vipEvents {
		if fn := on.Func(kind); fn != nil {
			hc.add(&handler{kinds: []model.EventKind{model.EventKind(kind)}, f: fn, vip: vip, at: at})
		}
	}
}
