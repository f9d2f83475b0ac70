package notify

import (
	"fmt"
	"slices"
	"time"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/luaapi/args"
)

// allPolicies is the value of the field services that covers the virtual servers of every policy.
const allPolicies = "*"

// A coverage says which problems a notifier reports.
type coverage struct {
	only         []string        // the field services
	names        map[string]bool // of the covered virtual servers of its policy, and their keys
	onlyCritical bool
	ignored      []model.ProblemName
	grace        time.Duration // for a server that was added or resumed
}

func readCoverage(f *args.Fields) coverage {
	c := coverage{only: f.Strings("services"), grace: f.Duration("grace", defaultGrace, 0)}
	c.onlyCritical = severity(f.Enum("min_severity", string(warning), string(warning), string(critical))) == critical
	known := problemNames()
	for _, name := range f.Strings("ignore") {
		if !slices.Contains(known, name) {
			f.Mistake("ignore", "no problem has the name %q%s; docs/reference/problems.md lists them", name, args.Hint(name, known))
		}
		c.ignored = append(c.ignored, model.ProblemName(name))
	}
	return c
}

func problemNames() (all []string) {
	for _, kind := range model.ProblemKinds() {
		all = append(all, string(kind.Name))
	}
	for _, name := range model.FindingNames() {
		all = append(all, string(name))
	}
	return all
}

func (c *coverage) hasAllPolicies() bool { return slices.Contains(c.only, allPolicies) }

// Watch makes the notifier tell of the services of its policy, or of those that it names.
func (n *Notifier) Watch(all []engine.Service) error {
	c := &n.coverage
	unknown := slices.DeleteFunc(slices.Clone(c.only), func(name string) bool { return name == allPolicies })
	c.names = map[string]bool{}
	for _, s := range all {
		is := journal.Subject{Service: s.Spec.ServiceKey.String(), Name: s.Name}.IsService
		unknown = slices.DeleteFunc(unknown, is)
		if len(c.only) == 0 || slices.ContainsFunc(c.only, is) {
			c.names[s.Name], c.names[s.Spec.ServiceKey.String()] = true, true
		}
	}
	if len(unknown) > 0 {
		return fmt.Errorf(`this file declares no virtual server %q; services = "*" covers those of all files`, unknown[0])
	}
	return nil
}

// CoversNoServer reports whether the notifier would not tell of any outage.
func (n *Notifier) CoversNoServer() bool {
	return len(n.coverage.names) == 0 && !n.coverage.hasAllPolicies()
}

// covered returns the problems that a notifier in a policy reports. Findings of one kind become one problem, with
// the covered virtual servers of all.
func (c *coverage) covered(all []model.Problem, policy string) (covered []model.Problem) {
	places := map[model.ProblemKey]int{}
	for _, p := range all {
		if !c.wants(p) || !c.hasSubject(p, policy) {
			continue
		}
		p.Services = slices.DeleteFunc(slices.Clone(p.Services), c.lacksService)
		at, known := places[p.Key()]
		if known {
			covered[at].Services = slices.Compact(slices.Sorted(slices.Values(append(p.Services, covered[at].Services...))))
			continue
		}
		places[p.Key()] = len(covered)
		covered = append(covered, p)
	}
	return covered
}

func (c *coverage) wants(p model.Problem) bool {
	return !slices.Contains(c.ignored, p.Name) && (p.Severity == model.Critical || !c.onlyCritical)
}

// hasSubject reports whether a problem is about something that the notifier covers. All cover the director.
func (c *coverage) hasSubject(p model.Problem, policy string) bool {
	switch {
	case c.hasAllPolicies():
		return true
	case p.Policy == "":
		return len(p.Services) == 0 || slices.ContainsFunc(p.Services, func(name string) bool { return c.names[name] })
	}
	return p.Policy == policy && (p.Service == "" || len(c.only) == 0 || c.names[p.Service])
}

func (c *coverage) lacksService(name string) bool { return !c.names[name] && !c.hasAllPolicies() }

// problemList returns the problems of the director, or nil if they are not known yet. A program that runs the
// engine without the daemon may have a diagnosis of its own.
func (n *Notifier) problemList() *model.ProblemList {
	list := n.host.Handle.Problems()
	if list == nil || n.host.Diagnosis == nil {
		return list
	}
	d, extended := n.host.Diagnosis(), *list
	extended.Director, extended.Diagnosed, extended.Complete = d.Director, d.Complete, list.Complete && d.Complete
	extended.Open = append(outlook.FindingProblems(d.Findings), list.Open...)
	extended.Version += uint64(sum(fmt.Sprint(d)))
	return &extended
}
