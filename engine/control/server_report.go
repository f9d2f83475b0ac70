package control

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/health/monitor"
	"luavs/engine/model/history"
)

// Report is the health of a server as the server itself or a program reports it, for checks that wait for such reports
// (check.ttl). Its JSON form is what the admin socket accepts.
type Report struct {
	// Server is a name, an address with a port, or an address alone for all of its ports.
	Server string `json:"server"`
	// Service is a name or an address such as "tcp 10.0.0.1:80". If it is empty, the report applies to all services.
	Service string `json:"service,omitempty"`
	// Check is the name of the check. It may be empty if the server has only one.
	Check string `json:"check,omitempty"`
	// Outcome is "pass", "degraded" or "fail".
	Outcome string `json:"outcome"`
	// Weight is a weight such as "50" or "50%". It is not allowed with "fail".
	Weight string `json:"weight,omitempty"`
	// Text is the reason that is shown. Only its first line is used.
	Text string `json:"text,omitempty"`

	// By names the API key that sent the report, and is appended to the reason.
	By string `json:"-"`
	// Within restricts the report to some services, and hides the checks of all others, also from error messages. If it
	// is nil, there is no restriction. An empty list allows no service.
	Within *[]string `json:"-"`
}

// result returns the report as the result of a check.
func (r Report) result() (checks.Result, error) {
	result := checks.Result{Reason: checks.OneLine(r.Text)}
	switch r.Outcome {
	case checks.Pass.String():
		result.Outcome = checks.Pass
	case checks.Degraded.String():
		result.Outcome = checks.Degraded
	case checks.Fail.String():
		result.Outcome = checks.Fail
		result.Cause = checks.Verdict
	default:
		return result, fmt.Errorf("outcome %q: want pass, degraded or fail", checks.OneLine(r.Outcome))
	}
	if result.Reason == "" {
		result.Reason = "reported " + r.Outcome
	}
	if r.By != "" {
		result.Reason += " (by " + r.By + ")"
	}
	if r.Weight == "" {
		return result, nil
	}
	if result.Outcome == checks.Fail {
		return result, errors.New("a fail report cannot set a weight")
	}
	var err error
	result.Advice, err = checks.ParseAdvice(r.Weight)
	return result, err
}

// A reportTarget is a check that waits for reports, with the names by which a report can refer to it.
type reportTarget struct {
	serverRef
	monitor *monitor.Monitor
	check   string
}

// candidates returns the checks that wait for reports, for the servers that match a filter and that the report may
// reach. A report that is restricted to some services cannot reach the checks that VRRP tracks.
func (r Report) candidates(l *policyLoop, wanted serverFilter) (all []reportTarget) {
	for s := range l.services.inOrder() {
		for _, srv := range s.roster.All() {
			if !wanted(srv.Addr(), srv.Name()) {
				continue
			}
			for _, m := range srv.Checks() {
				if check, ok := m.Passive(); ok {
					all = append(all, reportTarget{l.refOf(s, srv), m, check})
				}
			}
		}
	}
	if r.Within != nil {
		return filter(all, func(t reportTarget) bool { return t.isWithin(r.Within) })
	}
	return append(all, l.trackReportTargets(wanted)...)
}

// Report passes a report to each check.ttl that it selects, and returns them as sorted strings of the form
// "SERVICE ADDRESS CHECK". It is an error if there is none, or if they have different names and the report does not
// choose one. If Report is interrupted, it returns the error with the checks that it has reached, in any order.
func (e *Engine) Report(ctx context.Context, r Report) (reached []string, err error) {
	result, err := r.result()
	if err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	err = e.do(ctx, func(loops loopSet) error {
		all, err := collectCandidates(ctx, loops, r.Server, r.candidates)
		if err != nil {
			return err
		}
		targets, err := r.resolve(all)
		isServer := slices.ContainsFunc(all, func(t reportTarget) bool { return t.IsServer(r.Server) })
		if !isServer {
			err = explainUnknownServer(ctx, loops, r.Server, r.Within, err)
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

// resolve narrows the candidates down by server, service and check.
func (r Report) resolve(candidates []reportTarget) ([]reportTarget, error) {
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
	if names := sortedNames(named, checkName); len(names) > 1 {
		return nil, fmt.Errorf("server %s has several check.ttl; choose one with --check: %s",
			r.Server, shortList(names))
	}
	return named, nil
}

// unknownName returns the error for a name that matches none of the candidates, and lists their names. It knows
// only the checks that the sender may see, so that a restricted API key learns nothing about other services.
func unknownName(kind, name string, candidates []reportTarget, nameOf func(reportTarget) string) error {
	if len(candidates) == 0 {
		return fmt.Errorf("no check.ttl is declared; add one to server %q", name)
	}
	return fmt.Errorf("no %s %q has a check.ttl; known: %s", kind, name, listNames(candidates, nameOf))
}

// trackReportTargets returns the checks that wait for reports, for the tracks that match a filter. A track is a set of
// checks on which a VRRP instance depends. In a report for a track, Server is the name of the track, such as
// "heartbeat", and Service is the declaration of the instance, such as "vrrp web".
func (l *policyLoop) trackReportTargets(wanted serverFilter) (all []reportTarget) {
	var noAddr netip.AddrPort
	for _, t := range l.tracks.All() {
		ref := serverRef{l, history.Subject{Service: t.Of(), Addr: t.Name(), Server: t.Name()}}
		for _, m := range t.Checks() {
			if check, ok := m.Passive(); ok && wanted(noAddr, t.Name()) {
				all = append(all, reportTarget{ref, m, check})
			}
		}
	}
	return all
}
