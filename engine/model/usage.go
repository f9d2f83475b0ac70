package model

// Usage is what the code of a policy's active version uses, and its limits.
type Usage struct {
	// MemoryBytes is the approximate size of its Lua values, as measured up to about a minute ago.
	MemoryBytes      int `json:"memory_bytes"`
	MemoryLimitBytes int `json:"memory_limit_bytes"`

	// MemoryHint is empty unless the memory is near its limit. It names the variables that hold the most.
	MemoryHint string `json:"memory_hint,omitempty"`

	// CPUSeconds is the total of all tasks, whereas BudgetSeconds limits each task between two waits.
	CPUSeconds    float64 `json:"cpu_seconds"`
	BudgetSeconds float64 `json:"budget_seconds"`

	Tasks      int `json:"tasks"`
	TasksLimit int `json:"tasks_limit"`

	Sockets      int `json:"sockets"`
	SocketsLimit int `json:"sockets_limit"`
}
