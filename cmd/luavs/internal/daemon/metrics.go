package daemon

import (
	"context"
	"fmt"
	"math"
	"net"
	"runtime"
	"slices"
	"time"

	"luavs/engine"
	"luavs/engine/admin"
	"luavs/engine/metrics"
	"luavs/engine/outlook"
	"luavs/engine/status"
	"luavs/luaapi/reload"
)

// metricsSource collects the metrics of the daemon.
type metricsSource struct {
	status  func(context.Context) (status.Stream, error)
	set     *reload.Set
	custom  *metrics.Registry // metrics that policies define
	started time.Time

	serverTraffic bool
}

// collect returns all metrics.
func (m metricsSource) collect(ctx context.Context) ([]metrics.Family, error) {
	all, err := m.status(ctx)
	if err != nil {
		return nil, err
	}
	var site siteFigures
	var tally outlook.Tally
	var problems problemCounts
	problems.add(outlook.DirectorProblems(all.Status))
	services := map[string]int{}
	err = all.Each(func(p *engine.PolicyStatus, s engine.ServiceStatus) {
		row := outlook.RowOf(p.Name, &s)
		tally.Add(row)
		problems.add(row.Open)
		site = append(site, figuresOf(&s, row, m.serverTraffic))
		services[p.Name]++
	})
	custom := m.custom.Families()
	return slices.Concat(
		append(m.daemonMetrics(all.Status), verdictMetric(tally.Outlook(all.Status))), policyMetrics(all.Status, services), jobMetrics(all.Jobs()), findingMetrics(all.Findings),
		problems.metrics(), site.serviceMetrics(), site.serverMetrics(), site.trafficMetrics(), vipMetrics(all.VIPs), shareMetrics(all.Share),
		withoutNamesOf(custom, processMetrics(m.started)), custom,
	), err
}

// ofServices returns the metrics of the virtual servers in a status, and none of the director.
func (m metricsSource) ofServices(all status.Stream) ([]metrics.Family, error) {
	var site siteFigures
	var problems problemCounts
	err := all.Each(func(p *engine.PolicyStatus, s engine.ServiceStatus) {
		row := outlook.RowOf(p.Name, &s)
		problems.add(row.Open)
		site = append(site, figuresOf(&s, row, m.serverTraffic))
	})
	return slices.Concat(problems.metrics(), site.serviceMetrics(), site.serverMetrics(), site.trafficMetrics()), err
}

// listenMetrics listens on the address of --metrics. It returns nil if that is empty.
func listenMetrics(address string) (net.Listener, error) {
	if address == "" {
		return nil, nil
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("metrics address: %w; choose another with --metrics", err)
	}
	return l, nil
}

// serve answers requests for metrics until ctx ends. It returns at once if l is nil.
func (m metricsSource) serve(ctx context.Context, l net.Listener) error {
	if l == nil {
		return nil
	}
	return admin.ServeMetrics(ctx, l, m.collect)
}

// daemonMetrics returns the metrics of the daemon as a whole.
func (m metricsSource) daemonMetrics(status engine.Status) []metrics.Family {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	loaded, rejected := m.set.Loads()
	loads := metrics.Family{Name: "luavs_loads_total", Help: "Policy versions that were loaded or rejected.", Kind: metrics.Counter}
	loads.Add(float64(loaded), "result", "loaded")
	loads.Add(float64(rejected), "result", "refused")
	return []metrics.Family{
		gauge("luavs_info", "Versions of LuaVS and Go.", 1, "version", status.Version, "go", runtime.Version()),
		gauge("luavs_uptime_seconds", "Time since the daemon started.", time.Since(m.started).Seconds()),
		gauge("luavs_memory_bytes", "Memory taken from the system.", float64(memory.Sys-memory.HeapReleased)),
		gauge("luavs_goroutines", "Goroutines of the daemon.", float64(runtime.NumGoroutine())),
		loads,
		gauge("luavs_problems", "Policy files whose current version is not applied.", float64(len(status.Problems))),
		gauge("luavs_tls_problems", "Changed certificates that cannot be used.", float64(len(status.TLSProblems))),
		gauge("luavs_state_lost", "Whether a loss of saved state awaits acknowledgement.", boolValue(status.StateLoss != "")),
		gauge("luavs_state_unwritten", "Whether the state file cannot be written.", boolValue(status.State != "")),
	}
}

// gauge returns a gauge with one sample.
func gauge(name, help string, value float64, labels ...string) metrics.Family {
	f := metrics.Family{Name: name, Help: help, Kind: metrics.Gauge}
	f.Add(value, labels...)
	return f
}

// policyMetrics returns the metrics of policies.
func policyMetrics(status engine.Status, servicesOf map[string]int) []metrics.Family {
	checks := metrics.Family{Name: "luavs_checks_total", Help: "Check runs started.", Kind: metrics.Counter}
	late := metrics.Family{Name: "luavs_check_lateness_seconds", Help: "Delay of check starts behind schedule, over the last one to two minutes.", Kind: metrics.Summary}
	changes := metrics.Family{Name: "luavs_kernel_changes_total", Help: "Changes applied to the kernel.", Kind: metrics.Counter}
	rejections := metrics.Family{Name: "luavs_kernel_refusals_total", Help: "Changes that the kernel rejected.", Kind: metrics.Counter}
	reloads := metrics.Family{Name: "luavs_reloads_total", Help: "Times that the policy was reloaded.", Kind: metrics.Counter}
	since := metrics.Family{Name: "luavs_policy_loaded_time_seconds", Help: "When the active version of the policy was applied.", Kind: metrics.Gauge}
	changes.Add(float64(status.Paths.Changes), "policy", "")
	rejections.Add(float64(status.Paths.Refusals), "policy", "")
	services := metrics.Family{Name: "luavs_services", Help: "Virtual servers.", Kind: metrics.Gauge}
	failures := metrics.Family{Name: "luavs_failing_functions", Help: "Event handlers, schedules and tasks of the policy that failed when they last ran.", Kind: metrics.Gauge}
	for _, p := range status.Policies {
		f := p.Figures
		checks.Add(float64(f.Checks), "policy", p.Name)
		late.Add(f.LateP50/1000, "policy", p.Name, "quantile", "0.5")
		late.Add(f.LateP99/1000, "policy", p.Name, "quantile", "0.99")
		changes.Add(float64(f.Changes), "policy", p.Name)
		rejections.Add(float64(f.Refusals), "policy", p.Name)
		reloads.Add(float64(max(f.Loads, 1)-1), "policy", p.Name)
		since.Add(float64(p.Since.UnixMilli())/1000, "policy", p.Name)
		services.Add(float64(servicesOf[p.Name]), "policy", p.Name)
		failures.Add(float64(len(p.Failures)), "policy", p.Name)
	}
	return []metrics.Family{services, failures, checks, late, durationMetric(status.Policies), changes, rejections, reloads, since}
}

func durationMetric(policies []engine.PolicyStatus) metrics.Family {
	return metrics.Family{Name: "luavs_check_duration_seconds", Help: "Duration of health check runs.", Kind: metrics.Histogram, More: func(out *metrics.Series) {
		for _, p := range policies {
			out.Under("policy", p.Name)
			runs := 0.0
			for i, bound := range append(status.DurationBounds[:], math.Inf(1)) {
				runs += float64(p.Figures.Durations.Counts[i])
				out.AddPart("_bucket", runs, "le", fmt.Sprint(bound))
			}
			out.AddPart("_sum", p.Figures.Durations.Seconds)
			out.AddPart("_count", runs)
		}
	}}
}

func verdictMetric(o outlook.Outlook) metrics.Family {
	f := metrics.Family{Name: "luavs_verdict", Help: "1 for the condition of the director, as in the first line of luavs status.", Kind: metrics.Gauge}
	for _, c := range outlook.Conditions {
		f.Add(boolValue(c == o.Condition), "condition", string(c))
	}
	return f
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
