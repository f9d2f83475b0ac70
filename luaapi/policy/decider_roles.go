package policy

import (
	"context"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/database"
	"luavs/engine/model"
	"luavs/ipvs/plan"
)

// roleInterval is how often a virtual server with role checks makes a new decision. A demoted primary stays up until
// its check has failed several times in a row. No change of state would trigger a decision in the meantime, so the
// server would still be reported as a primary.
const roleInterval = time.Second

// rolesByWord has the values of the field role. Redis calls its primary the master.
var rolesByWord = map[string]model.Role{
	"primary": model.RolePrimary,
	"master":  model.RolePrimary,
	"replica": model.RoleReplica,
}

const patroniKind = "check.patroni"

// kindsWithRole has the kinds of check with the field role.
var kindsWithRole = []string{"check.mysql", "check.postgresql", "check.redis", patroniKind}

// requiredRole returns the role that a server needs to pass a built-in check.
func (c *checkObject) requiredRole() model.Role {
	// A check that is written in Lua has settings instead of a probe.
	if c.defined != nil && c.defined.builtIn {
		return rolesByWord[lua.LVAsString(c.defined.settings.RawGetString("role"))]
	}
	return rolesByWord[string(database.RequiredRole(c.Probe))]
}

// singleChecks returns the checks of the declared servers, and the defaults for the servers that join later. It replaces
// groups with their parts.
func (d *declaredService) singleChecks() []*checkObject {
	all := flattenChecks(d.checks)
	for _, rs := range d.servers {
		all = append(all, flattenChecks(rs.checks)...)
	}
	return all
}

// looksForPrimary reports whether a virtual server has a check that only a primary passes.
func looksForPrimary(d *declaredService) bool {
	return slices.ContainsFunc(d.singleChecks(), func(c *checkObject) bool { return c.role == model.RolePrimary })
}

// missingRole returns the setting that would make a check of a virtual server look for the primary, such as
// `role = "primary" in check.redis`. It is empty if no check has the field role, or if one tests a role already.
func missingRole(d *declaredService) string {
	all := d.singleChecks()
	if slices.ContainsFunc(all, func(c *checkObject) bool { return c.role != model.NoRole }) {
		return ""
	}
	for _, c := range all {
		isUserDefined := c.defined != nil && !c.defined.builtIn
		if slices.Contains(kindsWithRole, c.kind) && !isUserDefined {
			return `role = "primary" in ` + c.kind
		}
	}
	return ""
}

// watchRoles wraps the policy function of a virtual server in a [roleWatcher] if its checks look for a primary.
func watchRoles(d *declaredService) {
	if !looksForPrimary(d) {
		return
	}
	if d.service.Decider == nil {
		// The engine delays the first call of a Decider until every check has a result, but has no such delay without a
		// Decider. Adding the wrapper must not introduce that delay.
		d.service.DecidesEarly = true
	}
	d.service.Decider = roleWatcher{policy: d.service.Decider}
	if d.decisionInterval == 0 {
		d.decisionInterval = roleInterval
	}
}

// noticeStalls gives the checks of a virtual server the short default timeout if its policy selects one server. If they
// outwaited a stall during which a replica was promoted, the former primary would keep the writes, and those would be lost.
func noticeStalls(service *model.Service) {
	if !service.DeciderTraits.SelectsOne {
		return
	}
	for i, server := range service.Servers {
		service.Servers[i] = withImpatientChecks(server)
	}
	join := service.Join
	service.Join = func(m model.DynamicServer) (model.Server, error) {
		server, err := join(m)
		return withImpatientChecks(server), err
	}
}

func withImpatientChecks(server model.Server) model.Server {
	server.Checks = slices.Clone(server.Checks) // Other servers may share them.
	for i, check := range server.Checks {
		server.Checks[i] = check.Impatient()
	}
	return server
}

// A roleWatcher adds the findings of role checks to the decisions of a policy function. It sets
// [model.Decision.Exclusive] while a server claims to be the primary, and reports a problem if several such servers get
// clients (split brain). It never changes which servers are selected.
type roleWatcher struct {
	// policy selects the servers. If it is nil, all servers that are up are selected.
	policy model.Decider
}

// Decide implements [model.Decider].
func (w roleWatcher) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	decision, err := w.selectServers(ctx, v)
	if err != nil {
		return model.Decision{}, err
	}
	if slices.ContainsFunc(v.Servers, (*model.ServerView).ClaimsPrimary) {
		decision.Exclusive = true
	}

	var primaries []string
	for _, member := range plan.SortMembers(decision.Members) {
		sv := v.Server(member.Addr)
		getsClients := sv != nil && member.Weight > 0
		if getsClients && sv.ClaimsPrimary() {
			primaries = append(primaries, sv.Name)
			decision.Primaries = append(decision.Primaries, member.Addr)
		}
	}
	if len(primaries) > 1 {
		problem := listPrimaries(primaries) +
			" claim the primary role, and each gets clients: demote all but one, and use policy.primary"
		decision.Problem = joinProblems(decision.Problem, problem)
	}
	return decision, nil
}

// listPrimaries formats the names of servers for a problem, as policy.primary does. A long list is cut short, because
// a whole pool may claim the role. It has no count, since each new text of a problem is logged.
func listPrimaries(names []string) string {
	const maxInFull = 3
	if len(names) <= maxInFull {
		return strings.Join(names, " and ")
	}
	return names[0] + ", " + names[1] + " and others"
}

// selectServers returns the decision that the virtual server would have without the watcher.
func (w roleWatcher) selectServers(ctx context.Context, v *model.ServiceView) (decision model.Decision, err error) {
	if w.policy != nil {
		return w.policy.Decide(ctx, v)
	}
	for _, sv := range v.Up() {
		decision.Members = append(decision.Members, sv.Destination)
	}
	return decision, nil
}
