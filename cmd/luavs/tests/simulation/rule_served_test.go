package simulation

import (
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/status"
)

// judgeServed applies the rule Served: the virtual server is not empty while a server could serve and nobody has taken
// it out, and no dead server gets clients unless a guard says so.
func (w *world) judgeServed(d *director, shown display) {
	rotation := d.serving()
	if w.excuses(primaryHidden, w.isPrimaryHidden(d, rotation)) {
		return
	}
	usable := those(allServers, func(n server) bool { return w.isWanted(d, n, shown) && w.canServe(n) })
	serving := those(rotation, w.canServe)
	policy := w.site.policy
	selectable := those(usable, func(n server) bool { return n != policy.passesOver })
	mayLackQuorum := policy.hasQuorum && len(usable) < len(w.site.addrs)
	if len(serving) == 0 && len(selectable) > 0 && !mayLackQuorum {
		w.violate(served, "%v has %v in rotation, although %v could serve", d, rotation, usable)
	}

	tolerated := 0
	if guard := policy.keepsDead; guard != nil {
		tolerated = max(0, guard(len(usable), len(shown.servers)))
	}
	if w.site.failsOpen() && len(serving) == 0 {
		hanging := those(allServers, func(n server) bool { return w.is(n, hangs) })
		tolerated = max(tolerated, len(common(rotation, hanging)))
		wanted := those(hanging, func(n server) bool { return w.isWanted(d, n, shown) })
		if w.site.has(failOpen) && len(common(rotation, wanted)) < len(wanted) {
			w.violate(served, "%v has %v in rotation, although %v accept connections", d, rotation, wanted)
		}
	}
	tolerated += len(those(rotation, func(n server) bool { return w.commands.mayForce(n) && !w.canServe(n) }))
	if len(rotation)-len(serving) > tolerated {
		w.violate(served, "%v has %v in rotation, of which only %v can serve", d, rotation, serving)
	}
}

func (s site) failsOpen() bool {
	if s.example != nil {
		keepsLateByDefault := strings.Contains(s.example.text, "check.http")
		return keepsLateByDefault || strings.Contains(s.example.text, "fail_open")
	}
	return s.has(failOpen)
}

// mayKeepFailed reports whether a safeguard can keep a failed server in rotation, or put it back.
func (s site) mayKeepFailed() bool { return s.policy.keepsDead != nil || s.failsOpen() }

// judgeRemovals applies the rule Served to a kernel that accepts no new server: a dead one can still be taken out.
func (w *world) judgeRemovals() {
	for _, d := range w.running() {
		if rotation := d.serving(); d.flaw == rejectsAdding && len(those(rotation, w.canServe)) < len(rotation) {
			w.violate(served, "%v keeps a dead server among %v, because it cannot add another", d, rotation)
		}
	}
}

// judgeVIP applies the rule Served to a pair: one director holds the VIP, and its table serves if that of any does.
func (w *world) judgeVIP() {
	if w.site.topology != pair {
		return
	}
	isWilling := func(d *director) bool { return !w.site.has(tracked) || d.flaw != lacksInput }
	willing, holding := those(w.running(), isWilling), those(w.directors, (*director).getsClients)
	holding = those(holding, func(d *director) bool { return d.isRunning || !w.excuses(twoMasters, d.leftAlone) })
	able := those(willing, func(d *director) bool { return !w.isOutage(d) && !d.hasYielded })
	isSplit := slices.ContainsFunc(w.directors, func(d *director) bool { return d.isCut })
	switch {
	case len(willing) > 0 && len(holding) == 0:
		w.violate(served, "no director holds the VIP, although %v could", willing)
	case len(common(holding, willing)) < len(holding):
		w.violate(served, "%v hold the VIP, although only %v may", holding, willing)
	case w.excuses(twoMasters, isSplit):
	case len(holding) > 1:
		w.violate(served, "both directors hold the VIP")
	case w.excuses(policiesDiffer, !slices.Equal(w.directors[0].declared, w.directors[1].declared)):
	case len(able) > 0 && len(common(holding, able)) == 0:
		w.violate(served, "%v holds the VIP and has yielded or serves no client, although %v would serve", holding, able)
	case w.site.has(preferred) && slices.Contains(able, w.directors[0]) && holding[0] != w.directors[0]:
		w.violate(obeyed, "the preferred director does not hold the VIP")
	}
}

func (w *world) mayBeStarting(s status.ServerStatus) bool {
	return w.excuses(mayBeStarting, w.site.hasRegistry && s.State == model.StateUnknown)
}

// isWanted reports whether a director certainly has a server, and nobody has taken it out.
func (w *world) isWanted(d *director, n server, shown display) bool {
	if w.excuses(commandOnItsWay, !w.commands.isCertain(d, n)) {
		return false
	}
	return d.lists(n) && w.commands.leavesIn(d, n) && !w.mayHaveLeft(shown.servers[n])
}

func those[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !keep(item) })
}

// judgeFailures requires that a server has failed in the status if it has in the world, whether a check or the registry
// has noticed that first. Guards, remedies and rolls act on it.
func (w *world) judgeFailures(d *director, shown display) {
	if w.site.example != nil {
		return
	}
	for _, n := range listedServers {
		s, isShown := shown.servers[n]
		hasFailed := w.isWanted(d, n, shown) && w.is(n, refuses, hangs, dead)
		isCounted := s.Failed || w.mayBeStarting(s)
		if isShown && hasFailed && !isCounted {
			w.violate(served, "%v does not count %v as failed: %s, %s", d, n, s.State, s.Reason)
		}
	}
}
