package luaapi

import (
	"fmt"
	"slices"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/internal/fingerprint"
	"luavs/luaapi/internal/script"
)

// A reload repeats no event, so the new version of a policy has to know what its handlers have missed. It recognises
// a handler by its events and its code, because line numbers change with each edit.

// unrunStartFix says what to do about a handler for start that a reload has brought.
const unrunStartFix = `write on({ "start", "reload" }, f), or restart LuaVS`

// TakeOver is called by the engine when this version of the policy replaces another. It returns hints for the status,
// and runs no Lua code.
func (d *dispatcher) TakeOver(observer model.Observer) (hints []string) {
	previous, isPolicy := observer.(*dispatcher)
	if !isPolicy {
		return nil
	}
	if previous.rt.Errors.HasErrors() {
		d.rt.Errors.Inherit(&previous.rt.Errors, previous.recognisable(), d.recognisable())
	}
	for _, h := range d.handlersFor(engine.EventStart, ipvs.ServiceKey{}) {
		if !fingerprint.IsPolicyCode(h.f) || d.runsCodeOf(h, engine.EventReload) {
			continue
		}
		isNew := !previous.runsCodeOf(h, engine.EventStart)
		if isNew {
			d.rt.Log().Warn("start handler has not run; a reload does not run it", "at", h.at.String(), "fix", unrunStartFix)
		}
		if code := fingerprint.OfCode(h.f); isNew || slices.Contains(previous.unrun, code) {
			d.unrun = append(d.unrun, code)
			hints = append(hints, fmt.Sprintf("%v has not run, because it came with a reload; %s", h, unrunStartFix))
		}
	}
	return slices.Compact(hints) // A loop may register several handlers in one line.
}

// runsCodeOf reports whether an event of the policy runs the same code as a handler has.
func (d *dispatcher) runsCodeOf(h *handler, kind engine.EventKind) bool {
	code := fingerprint.OfCode(h.f)
	return slices.ContainsFunc(d.handlersFor(kind, ipvs.ServiceKey{}), func(other *handler) bool {
		return fingerprint.OfCode(other.f) == code
	})
}

// recognisable returns the handlers whose failure outlasts a reload. A handler for start is left out if its code also
// runs at the reload, which then makes up for it.
func (d *dispatcher) recognisable() []script.Handler {
	all := slices.Clone(d.others)
	for kind, handlers := range d.handlers {
		for _, h := range handlers {
			isMadeUpFor := kind == engine.EventStart && d.runsCodeOf(h, engine.EventReload)
			if !isMadeUpFor && !h.canceled.Load() {
				all = append(all, script.Handler{Name: h.String(), Trigger: h.trigger(kind), Func: h.f})
			}
		}
	}
	return all
}

// trigger describes one of the handler's events, with the virtual server or the VIP to which the handler is limited.
func (h *handler) trigger(kind engine.EventKind) string {
	if h.service != nil {
		return fmt.Sprintf("%s of %v", kind, *h.service)
	}
	return fmt.Sprintf("%s of %s", kind, h.vip)
}
