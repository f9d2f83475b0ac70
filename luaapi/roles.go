package luaapi

import (
	"context"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/database"
	"luavs/engine"
	"luavs/engine/plan"
	"luavs/luaapi/args"
)

// roleInterval is how often a service with checks for the primary role decides. A demoted primary stays up until
// its check has failed often enough, so no change of state triggers the decision that stops calling it a primary.
const roleInterval = time.Second

// roleChecks has the IDs of the checks that only the one primary of a database passes. It does not change once the
// policy has loaded.
type roleChecks map[string]bool

// note records whether a call such as check.redis { ... } requires the primary role.
func (r roleChecks) note(id, call string, f *args.Fields) {
	switch call {
	case "check.redis", "check.postgresql", "check.mysql":
		role := lua.LVAsString(f.Value("role"))
		isPrimaryQuery := call != "check.redis" && !f.Has("expect") && // expect may reverse its meaning
			database.AsksForPrimary(lua.LVAsString(f.Value("query")))
		if role == "primary" || role == "master" || isPrimaryQuery {
			r[id] = true
		}
	}
}

// areUsedBy reports whether a server of a service has a role check, or would get one when it is added.
func (r roleChecks) areUsedBy(d *declaredService) bool {
	if len(r) == 0 {
		return false
	}
	return r.areAmong(d.checks) || slices.ContainsFunc(d.service.Servers, func(s engine.Server) bool {
		return slices.ContainsFunc(s.Checks, func(c engine.Check) bool { return r[c.ID] })
	})
}

func (r roleChecks) areAmong(list []*checkObject) bool {
	return slices.ContainsFunc(list, func(c *checkObject) bool {
		return r[c.ID] || c.group != nil && r.areAmong(c.group.parts)
	})
}

// claimsPrimary reports whether a server last responded as the primary.
func (r roleChecks) claimsPrimary(sv *engine.ServerView) bool {
	return slices.ContainsFunc(sv.Checks, func(c engine.CheckView) bool {
		return r[c.ID] && (c.Last.Outcome == checks.Pass || c.Last.Outcome == checks.Degraded)
	})
}

// watchRoles makes the decisions of a service report what its role checks find, whatever its policy.
func (ld *loader) watchRoles(d *declaredService) {
	if !ld.rt.roles.areUsedBy(d) {
		return
	}
	if d.service.Decider == nil {
		d.service.DecidesEarly = true // as without a policy
	}
	d.service.Decider = roleWatcher{policy: d.service.Decider, roles: ld.rt.roles}
	if d.every == 0 {
		d.every = roleInterval
	}
}

// A roleWatcher makes the decisions of a policy exclusive, and adds the problem of several primaries. It never
// changes which servers are selected.
type roleWatcher struct {
	policy engine.Decider // nil selects the servers that are up
	roles  roleChecks
}

// Decide implements [engine.Decider].
func (w roleWatcher) Decide(ctx context.Context, v *engine.ServiceView) (engine.Decision, error) {
	decision, err := w.selectServers(ctx, v)
	if err != nil {
		return engine.Decision{}, err
	}
	decision.Exclusive = decision.Exclusive || slices.ContainsFunc(v.Servers, w.roles.claimsPrimary)
	var primaries []string
	for _, m := range plan.SortMembers(decision.Members) {
		if sv := v.Server(m.Addr); sv != nil && m.Weight > 0 && w.roles.claimsPrimary(sv) {
			primaries = append(primaries, sv.Name)
		}
	}
	if len(primaries) > 1 {
		problem := strings.Join(primaries, " and ") + " claim the primary role, and each gets clients: demote all but one, and use policy.primary"
		decision.Problem = joinProblems(decision.Problem, problem)
	}
	return decision, nil
}

func (w roleWatcher) selectServers(ctx context.Context, v *engine.ServiceView) (decision engine.Decision, err error) {
	if w.policy != nil {
		return w.policy.Decide(ctx, v)
	}
	for _, sv := range v.Up() {
		decision.Members = append(decision.Members, sv.Destination)
	}
	return decision, nil
}
