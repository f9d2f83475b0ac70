package notify

import (
	"fmt"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// allPolicies is the value of the Lua field "services" that covers the virtual servers of every policy.
const allPolicies = "*"

// The Lua field "ignore" takes these names besides those of problems.
const (
	// belowQuorum stands for a problem with [problem.Problem.BelowQuorum].
	belowQuorum problem.Name = "below-quorum"

	// plannedFailover stands for the notes about changes of a VIP that are no sign of a fault.
	plannedFailover problem.Name = "planned-failover"
)

// A Coverage says which problems a notifier reports.
type Coverage struct {
	// Services is the Lua field "services". If it is empty, all virtual servers of the policy are covered.
	Services []string

	// LacksServices is true if that field is omitted. The notifier then also covers the policies without a notifier.
	LacksServices bool

	// OnlyCritical and Ignored are the Lua fields "min_severity" and "ignore".
	OnlyCritical bool
	Ignored      []problem.Name

	// Grace is how long a server that was added or resumed may be down before it is reported.
	Grace time.Duration

	// names has both the name and the key of each covered virtual server of the policy. [Notifier.Watch] fills it in.
	names map[string]bool

	// isGlobal is set by [Notifier.CoverAllPoliciesByDefault].
	isGlobal bool
}

// IgnorableNames returns the names that [Coverage.Ignored] may have.
func IgnorableNames() (all []string) {
	for _, kind := range problem.Kinds() {
		all = append(all, string(kind.Name))
	}
	for _, name := range problem.FindingNames() {
		all = append(all, string(name))
	}
	return append(all, string(belowQuorum), string(plannedFailover))
}

func (c *Coverage) coversAllPolicies() bool {
	return c.isGlobal || slices.Contains(c.Services, allPolicies)
}

// coversOther reports whether the notifier covers what another policy declares.
func (c *Coverage) coversOther(hasOwnNotifier bool) bool {
	standsIn := c.LacksServices && !hasOwnNotifier
	return standsIn || c.coversAllPolicies()
}

// Watch binds the notifier to the virtual servers that its policy declares; it starts nothing. The notifier covers
// those listed in its Lua field "services", or all of them if that list is empty. It is an error if the list has a
// virtual server that is not declared.
func (n *Notifier) Watch(declared []model.Service) error {
	c := &n.coverage
	c.names = map[string]bool{}
	unknown := slices.DeleteFunc(slices.Clone(c.Services), func(name string) bool { return name == allPolicies })
	for _, service := range declared {
		subject := history.Subject{Service: service.Spec.ServiceKey.String(), Name: service.Name}
		unknown = slices.DeleteFunc(unknown, subject.IsService)
		isCovered := len(c.Services) == 0 || slices.ContainsFunc(c.Services, subject.IsService)
		if isCovered {
			c.names[subject.Name] = true
			c.names[subject.Service] = true
		}
	}
	if len(unknown) > 0 {
		return fmt.Errorf(`this file declares no virtual server %q; services = "*" covers those of all files`,
			unknown[0])
	}
	return nil
}

// CoverAllPoliciesByDefault makes a notifier without services report the problems of every policy. It must precede the
// first [Notifier.Run].
func (n *Notifier) CoverAllPoliciesByDefault() { n.coverage.isGlobal = n.coverage.LacksServices }

// covered returns the problems that a notifier in the given policy reports. Problems with the same key are merged into
// one, which lists the covered virtual servers of all of them. That happens to findings (the problems that "luavs
// doctor" detects) of one kind.
func (c *Coverage) covered(all []problem.Problem, policy string, notified model.Notified) []problem.Problem {
	var covered []problem.Problem
	indexOf := map[problem.Key]int{}
	isExcluded := func(name string) bool { return !c.hasService(name, notified) }
	for _, p := range all {
		if !c.wants(p) || !c.hasSubject(p, policy, notified) {
			continue
		}
		p.Services = slices.DeleteFunc(slices.Clone(p.Services), isExcluded)

		i, isDuplicate := indexOf[p.Key()]
		if isDuplicate {
			covered[i].Services = sortedUnion(covered[i].Services, p.Services)
			continue
		}
		indexOf[p.Key()] = len(covered)
		covered = append(covered, p)
	}
	return covered
}

func sortedUnion(a, b []string) []string {
	union := slices.Concat(a, b)
	slices.Sort(union)
	return slices.Compact(union)
}

// wants reports whether a problem passes the Lua fields "ignore" and "min_severity".
func (c *Coverage) wants(p problem.Problem) bool {
	isSevereEnough := p.Severity == problem.Critical || !c.OnlyCritical
	return isSevereEnough && !c.ignores(p.Name)
}

func (c *Coverage) ignores(name problem.Name) bool { return slices.Contains(c.Ignored, name) }

// hasSubject reports whether a problem is about something that a notifier in the given policy covers. Every notifier
// covers the director itself, and its own policy as a whole.
func (c *Coverage) hasSubject(p problem.Problem, policy string, notified model.Notified) bool {
	// A problem without a policy concerns the director, and may list the virtual servers that it affects.
	if p.Policy == "" {
		isCovered := func(name string) bool { return c.hasService(name, notified) }
		return len(p.Services) == 0 || slices.ContainsFunc(p.Services, isCovered)
	}
	if p.Policy != policy {
		return c.coversOther(notified.Policies[p.Policy])
	}
	return p.Service == "" || len(c.Services) == 0 || c.names[p.Service] || c.coversAllPolicies()
}

func (c *Coverage) hasService(name string, notified model.Notified) bool {
	return c.names[name] || c.coversOther(notified.Services[name])
}

// problemList returns the problems of the director, or nil if they are not known yet.
func (n *Notifier) problemList() *model.ProblemList {
	// A reload disconnects the old version from the engine, although it may still be delivering.
	return n.newest.Load().env.Handle.Problems()
}
