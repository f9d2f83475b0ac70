package engine

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/checks"
	"luavs/engine/journal"
	"luavs/engine/monitor"
)

// Report is the health of a server as the server or a program reports it to passive checks. Its JSON
// form is what the admin socket accepts.
type Report struct {
	Server  string `json:"server"`            // address and port, address alone for all of its ports, or name
	Service string `json:"service,omitempty"` // address such as "tcp 10.0.0.1:80", or name; empty for all
	Check   string `json:"check,omitempty"`   // name of the check; empty if the server has one only
	Outcome string `json:"outcome"`           // "pass", "degraded" or "fail"
	Weight  string `json:"weight,omitempty"`  // "50" or "50%"; not with "fail"
	Text    string `json:"text,omitempty"`    // the reason that is shown; only its first line counts

	By     string    `json:"-"` // the key that sent it, which the reason then names
	Within *[]string `json:"-"` // as [Order.Within]
}

// result returns the report as the result of a check.
func (r Report) result() (checks.Result, error) {
	result := checks.Result{Reason: checks.OneLine(r.Text)}
	for _, o := range []checks.Outcome{checks.Pass, checks.Degraded, checks.Fail} {
		if o.String() == r.Outcome {
			result.Outcome = o
		}
	}
	switch result.Outcome {
	case checks.Unknown:
		return result, fmt.Errorf("outcome %q: want pass, degraded or fail", checks.OneLine(r.Outcome))
	case checks.Fail:
		result.Cause = checks.Verdict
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

// reportTarget is a passive check, with the names by which reports can refer to it.
type reportTarget struct {
	serverRef
	monitor *monitor.Monitor
	check   string
}

// candidates returns the passive checks of the servers that a filter lets pass, as far as the report may
// reach them.
func (r Report) candidates(l *policyLoop, wanted serverFilter) (all []reportTarget) {
	for _, key := range l.services.sequence {
		s := l.services.declared[key]
		for _, srv := range s.servers {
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
		return slices.DeleteFunc(all, func(a reportTarget) bool { return !slices.ContainsFunc(*r.Within, a.IsService) })
	}
	return append(all, l.trackReportTargets(wanted)...)
}

// Report passes a report to the passive checks that it names, and returns their names. It is an error
// if there are none, or if a server has several and the report names none of them.
func (e *Engine) Report(ctx context.Context, r Report) (reached []string, err error) {
	result, err := r.result()
	if err != nil {
		return nil, fmt.Errorf("report: %w", err)
	}
	err = e.do(ctx, func(loops loopSet) error {
		all, err := collect(ctx, loops, r.Server, r.candidates)
		if err != nil {
			return err
		}
		targets, err := r.resolve(all)
		if err != nil {
			return fmt.Errorf("report: %w", err)
		}
		for _, a := range targets {
			if err := a.loop.do(ctx, func() error { a.loop.monitors.Report(a.monitor, result, time.Now()); return nil }); err != nil {
				return err
			}
			reached = append(reached, strings.TrimSpace(a.Service+" "+a.Addr+" "+a.check))
		}
		slices.Sort(reached)
		return nil
	})
	return reached, err
}

// resolve returns the checks that the report is for.
func (r Report) resolve(all []reportTarget) ([]reportTarget, error) {
	targets := slices.DeleteFunc(slices.Clone(all), func(a reportTarget) bool { return !a.IsServer(r.Server) })
	if len(targets) == 0 {
		return nil, unknownName("server", r.Server, all, func(a reportTarget) string { return a.Addr })
	}
	known := targets
	if r.Service != "" {
		targets = slices.DeleteFunc(slices.Clone(known), func(a reportTarget) bool { return !a.IsService(r.Service) })
	}
	if len(targets) == 0 {
		return nil, unknownName("service", r.Service, known, func(a reportTarget) string { return a.Service })
	}
	known = targets
	if r.Check != "" {
		targets = slices.DeleteFunc(slices.Clone(known), func(a reportTarget) bool { return r.Check != a.check })
	}
	checkNames := names(known, func(a reportTarget) string { return a.check })
	switch {
	case len(targets) == 0:
		return nil, unknownName("check", r.Check, known, func(a reportTarget) string { return a.check })
	case r.Check == "" && len(checkNames) > 1:
		return nil, fmt.Errorf("server %s has several check.ttl; choose one with --check: %s", r.Server, commaSeparated(checkNames))
	}
	return targets, nil
}

// unknownName returns the error for a name that matches nothing, with the names that exist.
func unknownName(kind, name string, all []reportTarget, of func(reportTarget) string) error {
	known := names(all, of)
	if len(known) == 0 {
		return fmt.Errorf("no check.ttl is declared; add one to server %q", name)
	}
	return fmt.Errorf("no %s %q has a check.ttl; known: %s", kind, name, commaSeparated(known))
}

// trackReportTargets returns the passive checks of the tracks that a filter lets pass. A report names a
// track in place of a server, and its vrrp in place of a service.
func (l *policyLoop) trackReportTargets(wanted serverFilter) (all []reportTarget) {
	for _, t := range l.tracks.All() {
		ref := serverRef{l, journal.Subject{Service: t.Of(), Addr: t.Name(), Server: t.Name()}}
		for _, m := range t.Checks() {
			if check, ok := m.Passive(); ok && wanted(noServer, t.Name()) {
				all = append(all, reportTarget{ref, m, check})
			}
		}
	}
	return all
}

// noServer is the address of no server. The zero AddrPort would not do: filters take it for any name.
var noServer = netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
