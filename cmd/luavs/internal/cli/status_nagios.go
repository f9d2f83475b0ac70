package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"luavs/cmd/luavs/internal/terminal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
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
func pluginStateOf(c outlook.Condition) pluginState {
	switch c {
	case outlook.Bad:
		return pluginCritical
	case outlook.Warn:
		return pluginWarning
	}
	return pluginOK
}

// runAsPlugin implements --nagios. Whatever happens, it prints one line, because that is all that a monitoring
// system shows, and it never exits with the 1 or 2 of other errors, which would mean WARNING or CRITICAL.
func (o *statusOptions) runAsPlugin(q outlook.Query, w io.Writer) error {
	health, err := o.selectedHealth(q)
	if err != nil {
		fmt.Fprintln(w, pluginLine(pluginUnknown, err.Error()))
		return exitStatus(pluginUnknown)
	}
	state := pluginStateOf(health.Condition)
	fmt.Fprintln(w, pluginLine(state, health.String()), "|", performanceData(health))
	if state == pluginOK {
		return nil
	}
	return exitStatus(state)
}

// selectedHealth returns the health of the director and of the virtual servers that a query selects.
func (o *statusOptions) selectedHealth(q outlook.Query) (outlook.Outlook, error) {
	if o.asJSON || o.asMetrics || o.trouble {
		return outlook.Outlook{}, usagef("status: --nagios cannot be combined with --json, --metrics or --trouble")
	}
	client, err := newClient(o.socket)
	if err != nil {
		return outlook.Outlook{}, err
	}
	found, health, err := selectedStatus(context.Background(), client, q)
	if err != nil || q.Find == "" {
		return health, err
	}
	return healthOf(withOwnProblems(found)), nil
}

// withOwnProblems limits the director's problems to the virtual servers that a status has. A status of some virtual
// servers still has the findings about all others.
func withOwnProblems(s status.Status) status.Status {
	selected := map[string]bool{}
	for _, policy := range s.Policies {
		for _, service := range policy.Services {
			selected[service.Name], selected[service.Service] = true, true
		}
	}
	own := []model.Problem{} // with nil, the problems would be derived from the findings again
	for _, p := range outlook.DirectorProblems(s) {
		isAboutHost := len(p.Services) == 0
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
func performanceData(health outlook.Outlook) string {
	problems := map[model.Severity]int{}
	for _, group := range health.Open {
		problems[group.Severity] += group.Count
	}
	totals := health.Totals
	return strings.Join([]string{
		fmt.Sprintf("servers_up=%d;;;0;%d", totals.Up, totals.Servers),
		fmt.Sprintf("services_affected=%d;;;0", health.Services[outlook.Bad]),
		fmt.Sprintf("critical_problems=%d;;;0", problems[model.Critical]),
		fmt.Sprintf("warning_problems=%d;;;0", problems[model.Warning]),
		fmt.Sprintf("active_connections=%d;;;0", totals.Connections),
		fmt.Sprintf("connections_per_second=%.1f;;;0", totals.Rate),
	}, " ")
}
