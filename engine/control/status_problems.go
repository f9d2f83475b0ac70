package control

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"luavs/engine/health/server"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/sorrypage"
)

// This file finds the problems that only a loop knows of. Package assess adds those that follow from the status.

// A problemSet collects problems, in the order of their urgency.
type problemSet []problem.Problem

// add adds a problem, unless its evidence is empty, which means that the problem does not exist.
func (all *problemSet) add(name problem.Name, evidence string) {
	*all = append(*all, problem.If(name, evidence)...)
}

// firstEvidence returns the evidence of the most urgent problem, for the fields that have room for only one.
func (all problemSet) firstEvidence() string {
	if len(all) == 0 {
		return ""
	}
	return all[0].Evidence
}

// problemsByService groups problems by the formatted key of their virtual server. Those of the policy as a whole have
// the empty key.
type problemsByService map[string][]problem.Problem

// problems returns what keeps the kernel from holding what the policy wants, the most urgent first.
func (s *service) problems() (all problemSet) {
	if s.phase == phaseForeign {
		all.add(problem.ServiceForeign, s.entry.Error)
	} else {
		all.add(problem.KernelRejected, s.entry.Error)
	}
	all.add(problem.DecisionFailed, s.decisionError)
	all.add(problem.DecisionProblem, s.lastRemarks().problem)
	all.add(problem.RemovalsDelayed, s.changeProblem())
	all.add(problem.ServiceContested, s.entry.Contest())
	return all
}

// serviceProblems returns the problems of a service as a whole, the most urgent first.
func (l policyLoop) serviceProblems(s *service) problemSet {
	all := s.problems()
	all.add(problem.PinFailed, l.table.PinProblem(s.key()))
	if s.decl.SorryPage != nil {
		all.add(problem.SorryPageFailed, l.pages.Problem(sorrypage.Destination(s.key()).Addr))
	}
	if !s.removing {
		all.add(problem.SplitBrain, s.splitBrain())
		all.add(problem.FailureUnconfirmed, s.roster.Listed().SlowFailure())
		all.add(problem.ServerIgnored, l.ignored[s.key()])
		all = append(all, s.waivedProblems()...)
		all = append(all, l.overrides.sparedProblems(s)...)
	}
	return all
}

// recordIgnored records and logs the added or discovered servers that are invalid for their service's declaration.
func (l *loop) recordIgnored(s *service, rejected []error) {
	delete(l.ignored, s.key())
	if err := errors.Join(rejected...); err != nil {
		l.ignored[s.key()] = textfmt.OneLine(err.Error())
		l.log.Error("added server no longer matches its virtual server; ignoring it",
			"service", s.decl.Name, "err", err)
	}
}

// isTroubled reports whether a service may have a problem. It is much cheaper than building the service's status.
func (l policyLoop) isTroubled(s *service, raised problemsByService) bool {
	// Testing the length first avoids formatting thousands of keys.
	hasRaised := len(raised) > 0 && raised[s.key().String()] != nil
	isServer := func(d ipvs.Destination) bool { return hasWeight(d) && !s.decl.IsSorryPage(d.Addr) }
	serves := s.isSettled() && s.quorum != model.QuorumLost && slices.ContainsFunc(s.members, isServer)
	if hasRaised || !serves || s.closure != nil || len(l.serviceProblems(s)) > 0 {
		return true
	}
	if proxy, ok := l.table.Raw.(listeningDataplane); ok {
		report := proxy.Report(s.key())
		if report.Outage != "" || report.Undecided {
			return true
		}
	}
	hasProblem := func(source model.SourceView) bool { return source.Problem != "" }
	return slices.ContainsFunc(s.listed.Views(), hasProblem) ||
		slices.ContainsFunc(s.roster.Listed(), (*server.Server).IsTroubled)
}

// raisedProblems returns the problems that the code of the policy has reported.
func (l policyLoop) raisedProblems() problemsByService {
	if l.config.problems == nil {
		return nil
	}
	byService := problemsByService{}
	for _, p := range l.config.problems() {
		byService[p.Service] = append(byService[p.Service], p)
	}
	return byService
}

// flappingProblems returns a problem for each server that keeps going down and up.
func flappingProblems(events *history.Log, now time.Time) problemsByService {
	servers := events.Flapping(now)
	slices.SortFunc(servers, func(a, b history.Subject) int { return strings.Compare(a.Addr, b.Addr) })
	gap := textfmt.ShortDuration(history.FlapGap)
	evidence := fmt.Sprintf("at least %d outages, at most %s apart", history.FlapOutages, gap)
	byService := problemsByService{}
	for _, srv := range servers {
		p := problem.New(problem.ServerFlapping, evidence)
		p.Addr = srv.Addr
		byService[srv.Service] = append(byService[srv.Service], p)
	}
	return byService
}

// raisedProblemsAnd returns the result of raisedProblems merged with others, which must not be nil.
func (l policyLoop) raisedProblemsAnd(others problemsByService) problemsByService {
	all := maps.Clone(others)
	for key, raised := range l.raisedProblems() {
		all[key] = slices.Concat(raised, others[key])
	}
	return all
}

// policyProblems returns the problems of the policy as a whole.
func (l policyLoop) policyProblems(now time.Time) []problem.Problem {
	var all problemSet
	// A director that is cut off from the network also has late checks, so only one of the two problems is reported.
	if l.monitors.IsIsolated() {
		isolation := problem.New(problem.Isolated, l.monitors.Problem(now))
		if l.monitors.MayBeSlow() {
			isolation.Advice = "However, " + problem.RaiseTimeoutAdvice + "."
		}
		all = append(all, isolation)
	} else {
		all.add(problem.ChecksLate, l.monitors.Problem(now))
	}
	all.add(problem.ObserveLate, l.observing.traffic.Lateness())
	all.add(problem.PolicyRestarted, l.config.restarted)
	l.jobs.EndOutdatedFailures()
	ofNoService := l.raisedProblems()[""]
	all = append(all, l.jobs.WithProblems(ofNoService, l.config.since, now)...)
	for i := range all {
		all[i].Policy = l.name
	}
	return all
}
