package control

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/operator"
	"luavs/engine/control/request"
	"luavs/engine/health/monitor"
	"luavs/engine/model/history"
	"luavs/engine/status/phrase"
)

// A reportTarget is a check that waits for reports, with the names by which a report can refer to it.
type reportTarget struct {
	history.Subject
	loop    *policyLoop
	monitor *monitor.Monitor
	check   string
}

// reportTargets returns the checks that wait for reports, for the servers that match a filter and that a report may
// reach. A report that is restricted to some services cannot reach the checks that VRRP tracks.
func (l *policyLoop) reportTargets(wanted operator.Filter, within []string) (all []reportTarget) {
	for s := range l.services.inOrder() {
		for _, srv := range s.roster.All() {
			if !wanted(srv.Addr(), srv.Name()) {
				continue
			}
			for _, m := range srv.Checks() {
				if check, ok := m.Passive(); ok {
					all = append(all, reportTarget{s.subject(srv), l, m, check})
				}
			}
		}
	}
	if within != nil {
		return filter(all, func(t reportTarget) bool { return t.IsWithin(within) })
	}
	return append(all, l.trackReportTargets(wanted)...)
}

// Report passes a report to each check.ttl that it selects, and returns them as sorted strings of the form
// "SERVICE ADDRESS CHECK". It is an error if there is none, or if they have different names and the report does not
// choose one. If Report is interrupted, it returns the error with the checks that it has reached, in any order.
func (e *Engine) Report(ctx context.Context, r request.Report) (reached []string, err error) {
	result, err := r.CheckResult()
	if err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	err = e.do(ctx, func(loops loopSet) error {
		all, err := operator.Candidates(r.Server, func(wanted operator.Filter) ([]reportTarget, error) {
			return collect(ctx, loops, func(l *policyLoop) []reportTarget { return l.reportTargets(wanted, r.Within) })
		})
		if err != nil {
			return err
		}
		targets, err := resolveReport(r, all)
		isServer := slices.ContainsFunc(all, func(t reportTarget) bool { return t.IsServer(r.Server) })
		if !isServer {
			err = operator.ExplainUnknownServer(ctx, loops, r.Server, r.Within, err)
		}
		if err != nil {
			return fmt.Errorf("report: %w", err)
		}
		for _, t := range targets {
			err := t.loop.callBeforeCycle(ctx, func() { t.loop.monitors.Report(t.monitor, result, time.Now()) })
			if err != nil {
				return err
			}
			reached = append(reached, strings.TrimSpace(t.Service+" "+t.Addr+" "+t.check))
		}
		slices.Sort(reached)
		return nil
	})
	return reached, err
}

// resolveReport narrows the candidates down by server, service and check.
func resolveReport(r request.Report, candidates []reportTarget) ([]reportTarget, error) {
	ofServer := filter(candidates, func(t reportTarget) bool { return t.IsServer(r.Server) })
	if len(ofServer) == 0 {
		return nil, unknownName("server", r.Server, candidates, func(t reportTarget) string { return t.Addr })
	}

	inService := filter(ofServer, func(t reportTarget) bool { return r.Service == "" || t.IsService(r.Service) })
	if len(inService) == 0 {
		return nil, unknownName("service", r.Service, ofServer, func(t reportTarget) string { return t.Service })
	}

	checkName := func(t reportTarget) string { return t.check }
	named := filter(inService, func(t reportTarget) bool { return r.Check == "" || t.check == r.Check })
	if len(named) == 0 {
		return nil, unknownName("check", r.Check, inService, checkName)
	}

	// Checks with different names measure different things, even if they are on different ports of the server. One
	// report must not answer them all.
	if names := phrase.SortedNames(named, checkName); len(names) > 1 {
		return nil, fmt.Errorf("server %s has several check.ttl; choose one with --check: %s",
			r.Server, phrase.ShortList(names))
	}
	return named, nil
}

// unknownName returns the error for a name that matches none of the candidates, and lists their names. It knows
// only the checks that the sender may see, so that a restricted API key learns nothing about other services.
func unknownName(kind, name string, candidates []reportTarget, nameOf func(reportTarget) string) error {
	if len(candidates) == 0 {
		return fmt.Errorf("no check.ttl is declared; add one to server %q", name)
	}
	return fmt.Errorf("no %s %q has a check.ttl; known: %s", kind, name, phrase.ListNames(candidates, nameOf))
}

// trackReportTargets returns the checks that wait for reports, for the tracks that match a filter. A track is a set of
// checks on which a VRRP instance depends. In a report for a track, Server is the name of the track, such as
// "heartbeat", and Service is the declaration of the instance, such as "vrrp web".
func (l *policyLoop) trackReportTargets(wanted operator.Filter) (all []reportTarget) {
	var noAddr netip.AddrPort
	for _, t := range l.tracks.All() {
		subject := history.Subject{Service: t.Of(), Addr: t.Name(), Server: t.Name()}
		for _, m := range t.Checks() {
			if check, ok := m.Passive(); ok && wanted(noAddr, t.Name()) {
				all = append(all, reportTarget{subject, l, m, check})
			}
		}
	}
	return all
}
