package daemon

import (
	"luavs/engine/status"
	"luavs/internal/metrics"
)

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
