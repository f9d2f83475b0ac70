package daemon

import (
	"context"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/docs"
	"luavs/engine"
	"luavs/engine/metrics"
	"luavs/engine/share"
	"luavs/engine/status"
	"luavs/engine/vrrp"
	"luavs/ipvs"
	"luavs/luaapi"
	"luavs/luaapi/reload"
)

// exposition matches a line of the Prometheus text format.
var exposition = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(# (HELP|TYPE) [a-z_]+ .+|([a-z_]+(?:\{(?:[a-z_]+="(?:[^"\\\n]|\\["\\n])*",?)+\})?) (?:[0-9.e+-]+|NaN|[+-]Inf))$`)
})

// oddStatus returns a status with names that need escaping, and with empty and removed services.
func oddStatus() engine.Status {
	server := func(addr string, state engine.State) engine.ServerStatus {
		return engine.ServerStatus{Addr: addr, Name: "web", State: state, Serves: 2, Active: 3, Inactive: 4}
	}
	suspect := server("192.168.0.1:80", engine.StateUp)
	suspect.Suspect = &status.SuspectStatus{}
	failed, standby := server("[2001:db8::1]:80", engine.StateDown), server("192.168.0.3:80", engine.StateUp)
	failed.Failed, standby.Standby = true, true
	hint := status.Finding{Name: "vip-missing", Severity: status.SeverityHint}
	return engine.Status{Paths: engine.PathFigures{Changes: 5, Refusals: 1}, Problems: []string{"a", "b"},
		State: "disk full", Findings: []status.Finding{hint, hint}, Policies: []engine.PolicyStatus{
			{Name: "web.lua", Since: time.Unix(1e9, 5e8),
				Figures: engine.Figures{Loads: 3, Checks: 1e9, Changes: 7, Refusals: 2, LateP50: 0.5, LateP99: 12},
				Services: []engine.ServiceStatus{
					{Name: `odd "name"\`, Service: "tcp 10.0.0.1:80", History: status.History{Suspensions: 6},
						Servers: []engine.ServerStatus{suspect, failed, standby}},
					{Name: "empty", Service: "fwmark 7 inet6"},
					{Name: "removed", Service: "tcp 10.0.0.9:80", Leaving: true},
				}},
			{Name: "api.lua", Jobs: []status.JobStatus{{Name: `a "job"`, Last: status.JobRun{Result: status.JobOK},
				LastSuccess: time.Unix(1e9, 0)}}},
		}}
}

// metricsOf returns the metrics for a status, and their text.
func metricsOf(t *testing.T, all engine.Status) ([]metrics.Family, string) {
	t.Helper()
	return metricsWith(t, all, metrics.NewRegistry())
}

// metricsWith is metricsOf with the metrics of policies.
func metricsWith(t *testing.T, all engine.Status, custom *metrics.Registry) ([]metrics.Family, string) {
	t.Helper()
	quiet := slog.New(slog.DiscardHandler)
	m := metricsSource{
		status:        func(context.Context) (status.Stream, error) { return status.StreamOf(all), nil },
		serverTraffic: true,
		policies:      reload.New(nil, engine.New(ipvs.NewMemory(), quiet), luaapi.Options{Log: quiet}),
		custom:        custom, started: time.Now(),
	}
	families, err := m.collect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	if err := metrics.Write(&b, families); err != nil {
		t.Fatal(err)
	}
	return families, b.String()
}

// TestMetricsFormat checks the format of each line, and that no time series is repeated.
func TestMetricsFormat(t *testing.T) {
	_, text := metricsOf(t, oddStatus())
	seen := map[string]bool{}
	for line := range strings.Lines(text) {
		m := exposition().FindStringSubmatch(strings.TrimSuffix(line, "\n"))
		switch {
		case m == nil:
			t.Errorf("not a line of the text format: %s", line)
		case m[3] != "" && seen[m[3]]:
			t.Errorf("repeated: %s", line)
		default:
			seen[m[3]] = true
		}
	}
	for _, want := range []string{
		"luavs_problems 2\n", "luavs_state_unwritten 1\n", "luavs_reloads_total{policy=\"web.lua\"} 2\n", "luavs_reloads_total{policy=\"api.lua\"} 0\n",
		"luavs_check_lateness_seconds{policy=\"web.lua\",quantile=\"0.99\"} 0.012\n", "luavs_policy_loaded_time_seconds{policy=\"web.lua\"} 1.0000000005e+09\n",
		"luavs_servers{policy=\"web.lua\",service=\"tcp 10.0.0.1:80\",name=\"odd \\\"name\\\"\\\\\",state=\"down\"} 1\n",
		"luavs_servers{policy=\"web.lua\",service=\"fwmark 7 inet6\",name=\"empty\",state=\"up\"} 0\n",
		`luavs_suspensions_total{policy="web.lua",service="tcp 10.0.0.1:80",name="odd \"name\"\\"} 6`,
		`luavs_server_suspect{policy="web.lua",service="tcp 10.0.0.1:80",name="odd \"name\"\\",server="192.168.0.1:80"} 1`,
		`luavs_server_failed{policy="web.lua",service="tcp 10.0.0.1:80",name="odd \"name\"\\",server="[2001:db8::1]:80"} 1`,
		`luavs_server_standby{policy="web.lua",service="tcp 10.0.0.1:80",name="odd \"name\"\\",server="192.168.0.3:80"} 1`,
		"server=\"[2001:db8::1]:80\"} 0\n",
		"luavs_kernel_changes_total{policy=\"web.lua\"} 7\n", "luavs_kernel_changes_total{policy=\"\"} 5\n", "luavs_kernel_refusals_total{policy=\"\"} 1\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("missing: %s\nin\n%s", want, text)
		}
	}
}

// TestNoServingMetricForRemovedServices keeps the alert for services without servers from firing when a
// service is removed on purpose.
func TestNoServingMetricForRemovedServices(t *testing.T) {
	_, text := metricsOf(t, oddStatus())
	if !strings.Contains(text, "luavs_serving{policy=\"web.lua\",service=\"fwmark 7 inet6\",name=\"empty\"} 0\n") {
		t.Errorf("no luavs_serving for a virtual server without servers:\n%s", text)
	}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "luavs_serving{") && strings.Contains(line, "removed") {
			t.Errorf("a removed service has: %s", line)
		}
	}
}

func TestMetricsAreDocumented(t *testing.T) {
	table := docs.Snippet(t, "reference/metrics.md", "metrics")
	all := oddStatus()
	all.VIPs, all.Share = []vrrp.Status{{Name: "web"}}, &share.Status{}
	families, text := metricsOf(t, all)
	for _, f := range families {
		if !strings.Contains(table, f.Name) {
			t.Errorf("%s is not in docs/reference/metrics.md", f.Name)
		}
	}
	for _, name := range regexp.MustCompile("`((?:luavs|process)_[a-z_]+)").FindAllStringSubmatch(table, -1) {
		if !strings.Contains(text, "# TYPE "+name[1]+" ") {
			t.Errorf("docs/reference/metrics.md names %s, which does not exist", name[1])
		}
	}
}
