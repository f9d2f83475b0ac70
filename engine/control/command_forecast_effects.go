package control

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
	"luavs/engine/model"
	"luavs/engine/rotation"
	"luavs/engine/status/assess"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// This file puts a supposition into the sentences of a forecast.

// An effect is a sentence of a forecast, with what it contributes to the fingerprint.
type effect struct {
	request.Effect

	// gist is the part of the effect that does not change by itself, with complete lists. It is empty if no change of
	// the effect is a reason to refuse the command.
	gist string
}

// warn adds one of the warnings that the command would return.
func (p *supposition) warn(warning, gist string) {
	sentence := request.Effect{Condition: assess.Warn, Text: "Warning: " + warning}
	p.warnings = append(p.warnings, effect{sentence, gist})
}

// effects says who would get new clients and what would become of open connections, and adds the warnings.
func (p *supposition) effects(ctx context.Context) (all []effect, err error) {
	if p.facts.Decl.Spec.IsMonitor() {
		return append(p.warnings, p.effect("", "%s only checks its servers, and has no clients.")), nil
	}
	if p.view.Foreign {
		return append(p.warnings, p.effect("", "%s belongs to another program, so its clients are not affected.")), nil
	}
	d := p.decide(ctx)
	err = p.loop.callBeforeCycle(ctx, func() {
		var r rotation.Rotation
		switch {
		case d == nil:
			all = append(all, p.unknown("Only the policy function of %s knows who gets new clients afterwards, and which other connections end."))
		case p.awaitsChecks:
			all = append(all, p.unknown("Further health checks decide who gets new clients of %s afterwards."))
		default:
			r, _ = rotation.ApplyAll(p.facts, *d)
			all = append(all, p.newClients(r))
		}
		all = append(all, p.openConnections(r.Departures)...)
		if p.returnsServers {
			// Whichever servers pass their checks meanwhile, the operator wants them back.
			for i := range all {
				all[i].gist = ""
			}
		}
		all = append(all, p.warnings...)
	})
	return all, err
}

// effect returns a sentence whose first argument is the name of the virtual server.
func (p *supposition) effect(condition assess.Condition, format string, more ...any) effect {
	text := fmt.Sprintf(format, append([]any{p.facts.Decl.Name}, more...)...)
	return effect{Effect: request.Effect{Condition: condition, Text: text}, gist: text}
}

// unknown returns a sentence which says that the clients cannot be forecast. The operator then judges by the states of the
// servers, so a change of any of them counts as a change of the forecast.
func (p *supposition) unknown(format string) effect {
	e := p.effect("", format)
	var states strings.Builder
	for _, srv := range p.view.Servers {
		fmt.Fprintln(&states, srv.Destination.Addr, srv.State)
	}
	e.gist += states.String()
	return e
}

// newClients names the destinations that have a weight in the table. It is well only if they all pass their checks,
// and the virtual server has its quorum.
func (p *supposition) newClients(r rotation.Rotation) effect {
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

	e := p.effect(assess.Bad, "New clients of %s will go to %s.", shortList(names))
	if healthy > 0 {
		pool := textfmt.Count(len(p.facts.Servers), "server")
		e = p.effect(assess.Warn, "New clients of %s will go to %d of %s: %s.", servers, pool, shortList(names))
	}
	if healthy == len(names) && r.Quorum != model.QuorumLost && !p.isAtRisk {
		e.Condition = assess.Well
	}
	e.gist = p.facts.Decl.Name + strings.Join(names, ",")
	return e
}

func (p *supposition) nameOf(addr netip.AddrPort) string {
	switch {
	case p.facts.Decl.IsSorryPage(addr):
		return "the sorry page"
	case p.facts.Decl.IsSorryServer(addr):
		return "the sorry server " + addr.String()
	}
	return serverName(p.service.roster.Find(addr), addr)
}

// openConnections has a sentence for each time that destinations get to finish their connections. It must run in the loop.
func (p *supposition) openConnections(decided []rotation.Departure) (all []effect) {
	entry := p.loop.currentEntries([]ipvs.ServiceKey{p.service.key()})[p.service.key()]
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
		condition, fate, within := assess.Hand, "may finish", ""
		switch {
		case limit == 0:
			condition, fate = assess.Warn, "will be cut immediately"
		case limit != neverCut:
			fate, within = "will be cut within ", textfmt.ShortDuration(limit.Round(time.Second))
		}
		const format = "Open connections of %s to %s (%d now) %s%s."
		e := p.effect(condition, format, shortList(names[limit]), active[limit], fate, within)
		e.gist = fate + strings.Join(names[limit], ",")
		all = append(all, e)
	}
	return all
}
