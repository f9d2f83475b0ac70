package luaapi

import (
	"context"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/vrrp"
	"luavs/luaapi/args"
	"luavs/luaapi/notify"
)

// notifyModule returns the module notify.
func (ld *loader) notifyModule(L *lua.LState) *lua.LTable {
	module := notify.Module(ld.rt.Host, L, ld.declareNotifier)
	return ld.withLibraryKinds(L, module, "notify.", ld.rejectNotifier)
}

// rejectNotifier notes a mistake that a notifier of the library has found, so that the file continues to load.
func (ld *loader) rejectNotifier(L *lua.LState) int {
	ld.rt.ReportMisuse(L, "%s", L.CheckString(1))
	return 0
}

// declareNotifier takes in a call such as notify.mail {...}.
func (ld *loader) declareNotifier(L *lua.LState, n *notify.Notifier, f *args.Fields) {
	ld.rt.RequireLoading(L, n.What)
	gate := ld.readGate(f)
	ld.noteAll(n.At, f)
	rt := ld.rt
	ld.notifiers = append(ld.notifiers, n)
	ld.jobs = append(ld.jobs, engine.Job{
		Name: n.String(), Schedule: ticks(n.Interval()),
		Run: func(ctx context.Context) {
			if gate.ClosedBy(time.Now()) == nil {
				rt.LogResult(n.String, n.Run(ctx))
			}
		},
	})
}

// ticks is a schedule of equal pauses whose times do not depend on when it began. Unlike [engine.Every], it is not
// postponed by a reload, so a policy that is reloaded all the time still sends its messages.
type ticks time.Duration

// Next implements [engine.Schedule].
func (t ticks) Next(after time.Time) time.Time {
	interval := time.Duration(t)
	elapsed := after.Sub(after.Truncate(interval))
	return after.Add(interval - elapsed) // unlike Truncate, Add keeps the monotonic clock
}

// connectNotifiers gives the notifiers their virtual servers, once all are declared.
func (ld *loader) connectNotifiers() {
	for _, n := range ld.notifiers {
		var services []engine.Service
		for _, d := range ld.services {
			services = append(services, d.service)
		}
		if err := n.Watch(services); err != nil {
			ld.note(n.At, []string{"services"}, `field "services": %v`, err)
		}
	}
}

// noteFailovers passes the changes of all VIPs to the notifiers while the policy is active, until stop is called.
func (rt *runtime) noteFailovers(notifiers []*notify.Notifier) (stop func()) {
	if rt.vips == nil || len(notifiers) == 0 {
		return func() {}
	}
	return rt.vips.Watch(func(c vrrp.Change) {
		if isActive := rt.Handle.To.Load() != nil; !isActive {
			return
		}
		for _, n := range notifiers {
			n.NoteFailover(c)
		}
	})
}

// Notifiers returns what the policy tells people with.
func (p *Policy) Notifiers() []*notify.Notifier { return p.events.notifiers }

// notifierHints names the notifiers that would not tell of any outage, because their policy has no servers, and
// gets none later.
func (p *Policy) notifierHints() (hints []string) {
	for _, n := range p.events.notifiers {
		if n.CoversNoServer() && len(p.followers) == 0 {
			hints = append(hints, n.String()+` covers no server, because this file declares none; add services = "*" to cover all files`)
		}
	}
	return hints
}
