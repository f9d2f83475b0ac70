package policy

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/modules/joblib"
)

// emptyServicesHint is for a notifier whose author probably expects an empty list to select nothing.
const emptyServicesHint = "services = {} covers all virtual servers of this file; " +
	`to report only your own alerts, see "Raise your own alert" in docs/how-to/monitor.md`

// notifyModule returns the Lua module notify, with the kinds of notifier in Go and those in lib/notify.
func (ld *loader) notifyModule(L *lua.LState) *lua.LTable {
	module := alertlib.NotifyModule(ld.rt.Host, L, ld.declareNotifier)
	reject := func(L *lua.LState) int {
		ld.rt.ReportMisuse(L, "%s", L.CheckString(1))
		return 0
	}
	return withLibraryKinds(L, ld.rt, module, "notify.", reject)
}

// declareNotifier completes a call such as notify.mail {...}. It adds a job that sends the notifier's pending messages
// at its interval, except while its fields during or except forbid that.
func (ld *loader) declareNotifier(L *lua.LState, n *alertlib.Notifier, f *args.Fields) {
	rt := ld.rt
	rt.RequireLoading(L, n.What)
	if f.Has("name") {
		n.Name = readOwnerName(f, "name", "")
		n.Pause = joblib.PauseSwitch{Values: rt.storedValues(), Kind: model.PauseNotifier, Name: n.Name}
	}
	gate := readGate(rt, f)
	ld.reporter.finishTable(n.At, f)

	send := func(ctx context.Context) {
		isSuspended := gate.ClosedBy(time.Now()) != nil
		if isSuspended {
			return
		}
		err := n.Run(ctx)
		rt.LogResultAs(problem.NotifierFailed, n.String, err)
	}
	n.ActiveVersion = func() *alertlib.Notifier { return rt.activeVersion().notifier(n.Key()) }
	ld.notifiers = append(ld.notifiers, n)
	ld.declareJob(model.Job{Name: n.String(), Schedule: joblib.Aligned(n.Interval()), Run: send})
}

// notifierPauses returns [config.Config.Notifiers].
func notifierPauses(notifiers []*alertlib.Notifier) map[string]model.PauseSwitch {
	pauses := map[string]model.PauseSwitch{}
	for _, n := range notifiers {
		if n.Name != "" {
			pauses[n.Name] = n.Pause
		}
	}
	return pauses
}

// connectNotifiers tells each notifier which virtual servers the policy has, and reports a name in its field services
// that matches none of them. It must be called after the whole file has run.
func connectNotifiers(r *errorReporter, notifiers []*alertlib.Notifier, declared []*declaredService) {
	for _, n := range notifiers {
		var services []model.Service
		for _, d := range declared {
			services = append(services, d.service)
		}
		if err := n.Watch(services); err != nil {
			r.fieldErrorf(n.At, "services", `field "services": %v`, err)
		}
	}
}

// forwardFailovers passes the state changes of the director's VIPs to the notifiers, whichever policy declares the VIP.
// It does so while this policy is active, until stop is called.
func (rt *runtime) forwardFailovers(notifiers []*alertlib.Notifier) (stop func()) {
	if rt.vips == nil || len(notifiers) == 0 {
		return func() {}
	}
	return rt.vips.Watch(func(change vrrp.Change) {
		// During a reload two versions of the policy watch the VIPs. Only the active one may notify, or the
		// change would be reported twice.
		isActive := rt.Handle.To.Load() != nil && rt.isCurrent()
		if !isActive {
			return
		}
		for _, n := range notifiers {
			n.NoteFailover(change)
		}
	})
}

// Notifiers returns the notifiers that the policy declares.
func (p *Policy) Notifiers() []*alertlib.Notifier { return p.events.notifiers }

// chooseCoverage lets the notifiers of a file that has nothing of its own to report cover all files, so that a team's own
// chat does not silence the site's pager. It must be called after the whole file has run.
func (ld *loader) chooseCoverage() {
	// With data.follow, virtual servers may still arrive later.
	hasOwnSubjects := len(ld.services) > 0 || len(ld.followers) > 0 || !ld.rt.alerts.IsEmpty()
	if hasOwnSubjects {
		return
	}
	for _, n := range ld.notifiers {
		n.CoverAllPoliciesByDefault()
	}
}

// inspectNotifiers warns of an empty list of virtual servers in a file that has some.
func (h *hintList) inspectNotifiers(d *draft) {
	for _, n := range d.notifiers {
		if len(d.services) > 0 && n.HasEmptyServices {
			h.add(n.At, emptyServicesHint)
		}
	}
}
