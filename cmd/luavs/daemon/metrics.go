package daemon

import (
	"context"
	"fmt"
	"math"
	"net"
	"runtime"
	"slices"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/metrics"
	"luavs/luaapi/reload"
)

const millisecondsPerSecond = 1000

// needsPerServer ends the help text of the metrics that have samples only with [metricsSource.perServer].
const needsPerServer = " Needs --metrics-servers."

// A metricsSource collects the metrics of the daemon.
type metricsSource struct {
	status   func(context.Context) (status.Stream, error)
	policies *reload.Set
	started  time.Time

	// custom has the metrics that policies define.
	custom *metrics.Registry

	// perServer adds the traffic, the health checks and the downtime of each real server.
	perServer bool
}

func (p *process) newMetricsSource() metricsSource {
	return metricsSource{
		status:    p.status,
		policies:  p.policies,
		custom:    p.customMetrics,
		started:   time.Now(),
		perServer: p.config.ServerMetrics,
	}
}

// collect returns all metrics.
func (m metricsSource) collect(ctx context.Context) ([]metrics.Family, error) {
	all, err := m.status(ctx)
	if err != nil {
		return nil, err
	}

	var figures allFigures
	var tally summary.Tally
	var problems problemCounts
	problems.add(assess.DirectorProblems(all.Status))
	servicesByPolicy := map[string]int{}
	err = all.Each(func(p *status.PolicyStatus, s status.ServiceStatus) {
		row := summary.OfService(p.Name, &s)
		tally.Add(row)
		problems.add(row.Open)
		figures = append(figures, figuresOf(&s, row, m.perServer, all.Now))
		servicesByPolicy[p.Name]++
	})

	custom := m.custom.Families()
	return slices.Concat(
		m.daemonMetrics(all.Status),
		verdictMetrics(tally.Summary(all.Status)),
		policyMetrics(all.Status, servicesByPolicy),
		usageMetrics(all.Policies),
		jobMetrics(all.Jobs()),
		findingMetrics(all.Findings),
		problems.metrics(),
		figures.metrics(),
		vipMetrics(all.VIPs),
		shareMetrics(all.Share),
		withoutNamesOf(custom, processMetrics(m.started)),
		custom,
	), err
}

// ofServices returns the metrics of the virtual servers in a status, and none of the director.
func (m metricsSource) ofServices(all status.Stream) ([]metrics.Family, error) {
	var figures allFigures
	var problems problemCounts
	err := all.Each(func(p *status.PolicyStatus, s status.ServiceStatus) {
		row := summary.OfService(p.Name, &s)
		problems.add(row.Open)
		figures = append(figures, figuresOf(&s, row, m.perServer, all.Now))
	})
	return slices.Concat(problems.metrics(), figures.metrics()), err
}

// validateMetricsAddr returns an error for an address that can never work. An empty one disables the port.
func validateMetricsAddr(address string) error {
	if address == "" {
		return nil
	}
	_, port, err := net.SplitHostPort(address)
	if err == nil {
		_, err = net.LookupPort("tcp", port)
	}
	if err != nil {
		return fmt.Errorf("metrics address: %w; choose another with --metrics", err)
	}
	return nil
}

// serve responds to scrapes until ctx is cancelled.
func (m metricsSource) serve(ctx context.Context, l net.Listener) error {
	return api.ServeMetrics(ctx, l, m.collect)
}

// daemonMetrics returns the metrics of the daemon as a whole.
func (m metricsSource) daemonMetrics(s status.Status) []metrics.Family {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)

	loaded, rejected := m.policies.Loads()
	loads := newCounter("luavs_loads_total", "Policy versions that were loaded or refused. A retry does not count.")
	loads.Add(float64(loaded), "result", "loaded")
	loads.Add(float64(rejected), "result", "refused")

	return []metrics.Family{
		gauge("luavs_info", "Versions of LuaVS and Go.", 1, "version", s.Version, "go", runtime.Version()),
		gauge("luavs_uptime_seconds", "Time since the daemon started.", time.Since(m.started).Seconds()),
		gauge("luavs_memory_bytes", "Memory taken from the system.", float64(memory.Sys-memory.HeapReleased)),
		gauge("luavs_goroutines", "Goroutines of the daemon.", float64(runtime.NumGoroutine())),
		loads,
		gauge("luavs_problems", "Policy files whose current version is not applied.", float64(len(s.Problems))),
		gauge("luavs_tls_problems", "Changed certificates that cannot be used.", float64(len(s.TLSProblems))),
		gauge("luavs_state_lost", "Whether a loss of saved state awaits acknowledgement.",
			boolValue(s.StateLoss != "")),
		gauge("luavs_state_unwritten", "Whether the state file cannot be written.", boolValue(s.State != "")),
	}
}

func newGauge(name, help string) metrics.Family {
	return metrics.Family{Name: name, Help: help, Kind: metrics.Gauge}
}

func newCounter(name, help string) metrics.Family {
	return metrics.Family{Name: name, Help: help, Kind: metrics.Counter}
}

// gauge returns a gauge with one sample.
func gauge(name, help string, value float64, labels ...string) metrics.Family {
	f := newGauge(name, help)
	f.Add(value, labels...)
	return f
}

// policyMetrics returns the metrics that have one series for each policy.
func policyMetrics(s status.Status, servicesByPolicy map[string]int) []metrics.Family {
	services := newGauge("luavs_services", "Virtual servers.")
	failures := newGauge("luavs_failing_functions",
		"Event handlers, schedules and tasks of the policy that failed when they last ran.")
	checks := newCounter("luavs_checks_total", "Check runs started.")
	lateness := metrics.Family{
		Name: "luavs_check_lateness_seconds",
		Help: "Delay of check starts over the last one to two minutes. It can be up to 20% too high.",
		Kind: metrics.Summary,
	}
	changes := newCounter("luavs_kernel_changes_total", "Changes applied to the kernel. An empty policy stands for data-path checks.")
	rejections := newCounter("luavs_kernel_refusals_total", "Changes that the kernel rejected.")
	reloads := newCounter("luavs_reloads_total", "Times that the policy was reloaded.")
	loadedAt := newGauge("luavs_policy_loaded_time_seconds", "When the active version of the policy was applied.")

	// The private services of data-path health checks belong to no policy.
	changes.Add(float64(s.Paths.Changes), "policy", "")
	rejections.Add(float64(s.Paths.Refusals), "policy", "")

	for _, p := range s.Policies {
		f := p.Stats
		services.Add(float64(servicesByPolicy[p.Name]), "policy", p.Name)
		failures.Add(float64(len(p.Failures)), "policy", p.Name)
		checks.Add(float64(f.Checks), "policy", p.Name)
		lateness.Add(f.LateP50/millisecondsPerSecond, "policy", p.Name, "quantile", "0.5")
		lateness.Add(f.LateP99/millisecondsPerSecond, "policy", p.Name, "quantile", "0.99")
		changes.Add(float64(f.Changes), "policy", p.Name)
		rejections.Add(float64(f.Refusals), "policy", p.Name)
		// The first load is not a reload.
		reloads.Add(float64(max(f.Loads, 1)-1), "policy", p.Name)
		loadedAt.Add(unixSeconds(p.Since), "policy", p.Name)
	}
	durations := durationMetric(s.Policies)
	return []metrics.Family{services, failures, checks, lateness, durations, changes, rejections, reloads, loadedAt}
}

// durationMetric returns the histogram of the durations of health checks. The status counts each bucket separately,
// whereas the buckets of Prometheus are cumulative.
func durationMetric(policies []status.PolicyStatus) metrics.Family {
	bounds := append(model.DurationBounds[:], math.Inf(1))
	writeSeries := func(out *metrics.Series) {
		for _, p := range policies {
			out.Under("policy", p.Name)
			runs := 0.0
			for i, bound := range bounds {
				runs += float64(p.Stats.Durations.Counts[i])
				out.AddPart("_bucket", runs, "le", fmt.Sprint(bound))
			}
			out.AddPart("_sum", p.Stats.Durations.Seconds)
			out.AddPart("_count", runs)
		}
	}
	return metrics.Family{
		Name: "luavs_check_duration_seconds",
		Help: "Duration of health check runs.",
		Kind: metrics.Histogram,
		More: writeSeries,
	}
}

// verdictMetrics returns the overall health of the director, with one series for each possible condition.
func verdictMetrics(o summary.Summary) []metrics.Family {
	verdict := newGauge("luavs_verdict", "1 for the overall health of the director (bad, warn, hand or well), otherwise 0.")
	for _, c := range assess.Conditions {
		verdict.Add(boolValue(c == o.Condition), "condition", string(c))
	}
	return []metrics.Family{verdict}
}

// unixSeconds returns a time as Prometheus expects it, with a resolution of a millisecond.
func unixSeconds(t time.Time) float64 { return float64(t.UnixMilli()) / millisecondsPerSecond }

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
