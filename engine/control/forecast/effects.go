package forecast

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// Each sentence of a forecast has a gist, which leaves out what changes by itself. The fingerprint is made of those, so
// that an operator has to confirm again only if the command would do something else.

// An effect is a sentence of a forecast, with what it contributes to the fingerprint.
type effect struct {
	request.Effect

	// gist is the part of the effect that does not change by itself, with complete lists.
	gist string

	// A sentence about open connections has their fate and the number of their destinations instead.
	fate         fate
	destinations int
}

// A fate is what becomes of open connections.
type fate string

const (
	mayFinish fate = "may finish"
	cutLater  fate = "will be cut within"
	cutNow    fate = "will be cut immediately"
)

// warn adds some of the warnings that the command would return.
func (p *Supposition) warn(warnings ...string) {
	for _, warning := range warnings {
		sentence := request.Effect{Condition: assess.Warn, Text: "Warning: " + warning}
		p.warnings = append(p.warnings, effect{Effect: sentence, gist: warning})
	}
}

// effects says who would get new clients, and what would become of open connections and other commands. It adds the
// warnings, and finds out whether the virtual server is at risk.
func (p *Supposition) effects(ctx context.Context) (all []effect, err error) {
	others := append(p.displacements(), p.warnings...)
	if p.facts.Decl.Spec.IsMonitor() {
		return append(others, p.effect("", "%s only checks its servers, and has no clients.")), nil
	}
	if p.view.Foreign {
		return append(others, p.effect("", "%s belongs to another program, so its clients are not affected.")), nil
	}
	d := p.decide()
	err = p.service.InLoop(ctx, func() {
		var r rotation.Rotation
		p.isAtRisk = p.leavesTooFew || p.expectedWeight() < max(1, p.service.Floor().Weight)
		switch {
		case d == nil:
			all = append(all, p.unknown("Only the policy function of %s knows who gets new clients afterwards, and which other connections end."))
		case p.awaitsChecks:
			all = append(all, p.unknown("Further health checks decide who gets new clients of %s afterwards."))
		default:
			r, _ = rotation.ApplyAll(p.facts, *d)
			p.isAtRisk = !slices.ContainsFunc(p.facts.Servers, func(srv *server.Server) bool {
				return canServe(srv) && plan.HasWeight(r.Entry, srv.Addr())
			})
			all = append(all, p.newClients(r))
		}
		all = slices.Concat(all, p.openConnections(r.Departures), others)
	})
	return all, err
}

// canServe reports whether a server is healthy, or an operator vouches for it. One that fail_open keeps is neither.
func canServe(srv *server.Server) bool {
	return srv.State() == model.StateUp && !srv.Failed() && srv.Destination().Weight > 0
}

// expectedWeight returns the weight of the servers that can be expected to serve although the decision is unknown. It
// must run in the loop.
func (p *Supposition) expectedWeight() (sum int) {
	for _, srv := range p.facts.Servers {
		isWanted := p.isTarget(srv.Addr()) || p.service.PromotesStandbys() || plan.HasWeight(p.service.Actual(), srv.Addr())
		if isWanted && canServe(srv) {
			sum += srv.Weight()
		}
	}
	return sum
}

// displacements has a sentence for each command that would end or be replaced, with all its servers.
func (p *Supposition) displacements() (all []effect) {
	type sentence struct {
		condition   assess.Condition
		action, end string
	}
	servers, gists := map[sentence][]string{}, map[sentence][]string{}
	for _, d := range p.displaced {
		s := sentence{action: "ends " + d.what}
		if p.command.Amends != nil {
			s.action = "changes " + d.what
		} else if d.isReplaced {
			s.action = "replaces " + d.what
		}
		if d.by != p.command.By {
			s.condition = assess.Warn
		}
		if !d.expires.IsZero() {
			s.end = ", which lasts until " + d.expires.Local().Format("2006-01-02 15:04 MST")
		}
		gist := s.action + d.server
		// A policy may renew its command at every run of a job, and means the same by it.
		if d.owner.Kind() == model.OwnerOperator || d.owner == model.OwnerClosure {
			gist += fmt.Sprint(d.expires.Unix(), d.deadline.Unix())
		}
		servers[s], gists[s] = append(servers[s], d.server), append(gists[s], gist)
	}
	for s, names := range servers {
		e := p.effect(s.condition, "In %s, this %s on %s%s.", s.action, phrase.ShortList(names), s.end)
		e.gist = strings.Join(gists[s], ",")
		all = append(all, e)
	}
	slices.SortFunc(all, func(a, b effect) int { return cmp.Compare(a.gist, b.gist) })
	return all
}

// effect returns a sentence whose first argument is the name of the virtual server.
func (p *Supposition) effect(condition assess.Condition, format string, more ...any) effect {
	text := fmt.Sprintf(format, append([]any{p.facts.Decl.Name}, more...)...)
	return effect{Effect: request.Effect{Condition: condition, Text: text}, gist: text}
}

// unknown returns a sentence which says that the clients cannot be forecast. If a target has clients or could take them, the operator
// judges by the states of the servers, so a change of any of them counts as a change of the forecast.
func (p *Supposition) unknown(format string) effect {
	e := p.effect("", format)
	isInUse := func(addr netip.AddrPort) bool {
		listed := p.facts.Roster.FindListed(addr) // It is nil for a removed server.
		isReady := listed != nil && rotation.CanTakeClients(listed)
		return isReady || plan.HasWeight(p.service.Actual(), addr)
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(p.servers)), isInUse) {
		return e
	}
	var states strings.Builder
	for _, srv := range p.view.Servers {
		fmt.Fprintln(&states, srv.Destination.Addr, srv.State, srv.Destination.Weight > 0)
	}
	e.gist += states.String()
	return e
}

// newClients names the destinations that have a weight in the table. It is well only if they all pass their checks,
// and the virtual server has its quorum.
func (p *Supposition) newClients(r rotation.Rotation) effect {
	var names []string
	servers, healthy := 0, 0
	for _, d := range cmp.Or(r.Entry, &ipvs.Entry{}).Destinations {
		if d.Weight == 0 {
			continue
		}
		name := p.nameOf(d.Addr)
		if srv := p.find(d.Addr); srv != nil {
			servers++
			if rotation.CanTakeClients(srv) {
				healthy++
			} else {
				name += " (not healthy)"
			}
		}
		names = append(names, name)
	}
	if len(names) == 0 {
		return p.effect(assess.Bad, "New clients of %s will be refused.")
	}

	e := p.effect(assess.Bad, "New clients of %s will go to %s.", phrase.ShortList(names))
	if healthy > 0 {
		pool := textfmt.Count(len(p.facts.Servers), "server")
		e = p.effect(assess.Warn, "New clients of %s will go to %d of %s: %s.", servers, pool, phrase.ShortList(names))
	}
	if healthy == len(names) && r.Quorum != model.QuorumLost && !p.leavesTooFew {
		e.Condition = assess.Well
	}
	// Who gets the clients counts only if a target passes its own on. Otherwise flapping servers would block a reopening.
	losers := p.losers(r)
	passesClientsOn := slices.ContainsFunc(losers, p.isTarget)
	unintended := slices.DeleteFunc(losers, func(addr netip.AddrPort) bool { return p.takenOut[addr] })
	e.gist = fmt.Sprint(p.facts.Decl.Name, unintended)
	if passesClientsOn {
		e.gist += strings.Join(names, ",")
	}
	return e
}

func (p *Supposition) isTarget(addr netip.AddrPort) bool { return p.servers[addr] != nil }

// losers returns the destinations that get new clients now but not afterwards. It must run in the loop.
func (p *Supposition) losers(r rotation.Rotation) (all []netip.AddrPort) {
	for _, d := range cmp.Or(p.service.Actual(), &ipvs.Entry{}).Destinations {
		if d.Weight > 0 && !plan.HasWeight(r.Entry, d.Addr) {
			all = append(all, d.Addr)
		}
	}
	slices.SortFunc(all, netip.AddrPort.Compare)
	return all
}

func (p *Supposition) nameOf(addr netip.AddrPort) string {
	switch {
	case p.facts.Decl.IsSorryPage(addr):
		return "the sorry page"
	case p.facts.Decl.IsSorryServer(addr):
		return "the sorry server " + addr.String()
	}
	return server.NameOrAddr(p.facts.Roster.Find(addr), addr)
}

// openConnections has a sentence for each time that destinations get to finish their connections. It must run in the loop.
func (p *Supposition) openConnections(decided []rotation.Departure) (all []effect) {
	entry := p.service.ReadEntry()
	if entry == nil {
		return nil
	}
	departures := p.departures(decided)
	names, active := map[time.Duration][]string{}, map[time.Duration]uint32{}
	for _, d := range entry.Destinations {
		departure, leaves := departures[d.Addr]
		hasFinished := d.Weight == 0 && d.Active == 0
		if leaves && !hasFinished {
			limit := p.timeToFinish(departure)
			names[limit] = append(names[limit], p.nameOf(d.Addr))
			active[limit] += d.Active
		}
	}

	for _, limit := range slices.Sorted(maps.Keys(names)) {
		condition, fate, within := assess.Hand, mayFinish, ""
		switch {
		case limit == 0:
			condition, fate = assess.Warn, cutNow
		case limit != neverCut:
			fate, within = cutLater, " "+textfmt.ShortDuration(limit.Round(time.Second))
		}
		const format = "Open connections of %s to %s (%d now) %s%s."
		e := p.effect(condition, format, phrase.ShortList(names[limit]), active[limit], fate, within)
		e.fate, e.destinations = fate, len(names[limit])
		all = append(all, e)
	}
	return all
}
