package daemon

import (
	"context"
	"log/slog"
	"time"

	"luavs/engine/journal"
	"luavs/engine/state"
)

const (
	// DefaultStateDir is the default directory for the saved state.
	DefaultStateDir = "/var/lib/luavs"

	// noState is the value of --state that saves nothing.
	noState = "none"

	// lastWriteTimeout is how long a daemon that stops waits for the disk. A busy one can take a second.
	lastWriteTimeout = 2 * time.Second
)

// An ExitAction says what happens to the IPVS table when the daemon exits.
type ExitAction string

// The values of --on-exit.
const (
	Keep  ExitAction = "keep"
	Flush ExitAction = "flush"
)

// openState opens the directory of --state. Without the kernel, the default is to save nothing.
func openState(dir string, dataplane Dataplane, log *slog.Logger) (*state.Store, error) {
	switch {
	case dir == noState, dir == "" && dataplane != Kernel:
		return state.Volatile(), nil
	case dir == "":
		dir = DefaultStateDir
	}
	return state.Open(dir, log)
}

// startSaving runs the store until stop is called. That waits for the last write, but not for a disk that hangs.
func startSaving(store *state.Store, log *slog.Logger) (stop func()) {
	saving, endSaving := context.WithCancel(context.Background())
	saved := make(chan struct{})
	go func() {
		defer close(saved)
		store.Run(saving)
	}()
	return func() {
		endSaving()
		select {
		case <-saved:
		case <-time.After(lastWriteTimeout):
			log.Warn("stopped before the state file was complete", "err", store.Problem())
		}
	}
}

// noteLosses adds what this start has forgotten to the event history.
func noteLosses(store *state.Store, history *journal.Journal) {
	for _, what := range store.NewLosses() {
		history.Add("", journal.Subject{Name: "saved state"}, journal.Lost, what, "")
	}
}

// exitSummary says what the end of the daemon means for traffic and the IPVS table.
func exitSummary(dataplane Dataplane, onExit ExitAction) string {
	switch {
	case dataplane == Proxy:
		return "traffic is no longer forwarded"
	case onExit == Flush:
		return "the services of the policies are deleted"
	}
	return "the IPVS table is unchanged"
}
