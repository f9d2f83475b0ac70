package control

import (
	"log/slog"

	"luavs/engine/pool/roster"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// A serviceEnv is the part of a loop that its services may use. Work that needs more, such as changing the kernel's
// table, saving state or looking up another service, belongs to the loop.
//
// Other goroutines may only use name and log. In a preview only name is set.
type serviceEnv struct {
	// name is the name of the policy.
	name    string
	log     *slog.Logger
	queue   schedule.Queue
	changes changeQueue
	events  eventLog
	// departed knows the names of the servers that have left. All loops share it.
	departed *roster.Departed
	// boot is [Options.Boot].
	boot string
	// readTable reads services from the kernel.
	readTable func(...ipvs.ServiceKey) (ipvs.Table, error)
	drainPoll drainPoll
}
