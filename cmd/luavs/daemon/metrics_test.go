package daemon

import (
	"context"
	"flag"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/control"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/metrics"
	"luavs/internal/testkit/doctest"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
	"luavs/luaapi/policy"
	"luavs/luaapi/reload"
)

// awkwardStatus returns a status with the cases that metrics could get wrong: names that need escaping, an IPv6
// address, a service without servers, a service that is being removed, and two findings with the same name.
func awkwardStatus() status.Status {
	server := func(addr string, state model.State) status.ServerStatus {
		return status.ServerStatus{Addr: addr, Name: "web", State: state, Serves: 2, Active: 3, Inactive: 4}
	}
	suspect := server("192.168.0.1:80", model.StateUp)
	suspect.Suspect = &status.SuspectStatus{}
	failed := server("[2001:db8::1]:80", model.StateDown)
	failed.Failed = true
	standby := server("192.168.0.3:80", model.StateUp)
	standby.Standby = true

	now := time.Unix(2e9, 0)
	broken := &model.ServerView{Name: "web1", Checks: []model.CheckView{
		{Runs: 9, Failures: 4, Last: check.Result{Took: 250 * time.Millisecond}},
		{},
	}}
	broken.Destination.Addr = netip.MustParseAddrPort("[2001:db8::1]:80")
	broken.Downtime.Set(true, now.Add(-time.Minute))

	web := status.PolicyStatus{
		Name:  "web.lua",
		Usage: sampleUsage,
		Since: time.Unix(1e9, 5e8),
		Stats: model.PolicyStats{Loads: 3, Checks: 1e9, Changes: 7, Refusals: 2, LateP50: 0.5, LateP99: 12},
		Services: []status.ServiceStatus{
			{
				Name:    `odd "name"\`,
				Service: "tcp 10.0.0.1:80",
				History: status.History{Suspensions: 6},
				Proxy:   &proxy.Report{Failed: 8, Retried: 9},
				Servers: []status.ServerStatus{suspect, failed, standby},
				View:    &model.ServiceView{Servers: []*model.ServerView{broken}},
			},
			{Name: "empty", Service: "fwmark 7 inet6"},
			{Name: "removed", Service: "tcp 10.0.0.9:80", Leaving: true},
		},
	}
	job := status.JobStatus{Name: `a "job"`, Last: status.JobRun{Result: status.JobOK}, LastSuccess: time.Unix(1e9, 0)}
	finding := status.Finding{Name: "vip-missing", Severity: status.SeverityHint}
	return status.Status{
		Policies: []status.PolicyStatus{web, {Name: "api.lua", Jobs: []status.JobStatus{job}}},
		Paths:    datapath.PathStats{Changes: 5, Refusals: 1},
		Problems: []string{"a", "b"},
		State:    "disk full",
		Now:      now,
		Findings: []status.Finding{finding, finding},
	}
}

// scrape returns the metrics of a daemon with a status and with the custom metrics of its policies. It also returns
// them in the Prometheus text format.
func scrape(t *testing.T, all status.Status, custom *metrics.Registry) ([]metrics.Family, string) {
	t.Helper()
	source := metricsSource{
		status:    func(context.Context) (status.Stream, error) { return status.StreamOf(all), nil },
		perServer: true,
		policies:  reload.New(nil, control.New(control.Options{Kernel: ipvs.NewMemory(), Log: discardLog}), policy.Options{Log: discardLog}),
		custom:    custom,
		started:   time.Now(),
	}
	families, err := source.collect(t.Context())
	must(t, err)

	var text strings.Builder
	must(t, metrics.Write(&text, families))
	return families, text.String()
}

// expectSample checks that the text of a scrape has a line.
func expectSample(t *testing.T, text, line string) {
	t.Helper()
	if !strings.Contains(text, "\n"+line+"\n") {
		t.Errorf("the line %s is missing, want it in:\n%s", line, text)
	}
}

func TestTheWeightOfAServerIsThatInTheKernel(t *testing.T) {
	const addr, intended, actual = "192.168.0.1:80", 7, 3
	inKernel := ipvs.Destination{Addr: netip.MustParseAddrPort(addr), Weight: actual}
	rejected := &ipvs.Entry{Destinations: []ipvs.DestinationEntry{{Destination: inKernel}}}
	for name, tt := range map[string]struct {
		isServing bool
		rejected  *ipvs.Entry
		want      string
	}{
		"in rotation":           {true, nil, "7"},
		"out":                   {false, nil, "0"},
		"with a refused weight": {true, rejected, "3"},
	} {
		t.Run(name, func(t *testing.T) {
			service := status.ServiceStatus{
				Servers: []status.ServerStatus{{Addr: addr, Serves: intended, Serving: tt.isServing}},
				View:    &model.ServiceView{Rejected: tt.rejected},
			}
			all := status.Status{Policies: []status.PolicyStatus{{Services: []status.ServiceStatus{service}}}}

			_, text := scrape(t, all, metrics.NewRegistry())

			expectSample(t, text, `luavs_server_weight{policy="",service="",name="",server="`+addr+`"} `+tt.want)
		})
	}
}

func TestEachLineIsValidAndNoSeriesIsRepeated(t *testing.T) {
	const (
		label  = `[a-z_]+="(?:[^"\\\n]|\\["\\n])*"`
		series = `[a-z_]+(?:\{(?:` + label + `,?)+\})?`
		number = `[0-9.e+-]+|NaN|[+-]Inf`
	)
	commentLine := regexp.MustCompile(`^# (HELP|TYPE) [a-z_]+ .+\n$`)
	sampleLine := regexp.MustCompile(`^(` + series + `) (?:` + number + `)\n$`)

	_, text := scrape(t, awkwardStatus(), metrics.NewRegistry())

	seen := map[string]bool{}
	for line := range strings.Lines(text) {
		if commentLine.MatchString(line) {
			continue
		}
		match := sampleLine.FindStringSubmatch(line)
		if match == nil {
			t.Errorf("got the line %q, want a comment or a sample", line)
			continue
		}
		if seen[match[1]] {
			t.Errorf("got the series %s again, want it only once", match[1])
		}
		seen[match[1]] = true
	}
}

func TestMetricsShowTheStatus(t *testing.T) {
	const (
		oddService   = `policy="web.lua",service="tcp 10.0.0.1:80",name="odd \"name\"\\"`
		emptyService = `policy="web.lua",service="fwmark 7 inet6",name="empty"`
		brokenServer = oddService + `,server="[2001:db8::1]:80",server_name="web1"`
	)

	_, text := scrape(t, awkwardStatus(), metrics.NewRegistry())

	for _, line := range []string{
		`luavs_problems 2`,
		`luavs_state_unwritten 1`,
		`luavs_reloads_total{policy="web.lua"} 2`,
		`luavs_reloads_total{policy="api.lua"} 0`,
		`luavs_check_lateness_seconds{policy="web.lua",quantile="0.99"} 0.012`,
		`luavs_policy_loaded_time_seconds{policy="web.lua"} 1.0000000005e+09`,
		`luavs_kernel_changes_total{policy="web.lua"} 7`,

		// The private services of data-path checks belong to no policy.
		`luavs_kernel_changes_total{policy=""} 5`,
		`luavs_kernel_refusals_total{policy=""} 1`,

		`luavs_servers{` + oddService + `,state="down"} 1`,
		`luavs_servers{` + emptyService + `,state="up"} 0`,
		`luavs_proxy_failed_connections_total{` + oddService + `} 8`,
		`luavs_proxy_retried_connections_total{` + oddService + `} 9`,
		`luavs_suspensions_total{` + oddService + `} 6`,
		`luavs_suspensions_total{` + emptyService + `} 0`,
		`luavs_server_downtime_seconds_total{` + brokenServer + `} 60`,
		`luavs_server_check_failures_total{` + brokenServer + `,check="1"} 4`,
		`luavs_server_check_failures_total{` + brokenServer + `,check="2"} 0`,
		`luavs_server_check_duration_seconds{` + brokenServer + `,check="1"} 0.25`,
		`luavs_server_suspect{` + oddService + `,server="192.168.0.1:80"} 1`,
		`luavs_server_up{` + oddService + `,server="[2001:db8::1]:80"} 0`,
		`luavs_server_failed{` + oddService + `,server="[2001:db8::1]:80"} 1`,
		`luavs_server_standby{` + oddService + `,server="192.168.0.3:80"} 1`,
	} {
		expectSample(t, text, line)
	}
}

// The rule ServerDown in alerts.yml needs both series, and no other rule covers that problem.
func TestAServerHasTheMetricFailedWheneverItHasTheProblemDown(t *testing.T) {
	for name, tt := range map[string]struct {
		server status.ServerStatus
		want   bool
	}{
		"failed":           {status.ServerStatus{State: model.StateDown, Failed: true}, true},
		"full or orphaned": {status.ServerStatus{State: model.StateDown}, true},
		"standby":          {status.ServerStatus{State: model.StateDown, Standby: true}, false},
		"starting":         {status.ServerStatus{State: model.StateDown, Starting: true}, false},
		"in maintenance":   {status.ServerStatus{State: model.StateMaintenance, Failed: true}, false},
	} {
		all := awkwardStatus()
		all.Policies[0].Services[0].Servers = []status.ServerStatus{tt.server}

		_, text := scrape(t, all, metrics.NewRegistry())

		for _, series := range []string{"luavs_server_failed{", `luavs_open_problems{problem="server-down"`} {
			if got := strings.Contains(text, series); got != tt.want {
				t.Errorf("%s: %s is present: %v, want %v", name, series, got, tt.want)
			}
		}
	}
}

func TestAForcedServerThatIsDeadIsNotUpInTheMetrics(t *testing.T) {
	dead := status.ServerStatus{State: model.StateUp, Failed: true, Force: &status.Force{}}

	figures := serverFiguresOf(&status.ServiceStatus{}, &dead, false)

	if figures.state != model.StateDown {
		t.Errorf("got the state %v, want down", figures.state)
	}
}

// Operators alert on luavs_serving == 0, which must not fire when they remove a service on purpose.
func TestAServiceThatIsBeingRemovedHasNoServingMetric(t *testing.T) {
	_, text := scrape(t, awkwardStatus(), metrics.NewRegistry())

	expectSample(t, text, `luavs_serving{policy="web.lua",service="fwmark 7 inet6",name="empty"} 0`)
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "luavs_serving{") && strings.Contains(line, "removed") {
			t.Errorf("got %q, want no such series for the removed service", line)
		}
	}
}

var update = flag.Bool("update", false, "rewrite the list of metrics in the manual")

func TestReferenceOfMetricsIsCurrent(t *testing.T) {
	all := awkwardStatus()
	all.VIPs = []vrrp.Status{{Name: "web"}}
	all.Share = &cluster.Status{}

	families, text := scrape(t, all, metrics.NewRegistry())

	slices.SortFunc(families, func(a, b metrics.Family) int { return strings.Compare(a.Name, b.Name) })
	var list strings.Builder
	for _, f := range families {
		help := strings.ReplaceAll(f.Help, "--metrics-servers", "`--metrics-servers`")
		fmt.Fprintf(&list, "- `%s%s`: %s\n", f.Name, labelNames(t, text, f.Name), help)
	}
	doctest.Generated(t, "reference/metrics.md", "metrics", list.String(), *update)
}

// labelNames returns the labels of a metric's first sample in a scrape, as in "{policy,name}".
func labelNames(t *testing.T, text, metric string) string {
	t.Helper()
	sample := regexp.MustCompile(`(?m)^` + metric + `(?:_bucket)?(\{.*\})? \S+$`).FindStringSubmatch(text)
	if sample == nil {
		t.Fatalf("the status of this test needs a sample of %s", metric)
	}
	return regexp.MustCompile(`="(?:[^"\\]|\\.)*"`).ReplaceAllString(sample[1], "")
}
