package daemon

import (
	"slices"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/metrics"
)

// These metrics show the parts of the status other than the virtual servers: problems, findings, VIPs, the cluster, jobs,
// and what the code of each policy uses.

// A problemSeries has the labels under which problems are counted. It does not name a real server, so that an outage of
// thousands of servers adds only a few series.
type problemSeries struct {
	name                         problem.Name
	severity                     problem.Severity
	policy, service, serviceName string
}

// problemCounts counts the open problems. It leaves out those that may only be an effect of the director having lost
// its own network ([problem.Problem.Silenced]), so that they trigger no alerts.
type problemCounts struct {
	// order has the keys of counts as they first appeared, so that the output is stable.
	order  []problemSeries
	counts map[problemSeries]int
}

func (c *problemCounts) add(all []problem.Problem) {
	if c.counts == nil {
		c.counts = map[problemSeries]int{}
	}
	for _, p := range all {
		if p.Silenced {
			continue
		}
		series := problemSeries{
			name:        p.Name,
			severity:    p.Severity,
			policy:      p.Policy,
			service:     p.Service,
			serviceName: p.ServiceName,
		}
		if c.counts[series] == 0 {
			c.order = append(c.order, series)
		}
		c.counts[series]++
	}
}

func (c *problemCounts) metrics() []metrics.Family {
	family := newGauge("luavs_open_problems",
		"Current problems of each kind; absent if there is none. For an alert, name is its name.")
	for _, s := range c.order {
		family.Add(float64(c.counts[s]), "problem", string(s.name), "severity", string(s.severity),
			"policy", s.policy, "service", s.service, "name", s.serviceName)
	}
	return []metrics.Family{family}
}

// findingMetrics returns one series for each name and severity among the findings of the daemon's diagnosis. The
// findings must be sorted, so that duplicates are adjacent.
func findingMetrics(findings []status.Finding) []metrics.Family {
	family := newGauge("luavs_finding", "1 for each kind of finding. The severity is problem or hint.")
	isSameSeries := func(a, b status.Finding) bool { return a.Name == b.Name && a.Severity == b.Severity }
	distinct := slices.CompactFunc(slices.Clone(findings), isSameSeries)
	for _, f := range distinct {
		family.Add(1, "name", string(f.Name), "severity", string(f.Severity))
	}
	return []metrics.Family{family}
}

// vipMetrics returns the metrics that have one series for each vrrp or announce of the policies.
func vipMetrics(vips []vrrp.Status) []metrics.Family {
	master := newGauge("luavs_vip_master", "Whether the director holds the VIPs of a vrrp or an announce.")
	eligible := newGauge("luavs_vip_fit", "Whether the director is eligible to hold the VIPs.")
	peer := newGauge("luavs_vip_peer", "Whether another director is known for the VIPs.")
	moves := newCounter("luavs_vip_moves_total", "Times that the director acquired or released the VIPs.")
	for _, vip := range vips {
		master.Add(boolValue(vip.State == vrrp.Master), "name", vip.Name)
		eligible.Add(boolValue(vip.Fit), "name", vip.Name)
		peer.Add(boolValue(vip.Peer.IsValid()), "name", vip.Name)
		moves.Add(float64(vip.Moves), "name", vip.Name)
	}
	return []metrics.Family{master, eligible, peer, moves}
}

// shareMetrics returns the metrics of the cluster. They have no samples if s is nil, as on a director that shares
// nothing.
func shareMetrics(s *cluster.Status) []metrics.Family {
	directors := newGauge("luavs_share_directors", "Directors in the cluster, or 0 while etcd is unreachable.")
	abstains := newGauge("luavs_share_abstains", "Whether this director abstains from voting.")
	undecided := newGauge("luavs_share_undecided", "Checks that the votes do not decide.")
	writes := newCounter("luavs_share_writes_total", "Keys written to etcd.")
	if s != nil {
		directors.Add(float64(len(s.Directors)))
		abstains.Add(boolValue(s.Abstains))
		undecided.Add(float64(s.Undecided))
		writes.Add(float64(s.Writes))
	}
	return []metrics.Family{directors, abstains, undecided, writes}
}

// jobMetrics returns the metrics of cron and every jobs. Their label is "name", because Prometheus sets "job".
func jobMetrics(jobs []status.JobStatus) []metrics.Family {
	runs := newCounter("luavs_job_runs_total", "Runs by result: ok, failed, timeout, interrupted, skipped or missed.")
	running := newGauge("luavs_job_running", "Whether the job is running.")
	next := newGauge("luavs_job_next_run_time_seconds", "When the job runs next.")
	success := newGauge("luavs_job_last_success_time_seconds", "When the last successful run started.")
	failed := newGauge("luavs_job_last_run_failed", "Whether the last run failed, timed out or was interrupted.")
	took := newGauge("luavs_job_last_duration_seconds", "How long the last run took.")
	for _, j := range jobs {
		labels := []string{"policy", j.Policy, "name", j.Name}
		for _, result := range status.JobResults {
			runs.Add(float64(j.Runs[result]), "policy", j.Policy, "name", j.Name, "result", string(result))
		}
		running.Add(boolValue(!j.RunningSince.IsZero()), labels...)
		next.Add(float64(j.Next.Unix()), labels...)
		if !j.LastSuccess.IsZero() {
			success.Add(float64(j.LastSuccess.Unix()), labels...)
		}
		if j.Last.Result != "" {
			failed.Add(boolValue(j.Last.Result != status.JobOK), labels...)
			took.Add(j.Last.Took().Seconds(), labels...)
		}
	}
	return []metrics.Family{runs, running, next, success, failed, took}
}

// usageMetrics returns what the code of each policy uses, and its limits.
func usageMetrics(policies []status.PolicyStatus) []metrics.Family {
	memory := newGauge("luavs_policy_memory_bytes", "Estimated size of the policy's Lua values, up to a minute old.")
	memoryLimit := newGauge("luavs_policy_memory_limit_bytes", "Size at which the policy is restarted.")
	cpu := newCounter("luavs_policy_cpu_seconds_total",
		"CPU time of the policy's Lua code since its last load. It is too high on an overloaded host.")
	budget := newGauge("luavs_policy_budget_seconds", "CPU time that a task may use without waiting.")
	tasks := newGauge("luavs_policy_tasks", "Running and waiting Lua tasks.")
	tasksLimit := newGauge("luavs_policy_tasks_limit", "Limit on Lua tasks.")
	sockets := newGauge("luavs_policy_sockets", "Open connections and requests of Lua code.")
	socketsLimit := newGauge("luavs_policy_sockets_limit", "Limit on connections and requests of Lua code.")

	for _, p := range policies {
		u := p.Usage
		if u == nil {
			continue
		}
		memory.Add(float64(u.MemoryBytes), "policy", p.Name)
		memoryLimit.Add(float64(u.MemoryLimitBytes), "policy", p.Name)
		cpu.Add(u.CPUSeconds, "policy", p.Name)
		budget.Add(u.BudgetSeconds, "policy", p.Name)
		tasks.Add(float64(u.Tasks), "policy", p.Name)
		tasksLimit.Add(float64(u.TasksLimit), "policy", p.Name)
		sockets.Add(float64(u.Sockets), "policy", p.Name)
		socketsLimit.Add(float64(u.SocketsLimit), "policy", p.Name)
	}
	return []metrics.Family{memory, memoryLimit, cpu, budget, tasks, tasksLimit, sockets, socketsLimit}
}
