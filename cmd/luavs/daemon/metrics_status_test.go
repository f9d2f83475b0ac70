package daemon

import (
	"testing"

	"luavs/engine/model"
	"luavs/internal/metrics"
)

func TestMetricsShowWhatAPolicyUses(t *testing.T) {
	_, text := scrape(t, awkwardStatus(), metrics.NewRegistry())

	for _, line := range []string{
		`luavs_policy_memory_bytes{policy="web.lua"} 1`,
		`luavs_policy_memory_limit_bytes{policy="web.lua"} 2`,
		`luavs_policy_cpu_seconds_total{policy="web.lua"} 3`,
		`luavs_policy_budget_seconds{policy="web.lua"} 4`,
		`luavs_policy_tasks{policy="web.lua"} 5`,
		`luavs_policy_tasks_limit{policy="web.lua"} 6`,
		`luavs_policy_sockets{policy="web.lua"} 7`,
		`luavs_policy_sockets_limit{policy="web.lua"} 8`,
	} {
		expectSample(t, text, line)
	}
}

var sampleUsage = &model.Usage{
	MemoryBytes: 1, MemoryLimitBytes: 2, CPUSeconds: 3, BudgetSeconds: 4, Tasks: 5, TasksLimit: 6, Sockets: 7, SocketsLimit: 8,
}
