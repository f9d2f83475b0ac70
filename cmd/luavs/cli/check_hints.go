package cli

import (
	"fmt"
	"io"
	"net/netip"
	"slices"
	"time"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/monitor"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
	"luavs/ipvs"
	"luavs/ipvs/hostcheck"
	"luavs/luaapi/reload"
)

// A hint names a setting that is valid, but costs clients or has no effect. No hint makes luavs check fail.

// A checkedDirector is what hints assume of the director: that it is this machine, and runs all policies.
type checkedDirector struct {
	sysctls hostcheck.Sysctls
	machine monitor.Machine
	syncs   bool
}

func declaresSync(p *reload.Policy) bool {
	return slices.ContainsFunc(p.Config().VIPs, func(s vrrp.Spec) bool { return s.Sync != "" })
}

// hintMark follows the name of the policy in a line with a hint.
const hintMark = ": HINT "

// printPolicyHints prints the hints about the code of a policy.
func printPolicyHints(w io.Writer, p *reload.Policy) {
	for _, text := range p.Hints() {
		fmt.Fprintln(w, terminal.Line(p.Config().Name+hintMark+text))
	}
}

// hintsOf returns the hints for a virtual server.
func hintsOf(s model.Service, sysctls hostcheck.Sysctls) []string {
	if sysctls.Proxy {
		// The hints about servers concern the kernel's NAT.
		return sysctls.Of(s.Spec)
	}
	var servers []ipvs.Destination
	for _, srv := range s.Servers {
		servers = append(servers, srv.Destination)
	}
	return append(sysctls.Of(s.Spec), hostcheck.ServerHints(s.Spec, append(servers, s.SorryServers...))...)
}

// maxHints is how many hints are printed for a policy.
const maxHints = 20

// printHints says once per policy which clients get no service or lose it when a server leaves, which settings have no
// effect, and what to do.
func printHints(w io.Writer, c config.Config, director checkedDirector) {
	var texts []string
	services := map[string][]string{}
	gaps := cronGaps{}
	for _, s := range c.Services {
		ineffective := control.IneffectiveSettings(&s, director.sysctls, director.machine, director.syncs)
		all := slices.Concat(hintsOf(s, director.sysctls), ineffective, schedulerHints(s), gaps.hints(s), windowHints(s, c.Windows))
		for _, text := range all {
			if services[text] == nil {
				texts = append(texts, text)
			}
			services[text] = append(services[text], s.Name)
		}
	}
	for _, text := range texts[:min(len(texts), maxHints)] {
		fmt.Fprintf(w, "%s%s: %s\n", c.Name+hintMark, textfmt.ShortList(services[text], 1, ", "), text)
	}
	if len(texts) > maxHints {
		fmt.Fprintf(w, "%s: %s\n", c.Name, textfmt.Count(len(texts)-maxHints, "more hint"))
	}
}

// shortConnectionFaults says what the schedulers that count connections do with weights if connections are short.
var shortConnectionFaults = map[string]string{
	"wlc": "a server that has just joined or gained weight gets far more than its share",
	"sed": "a server with a low weight gets almost no clients",
	"nq":  "an idle server gets clients whatever its weight",
}

// schedulerHints names the features of a virtual server that its scheduler defeats if connections are short. The
// status leaves these hints out, because the same policy is right for long connections.
func schedulerHints(s model.Service) (texts []string) {
	fault := shortConnectionFaults[s.Spec.Scheduler]
	hasPool := len(s.Servers) > 1 || mayGainServers(s)
	hasChoice := hasPool && !s.DeciderTraits.SelectsOne && !s.Spec.IsMonitor()
	if fault == "" || !hasChoice {
		return nil
	}
	const format = `with short connections, the scheduler %s defeats %s: %s; set scheduler = "wrr" unless connections last for seconds`
	if hasSlowStart(s) {
		texts = append(texts, fmt.Sprintf(format, s.Spec.Scheduler, "slow_start", fault))
	}
	if s.DeciderTraits.SetsWeights {
		texts = append(texts, fmt.Sprintf(format, s.Spec.Scheduler, "the weighting by the policy", fault))
	}
	return texts
}

func mayGainServers(s model.Service) bool { return len(s.Sources) > 0 || s.CodeTraits.AddsServers }

// hasSlowStart reports whether a declared server starts slowly, or one that joins later would.
func hasSlowStart(s model.Service) bool {
	if slices.ContainsFunc(s.Servers, func(srv model.Server) bool { return srv.SlowStart > 0 }) {
		return true
	}
	if s.Join == nil || !mayGainServers(s) {
		return false
	}
	joined, _ := s.Join(model.DynamicServer{Addr: s.Spec.Addr}) // Even a server with an invalid address inherits the settings.
	return joined.SlowStart > 0
}

// cronGaps caches the longest time between two runs of each cron schedule.
type cronGaps map[schedule.Schedule]time.Duration

// hints names the cron checks of a virtual server that keep a server in the wrong state for hours.
func (g cronGaps) hints(s model.Service) (texts []string) {
	for _, srv := range serversWithChecks(s) {
		for _, c := range srv.Checks {
			_, isEvery := c.Schedule.(schedule.Every)
			retried := c.Fast > 0 && c.Limits.Fall > 1
			if isEvery || retried || g.longest(c.Schedule) < time.Hour {
				continue
			}
			gap := phrase.Age(g.longest(c.Schedule))
			if c.Slow == 0 {
				texts = withNew(texts, fmt.Sprintf(`the cron schedule of check %q pauses for about %s, and a server that it takes down stays out meanwhile; `+
					`add downinter = "1m" to recheck it sooner`, c.ID, gap))
			}
			if c.Limits.Fall > 1 {
				texts = withNew(texts, fmt.Sprintf(`check %q takes a server down only after %d failed runs, up to %s apart; add fastinter = "10s" or fall = 1`,
					c.ID, c.Limits.Fall, gap))
			}
		}
	}
	return texts
}

// serversWithChecks returns the declared servers, and a stand-in for those that sources will add.
func serversWithChecks(s model.Service) []model.Server {
	if len(s.Sources) == 0 || s.Join == nil {
		return s.Servers
	}
	for _, ip := range []string{"192.0.2.1", "2001:db8::1"} {
		addr := netip.AddrPortFrom(netip.MustParseAddr(ip), max(1, s.Spec.Addr.Port()))
		if srv, err := s.Join(model.DynamicServer{Addr: addr}); err == nil {
			return append(slices.Clone(s.Servers), srv)
		}
	}
	return s.Servers
}

// longest samples a year, in steps that reach every hour of the week.
func (g cronGaps) longest(s schedule.Schedule) time.Duration {
	const step = 25 * time.Hour
	if _, known := g[s]; !known {
		start := time.Now().Truncate(time.Hour)
		for t := start; t.Before(start.AddDate(1, 0, 0)); t = t.Add(step) {
			next := s.Next(t)
			g[s] = max(g[s], next.Sub(t), s.Next(next).Sub(next))
		}
	}
	return g[s]
}

// windowHints names the windows that put every server of a virtual server in maintenance.
func windowHints(s model.Service, windows []*model.Window) (texts []string) {
	if len(s.Servers) == 0 || len(s.Sources) > 0 || s.Spec.IsMonitor() {
		return nil
	}
	for _, w := range windows {
		remains := func(srv model.Server) bool {
			subject := history.Subject{Service: s.Spec.ServiceKey.String(), Name: s.Name, Server: srv.Name, Addr: srv.Destination.Addr.String()}
			return !w.Holds(subject.IsService, subject.IsServer)
		}
		if !slices.ContainsFunc(s.Servers, remains) {
			texts = append(texts, fmt.Sprintf("window %s puts every real server in maintenance; to keep serving, use windows at different times", w.Name))
		}
	}
	return texts
}
