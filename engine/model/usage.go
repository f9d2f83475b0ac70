package model

import "slices"

// Usage is what the code of a policy's active version uses, and its limits.
type Usage struct {
	// MemoryBytes is the approximate size of its Lua values, as measured up to about a minute ago.
	MemoryBytes      int `json:"memory_bytes"`
	MemoryLimitBytes int `json:"memory_limit_bytes"`

	// MemoryHint is empty unless the memory is near its limit. It names the variables that hold the most.
	MemoryHint string `json:"memory_hint,omitempty"`

	// MetricsHint is empty unless the policy's own metrics are at their limit of time series.
	MetricsHint string `json:"metrics_hint,omitempty"`

	// CPUSeconds is the total of all tasks, whereas BudgetSeconds limits each task between two waits.
	CPUSeconds    float64 `json:"cpu_seconds"`
	BudgetSeconds float64 `json:"budget_seconds"`

	Tasks      int `json:"tasks"`
	TasksLimit int `json:"tasks_limit"`

	Sockets      int `json:"sockets"`
	SocketsLimit int `json:"sockets_limit"`
}

// Hints returns the hints that are not empty. A nil Usage has none.
func (u *Usage) Hints() []string {
	if u == nil {
		return nil
	}
	return slices.DeleteFunc([]string{u.MemoryHint, u.MetricsHint}, func(hint string) bool { return hint == "" })
}
