package operator

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/engine/control/request"
	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/pool/override"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/ipvs"
)

// A command that is allowed is carried out, and its operator is warned of effects that may be unintended.

// AdminStateWarnings returns what the operator should know if the command changes the admin states of a server.
// The server is nil unless it is listed.
func (c Command) AdminStateWarnings(srv *server.Server, t Target, before, after model.AdminStateSet) (warnings []string) {
	if c.Do == request.DoResume && len(after) > 0 {
		warnings = append(warnings, t.ServerLabel()+" stays out of rotation because of "+override.Describe(after))
	}
	overridesSource := before.Of(model.OwnerSource).Kind != "" && after.Of(model.OwnerSource).Kind == ""
	// No further list applies to a server that has been removed.
	if overridesSource && srv != nil {
		const format = "this overrides %s, which keeps %s out of rotation; its next list applies again"
		warnings = append(warnings, fmt.Sprintf(format, srv.Origin(), t.ServerLabel()))
	}
	return warnings
}

// WeightWarnings returns the warnings for setting the weight of a server. The old command, which it replaces, may be nil.
func (c Command) WeightWarnings(t Target, declared int, old *override.Record) (warnings []string) {
	isLasting := old != nil && old.For == 0
	if c.For != "" && isLasting {
		const format = "this replaces the weight %d (%s) of %s, which had no end; afterwards it has its declared weight of %d"
		warnings = append(warnings, fmt.Sprintf(format, old.Weight, cmp.Or(old.Why, "no reason given"), t.ServerLabel(), old.Declared))
	}
	// A percentage can be lost, because weights are integers.
	if c.Percent != nil && *c.Percent != wholePercent && c.WeightFor(declared) == declared {
		const format = "%s has its full weight, because %g%% of %d rounds to %[3]d; declare larger weights, such as 100"
		warnings = append(warnings, fmt.Sprintf(format, t.ServerLabel(), *c.Percent, declared))
	}
	if t.Removed {
		const advice = " has been removed, so the weight applies only if it returns; to take it out now, use luavs drain"
		warnings = append(warnings, t.ServerLabel()+advice)
	}
	return warnings
}

// ForceWarnings warns of a server, which may be nil, that has just been forced although it is dead.
func ForceWarnings(srv *server.Server, t Target) []string {
	if srv == nil || !srv.IsDead() {
		return nil
	}
	format := "%s counts as up in %s although its checks cannot connect; to undo that, run luavs resume %v"
	if !srv.IsForced() {
		format = "%s gets no clients of %s until it accepts connections; to overrule that too, force %v"
	}
	return []string{fmt.Sprintf(format, t.ServerLabel(), t.ServiceLabel(), t.Address)}
}

// ClosureWarnings returns the warnings for a closure of a service, which may have replaced an earlier one.
// The guests are the addresses in rotation that a closure cannot keep out.
func ClosureWarnings(s *status.ServiceStatus, guests []string, replaced model.AdminState) string {
	var lines []string
	isRefused := !slices.ContainsFunc(s.View.Serving(), func(d ipvs.Destination) bool { return d.Weight > 0 })
	switch {
	case s.Foreign:
		lines = append(lines, s.Name+" belongs to another program, so its clients are not affected")
	case isRefused && !s.View.Deciding:
		lines = append(lines, "clients of "+s.Name+" will be refused; "+
			"to show a maintenance page, declare it as sorry_server or sorry_page, and not among the backups")
	case len(guests) > 0 && !s.View.Deciding:
		lines = append(lines, "the policy function of "+s.Name+" still selects "+phrase.ShortList(guests)+
			"; unless that is your maintenance page, make the function test vs.closed")
	}
	if s.Closure.Expires.IsZero() {
		lines = append(lines, "this closure has no end, so it counts as an outage after an hour; to prevent that, add --for")
	}
	if replaced.Kind != "" && replaced.Expires.IsZero() && !s.Closure.Expires.IsZero() {
		lines = append(lines, "this replaces "+override.Describe(model.AdminStateSet{replaced})+", which had no end")
	}
	return strings.Join(lines, "\n")
}
