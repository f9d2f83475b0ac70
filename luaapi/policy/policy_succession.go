package policy

import (
	"context"
	"fmt"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/modules/alertlib"
)

// Prepare is called by the engine before it uses this version of the policy. It settles which declaration continues
// which. That cannot happen during the load, when the store has neither followed a renamed file nor been replicated.
func (d *dispatcher) Prepare() {
	err := d.rt.Rosters.Activate(d.rt.storedValues())
	if err != nil {
		d.rt.Log().Info("some declarations will be recognised only by their order", "err", err)
	}
	d.rt.jobs.ApplyKeys()
	d.rt.alerts.Restore()
}

// activeVersion returns the version of the policy that gets the notes and the alarms of an old run, whose own notifiers
// and remedies have stopped.
func (rt *runtime) activeVersion() *dispatcher {
	versions := rt.Work.Versions()
	return versions[len(versions)-1].(*dispatcher)
}

// notifier returns the notifier that has a key, or nil.
func (d *dispatcher) notifier(key string) *alertlib.Notifier {
	for _, n := range d.notifiers {
		if n.Key() == key {
			return n
		}
	}
	return nil
}

// A reload does not repeat past events. The new version of a policy therefore has to find out which handlers failed in
// the previous version, and which handlers for start have never run. It recognises a handler by its events and a hash
// of its code, because line numbers change with every edit.

// skippedStartFix is the advice for a handler of the event start that a reload has added, and that has not run.
const skippedStartFix = `write on({ "start", "reload" }, f), or restart LuaVS`

// TakeOver is called by the engine when this version of the policy replaces the one with the given observer. It carries
// over the errors of unchanged handlers, the old runs of jobs, the schedules of notifiers and the states of watched files
// and alerts, and returns a hint for each handler of start that has never run. It runs no Lua code.
func (d *dispatcher) TakeOver(observer model.Observer) (hints []string) {
	defer d.rt.Errors.KeepSaving(d.savedErrors())
	previous, isPolicy := observer.(*dispatcher)
	if !isPolicy {
		return nil
	}
	for _, n := range d.notifiers {
		if old := previous.notifier(n.Key()); old != nil {
			n.TakeOver(old.Notifier)
		}
	}
	d.rt.jobs.ContinueJobs(previous.rt.jobs)
	d.rt.jobs.ContinueWatches(previous.rt.jobs)
	d.rt.alerts.TakeOver(previous.rt.alerts)
	previous.rt.Errors.StopSaving()
	if previous.rt.Errors.HasErrors() {
		d.rt.Errors.Inherit(&previous.rt.Errors, previous.inheritableHandlers(), d.inheritableHandlers())
	}

	for _, h := range d.handlersFor(model.EventStart, ipvs.ServiceKey{}) {
		// Only the user's own code gets the hint, and only if the same code does not also run at a reload.
		if !callback.IsPolicyCode(h.f) || d.runsCodeOf(h, model.EventReload) {
			continue
		}
		isNew := !previous.runsCodeOf(h, model.EventStart)
		if isNew {
			d.rt.Log().Warn("start handler has not run; a reload does not run it",
				"at", h.at.String(), "fix", skippedStartFix)
		}

		code := callback.HashOfCode(h.f)
		if isNew || slices.Contains(previous.skippedStarts, code) {
			d.skippedStarts = append(d.skippedStarts, code)
			hints = append(hints, fmt.Sprintf("%v has not run, because it came with a reload; %s", h, skippedStartFix))
		}
	}
	// A loop in the policy can register several handlers in one line, which all get the same hint.
	return slices.Compact(hints)
}

// Restore is called by the engine instead of TakeOver if this is the first version of the policy in this process. It
// carries over the errors of unchanged handlers from the previous process.
func (d *dispatcher) Restore() {
	d.rt.Errors.Restore(d.savedErrors())
	d.rt.Errors.KeepSaving(d.savedErrors())
}

func (d *dispatcher) savedErrors() callback.SavedErrors {
	return callback.SavedErrors{Records: d.rt.Store.Records("handler errors"), Policy: d.rt.Name, Handlers: d.restorableHandlers}
}

// restorableHandlers returns the handlers whose last error stays visible after a restart. It omits a handler for reload
// whose code another one runs at the start, because that run supersedes the error but would not clear it.
func (d *dispatcher) restorableHandlers() []callback.Handler {
	superseded := map[string]bool{}
	for _, h := range d.handlers[model.EventReload] {
		superseded[h.title()] = !slices.Contains(h.kinds, model.EventStart) && d.runsCodeOf(h, model.EventStart)
	}
	return slices.DeleteFunc(d.inheritableHandlers(), func(h callback.Handler) bool { return superseded[h.Name] })
}

// These show the forms of work that survive a reload.
const (
	useSetUp       = `a reload does not raise start, so write on({ "start", "reload" }, f)`
	useTopLevelJob = "its handler does not run again, so give short work a reload_grace, and move lasting work to a top-level job that tests "
)

// markOneOff makes a call of the user's handler for start or a VIP a [work.OneOff], unless a reload may restart its work.
func (d *dispatcher) markOneOff(ctx context.Context, h *handler, e model.Event) context.Context {
	isOneOff := e.Kind == model.EventStart || e.VIP != ""
	if !isOneOff || h.library() != "" || d.handlesReload() {
		return ctx
	}
	advice := useSetUp
	if e.VIP != "" {
		advice = useTopLevelJob + "vip.state"
	}
	return d.rt.Work.WithOneOff(ctx, work.OneOff{ID: describeEvent(e), Advice: advice, RunsAtStart: true})
}

// handlesReload implements [callback.Env.HandlesReload].
func (d *dispatcher) handlesReload() bool {
	return len(d.handlersIn(work.Lane{}, model.EventReload)) > 0
}

// runsCodeOf reports whether the policy has a handler for a kind of event with the same code as h.
func (d *dispatcher) runsCodeOf(h *handler, kind model.EventKind) bool {
	code := callback.HashOfCode(h.f)
	return slices.ContainsFunc(d.handlersFor(kind, ipvs.ServiceKey{}), func(other *handler) bool {
		return callback.HashOfCode(other.f) == code
	})
}

// inheritableHandlers returns the handlers whose last error stays visible after a reload. It omits a handler for start
// whose code also handles reload, because the reload runs that code again and so supersedes the error. It
// also omits those for stop, whose error no run could end before the next stop.
func (d *dispatcher) inheritableHandlers() []callback.Handler {
	inheritable := slices.Clone(d.otherHandlers)
	// A notifier knows of its failure, but its first run can hang for so long that the problem would be resolved.
	for _, n := range d.notifiers {
		inheritable = append(inheritable, callback.Handler{Name: n.String(), Trigger: n.Key()})
	}
	for kind, handlers := range d.handlers {
		for _, h := range handlers {
			runsAgain := kind == model.EventStart && d.runsCodeOf(h, model.EventReload)
			if runsAgain || kind == model.EventStop || h.canceled.Load() {
				continue
			}
			inheritable = append(inheritable, callback.Handler{Name: h.title(), Trigger: h.trigger(kind), Func: h.f, CodeHash: h.codeHash})
		}
	}
	return inheritable
}

// trigger returns a key that identifies, across reloads, when the handler runs: on a kind of event, and for the virtual
// server or the VIP to which it is limited.
func (h *handler) trigger(kind model.EventKind) string {
	if h.service != nil {
		return fmt.Sprintf("%s of %v", kind, *h.service)
	}
	return fmt.Sprintf("%s of %s", kind, h.vip)
}
