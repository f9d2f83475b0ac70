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

	// lastWriteTimeout is how long a stopping daemon waits for the disk. A busy disk can take a second.
	lastWriteTimeout = 2 * time.Second
)

// An ExitAction says what happens to the IPVS table when the daemon exits.
type ExitAction string

// These are the values of --on-exit.
const (
	Keep  ExitAction = "keep"
	Flush ExitAction = "flush"
)

// openState opens the directory of --state. The data planes other than the kernel save nothing by default.
func openState(dir string, dataplane Dataplane, log *slog.Logger) (*state.Store, error) {
	if dir == "" && dataplane == Kernel {
		dir = DefaultStateDir
	}
	if dir == "" || dir == noState {
		return state.Volatile(), nil
	}
	return state.Open(dir, log)
}

// startSaving runs the store in the background. The returned function stops it, and waits at most lastWriteTimeout for
// the last write.
func startSaving(store *state.Store, log *slog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	saved := make(chan struct{})
	go func() {
		defer close(saved)
		store.Run(ctx)
	}()
	return func() {
		cancel()
		select {
		case <-saved:
		case <-time.After(lastWriteTimeout):
			log.Warn("stopped before the state file was complete", "err", store.Problem())
		}
	}
}

// recordLosses records in the event history which saved state could not be read at this start.
func recordLosses(store *state.Store, history *journal.Journal) {
	for _, what := range store.NewLosses() {
		history.Add("", journal.Subject{Name: "saved state"}, journal.Lost, what, "")
	}
}

// exitSummary says what the exit of the daemon means for traffic and the IPVS table.
func exitSummary(dataplane Dataplane, onExit ExitAction) string {
	switch {
	case dataplane == Proxy:
		return "traffic is no longer forwarded"
	case onExit == Flush:
		return "the services of the policies are deleted"
	}
	return "the IPVS table is unchanged"
}
