package daemon

import (
	"context"
	"errors"
	"log/slog"
	"syscall"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/model/history"
	"luavs/engine/store"
)

const (
	// DefaultStateDir is the default directory for the saved state.
	DefaultStateDir = "/var/lib/luavs"

	// ProxyStateDir is the default of the proxy. The service names its directory, so such a proxy was started by hand,
	// perhaps as a trial. With the state of that trial, the service would take its virtual servers for its own in IPVS.
	ProxyStateDir = DefaultStateDir + "/proxy"

	// noState is the value of --state that saves nothing.
	noState = "none"

	// lastWriteTimeout is how long a stopping daemon waits for the disk. A busy disk can take a second.
	lastWriteTimeout = 2 * time.Second

	// stateLockTimeout is how long a successor waits for the last write of its predecessor.
	stateLockTimeout = startTimeout / 2
)

// An ExitAction says what happens to the IPVS table when the daemon exits.
type ExitAction string

// These are the values of --on-exit.
const (
	Keep  ExitAction = "keep"
	Flush ExitAction = "flush"
)

// stateDir returns the directory that --state stands for, or an empty string if nothing is saved.
func (c Config) stateDir() string {
	switch {
	case c.StateDir == noState:
		return ""
	case c.StateDir == "" && c.Dataplane == Proxy:
		return ProxyStateDir
	case c.StateDir == "" && c.Dataplane != Memory:
		return DefaultStateDir
	}
	return c.StateDir
}

// openState opens the saved state, and returns an error only if another process is using it. If the state cannot be
// read, the daemon runs without it and leaves its files alone, so that a later start can still use them. So does a
// successor whose predecessor hangs in its last write, because an error would leave no daemon to serve the clients.
func (p *process) openState(ctx context.Context) error {
	p.store = store.Volatile()
	dir := p.config.stateDir()
	if dir == "" {
		return nil
	}
	store, err := p.openStore(ctx, dir)
	switch {
	case err == nil:
		p.store = store
	case errors.Is(err, syscall.EWOULDBLOCK) && !p.predecessor.exists():
		return err
	default:
		p.log.Error("cannot open the saved state; running without it", "err", err)
		p.stateFailure = "the saved state is not in use, so earlier drains are not in effect and nothing is saved " +
			"until a restart: " + err.Error()
	}
	return nil
}

// openStore makes a successor wait for the lock, which its predecessor keeps until its last write is on the disk.
func (p *process) openStore(ctx context.Context, dir string) (saved *store.Store, err error) {
	ctx, cancel := context.WithTimeout(ctx, stateLockTimeout)
	defer cancel()
	api.PollUntil(ctx, adoptInterval, func() (bool, error) {
		saved, err = store.Open(dir, p.log)
		mustWait := p.predecessor.exists() && errors.Is(err, syscall.EWOULDBLOCK)
		return !mustWait, nil
	})
	return saved, err
}

// startSaving runs the store in the background. The returned function stops it, and waits at most lastWriteTimeout for
// the last write.
func startSaving(store *store.Store, log *slog.Logger) (stop func()) {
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
			log.Warn("stopped before the state file was complete", "err", store.Problem(),
				"fix", "check the disk, and repeat the latest commands")
		}
	}
}

// recordLosses records in the event history which saved state could not be read at this start.
func recordLosses(store *store.Store, events *history.Log) {
	for _, what := range store.NewLosses() {
		events.Add("", history.Subject{Name: "saved state"}, history.Lost, what, "")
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
