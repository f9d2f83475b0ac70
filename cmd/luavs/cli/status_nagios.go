package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v3"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/ipvs"
)

const (
	pluginFlag           = "nagios"
	defaultPluginTimeout = 10 * time.Second

	// maxPluginTimeout is the limit that every request to the daemon has.
	maxPluginTimeout = time.Minute

	// maxPluginText leaves room for the performance data in the 1,024 bytes that older versions of NRPE pass on.
	maxPluginText = 800
)

// A pluginState is the result of a monitoring plugin for Nagios, Icinga or Zabbix. Its value is the exit code.
type pluginState int

const (
	pluginOK pluginState = iota
	pluginWarning
	pluginCritical
	pluginUnknown
)

func (s pluginState) String() string { return [...]string{"OK", "WARNING", "CRITICAL", "UNKNOWN"}[s] }

// pluginStateOf maps the overall health to a state. Drains and maintenance are intended, so they are OK.
func pluginStateOf(c assess.Condition) pluginState {
	switch c {
	case assess.Bad:
		return pluginCritical
	case assess.Warn:
		return pluginWarning
	}
	return pluginOK
}

// pluginTimeoutFlag leaves timeout zero unless it is given. As for other plugins, a bare number means seconds.
func pluginTimeoutFlag(timeout *time.Duration) cli.Flag {
	accepted := durationRange{time.Nanosecond, maxPluginTimeout, "a time of up to a minute, such as 3s"}
	flag := durationFlag("timeout", timeout, accepted, "`TIME` after which --nagios stops waiting for the daemon")
	flag.DefaultText = defaultPluginTimeout.String()
	duration := flag.Value
	flag.Value = setter(func(text string) error {
		_, err := strconv.ParseFloat(text, 64)
		if err == nil {
			text += "s"
		}
		return duration.Set(text)
	})
	return flag
}

// isPluginCall reports whether a command line asks for the plugin. The line may be too wrong to be parsed.
func isPluginCall(args []string) bool {
	c, err := findCommand(args[0])
	if err == nil && c.flagOf(pluginFlag) == nil {
		return false
	}
	return slices.ContainsFunc(args, func(word string) bool {
		_, value, _ := strings.Cut(word, "=")
		isOn, err := strconv.ParseBool(value)
		isTurnedOff := err == nil && !isOn
		return strings.HasPrefix(word, "-") && flagName(word) == pluginFlag && !isTurnedOff
	})
}

// asPluginResult turns any failure into UNKNOWN with one line, because that is all that a monitoring system shows, and
// the usual exit codes 1 and 2 would mean WARNING and CRITICAL.
func asPluginResult(err error, w io.Writer) error {
	_, hasResult := errors.AsType[exitStatus](err)
	if err == nil || hasResult {
		return err
	}
	fmt.Fprintln(w, pluginLine(pluginUnknown, err.Error()))
	return exitStatus(pluginUnknown)
}

// runAsPlugin implements --nagios. [asPluginResult] prints its errors.
func (o *statusOptions) runAsPlugin(name string, w io.Writer) error {
	if o.asJSON || o.asMetrics || o.trouble {
		return usagef("status: --nagios cannot be combined with --json, --metrics or --trouble")
	}
	found, err := o.searchInTime(name)
	if err != nil {
		return err
	}
	if name != "" {
		found, err = onlyNamed(found, name)
		if err != nil {
			return err
		}
	}
	view := viewOf(found)
	health := view.Summary
	state := pluginStateOf(health.Condition)
	fmt.Fprintln(w, pluginLine(state, view.Line(maxPluginText)), "|", performanceData(health))
	return exitStatus(state)
}

// searchInTime returns a status with the virtual servers that mention a name anywhere, unless the timeout passes first.
func (o *statusOptions) searchInTime(name string) (status.Status, error) {
	client, err := newClient(o.socket)
	if err != nil {
		return status.Status{}, err
	}
	timeout := cmp.Or(o.timeout, defaultPluginTimeout)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	found, err := client.StatusOf(ctx, summary.Query{Find: name, SkipsReasons: true, Brief: true})
	if err != nil && ctx.Err() != nil {
		return found, fmt.Errorf("the daemon did not respond within %v; check whether it hangs, or raise --timeout", timeout)
	}
	found.Now = time.Now()
	return found, err
}

// A nameMatch says how well a name fits a virtual server. A greater value is better.
type nameMatch int

const (
	noMatch nameMatch = iota
	partialMatch
	serverMatch
	closeMatch
	exactMatch
)

// matchOf looks only at names and addresses, so that a failure never changes what a monitoring command is about.
func matchOf(s status.ServiceStatus, name string) nameMatch {
	var servers []string
	for _, server := range s.Servers {
		ip, _, _ := net.SplitHostPort(server.Addr)
		servers = append(servers, server.Name, server.Addr, ip)
	}
	hasName := func(text string) bool { return strings.Contains(strings.ToLower(text), strings.ToLower(name)) }
	// A monitor has no key, and thus no address to match.
	key, _ := ipvs.ParseServiceKey(s.Service)
	subject := history.Subject{Service: s.Service, Name: s.Name}
	address := history.Canonical(name)
	switch {
	case subject.IsService(name):
		return exactMatch
	case strings.EqualFold(s.Name, name), key.Addr.Addr().String() == address:
		return closeMatch
	case slices.Contains(servers, name), slices.Contains(servers, address):
		return serverMatch
	case hasName(s.Name), hasName(s.Service), slices.ContainsFunc(servers, hasName):
		return partialMatch
	}
	return noMatch
}

// onlyNamed limits a status to the virtual servers that a name fits best. It modifies the policies of its argument.
func onlyNamed(s status.Status, name string) (status.Status, error) {
	best := noMatch
	for _, service := range s.AllServices() {
		best = max(best, matchOf(*service, name))
	}
	if best == noMatch {
		return s, fmt.Errorf("status: no virtual server matches %q by name or address", name)
	}
	fitsLess := func(service status.ServiceStatus) bool { return matchOf(service, name) < best }
	for i, policy := range s.Policies {
		s.Policies[i].Services = slices.DeleteFunc(policy.Services, fitsLess)
	}
	return withOwnProblems(s), nil
}

// withOwnProblems limits the director's problems to the virtual servers that a status has. A status of some virtual
// servers still has the findings about all others, and the alerts of policies, which belong to no virtual server.
func withOwnProblems(s status.Status) status.Status {
	selected := map[string]bool{}
	for _, service := range s.AllServices() {
		selected[service.Name], selected[service.Service] = true, true
	}
	own := []problem.Problem{} // with nil, the problems would be derived from the findings again
	for _, p := range assess.DirectorProblems(s) {
		isAboutHost := len(p.Services) == 0 && p.Name != problem.AlertFiring
		p.Services = slices.DeleteFunc(slices.Clone(p.Services), func(name string) bool { return !selected[name] })
		if isAboutHost || len(p.Services) > 0 {
			own = append(own, p)
		}
	}
	s.Open = own
	return s
}

// pluginLine returns the state and a text on one line. A bar in the text would start the performance data.
func pluginLine(state pluginState, text string) string {
	return fmt.Sprintf("LUAVS %v: %s", state, strings.ReplaceAll(terminal.Line(text), "|", "/"))
}

// performanceData returns figures in the form label=value;warn;crit;min;max.
func performanceData(health summary.Summary) string {
	problems := map[problem.Severity]int{}
	for _, group := range health.Open {
		problems[group.Severity] += group.Count
	}
	totals := health.Totals
	return strings.Join([]string{
		fmt.Sprintf("servers_up=%d;;;0;%d", totals.Up, totals.Servers),
		fmt.Sprintf("services_affected=%d;;;0", health.Services[assess.Bad]),
		fmt.Sprintf("critical_problems=%d;;;0", problems[problem.Critical]),
		fmt.Sprintf("warning_problems=%d;;;0", problems[problem.Warning]),
		fmt.Sprintf("active_connections=%d;;;0", totals.Connections),
		fmt.Sprintf("connections_per_second=%.1f;;;0", totals.Rate),
	}, " ")
}
