package roll

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/cmd/luavs/internal/poll"
)

// Options describe a roll.
type Options struct {
	Service     string            // name or address
	Tags        map[string]string // only servers with all of these
	Batch       int               // servers that are out at the same time; at least 1
	Keep        string            // as in an order; empty: as the virtual server declares, or else [DefaultKeep]
	Deadline    string            // as in an order
	Timeout     time.Duration     // of each step: the drain after its deadline, the update, and the recovery
	Delay       time.Duration     // after each batch, to detect a release that crashes later
	Why         string
	ServiceOnly bool // other virtual servers keep using the machines
	Unchecked   bool // servers without a health check are accepted
	DryRun      bool

	// Update updates a drained server. The calls for a batch are concurrent.
	Update func(context.Context, Server) error

	// Progress gets a line for each step.
	Progress io.Writer
}

// DefaultKeep applies if neither the options nor the virtual server have a value.
const DefaultKeep = "50%"

// ownerSuffix is the length of the random part of an owner's name.
const ownerSuffix = 8

type roll struct {
	Options
	daemon   Daemon
	owner    string
	printing sync.Mutex
}

// Run updates the servers. Its error says which are still out of rotation, and how to resume them.
func Run(ctx context.Context, daemon Daemon, o Options) error {
	r := &roll{Options: o, daemon: daemon, owner: runningPrefix + strings.ToLower(rand.Text()[:ownerSuffix])}
	at, err := r.read(ctx)
	if err != nil {
		return err
	}
	targets := at.targets(o)
	if err := r.validate(at, targets); err != nil {
		return err
	}
	if o.DryRun {
		r.describe(at, targets)
		return nil
	}
	return r.updateAll(ctx, targets)
}

func (r *roll) validate(at site, targets []target) error {
	if err := at.checkNoOtherRoll(r.owner); err != nil {
		return err
	}
	if len(targets) == 0 {
		return fmt.Errorf("%s has no servers, or none with the given tags", r.Service)
	}
	available := slices.DeleteFunc(slices.Clone(targets), target.isTaken)
	if len(available) == 0 {
		return fmt.Errorf("no server can be updated, because others keep them out of rotation: %s; see luavs status", namesOf(targets))
	}
	unchecked := slices.DeleteFunc(available, func(t target) bool { return len(t.Checks) > 0 })
	if len(unchecked) > 0 && !r.Unchecked {
		return fmt.Errorf("no health check would detect a broken release on %s; add a check, or pass --unchecked if the command verifies the server", namesOf(unchecked))
	}
	return nil
}

// describe prints what the roll would do.
func (r *roll) describe(at site, targets []target) {
	for len(targets) > 0 {
		var batch []target
		batch, targets = r.nextBatch(at, targets)
		if len(batch) == 0 {
			break
		}
		r.printf("would update %s", namesOf(batch))
		for _, t := range batch {
			for _, s := range t.elsewhere {
				r.printf("  and drain %s in %s", s.Addr, s.Service.Name)
			}
		}
	}
	keep := cmp.Or(r.Keep, at.service.Keep, DefaultKeep)
	r.printf("dry run: nothing was changed; each drain would have to keep %s of the %d servers in rotation", keep, len(at.service.Servers))
}

// updateAll updates the planned servers. It reads the status before each batch, because a roll can take hours.
func (r *roll) updateAll(ctx context.Context, planned []target) error {
	var updated []target
	stopped := func(err error) error {
		return fmt.Errorf("%w\nthe roll has stopped; it updated %d of %d servers", err, len(updated), len(planned))
	}
	for queue := planned; len(queue) > 0; {
		at, err := r.reread(ctx)
		if err != nil {
			return stopped(err)
		}
		var batch []target
		batch, queue = r.nextBatch(at, queue)
		if len(batch) == 0 {
			break
		}
		r.printf("[%d/%d] draining %s", len(planned)-len(queue), len(planned), namesOf(batch))
		healthy, err := r.updateBatch(ctx, batch)
		updated = append(updated, healthy...)
		if err != nil {
			return stopped(err)
		}
		if err := r.watch(ctx, updated); err != nil {
			return stopped(err)
		}
	}
	r.printf("updated %d of %d servers", len(updated), len(planned))
	skipped := slices.DeleteFunc(slices.Clone(planned), func(t target) bool { return slices.ContainsFunc(updated, t.is) })
	if len(skipped) > 0 {
		r.printf("not updated: %s", namesOf(skipped))
	}
	return nil
}

// watchEvery is how often the status is read during [Options.Delay].
const watchEvery = time.Second

var errDelayOver = errors.New("the delay is over")

// watch waits for the delay, and fails as soon as an updated server is down. It does not drain that server:
// if a shared database is the cause, all servers are down, and must be free to return.
func (r *roll) watch(ctx context.Context, updated []target) error {
	if r.Delay > 0 {
		r.printf("watching the updated servers for %v", r.Delay)
		delay, cancel := context.WithTimeoutCause(ctx, r.Delay, errDelayOver)
		defer cancel()
		err := poll.Until(delay, watchEvery, func() (bool, error) { return false, r.checkUpdated(ctx, updated) })
		if !errors.Is(err, errDelayOver) {
			return err
		}
	}
	return r.checkUpdated(ctx, updated)
}

// checkUpdated fails if an updated server is down.
func (r *roll) checkUpdated(ctx context.Context, updated []target) error {
	at, err := r.reread(ctx)
	if err != nil {
		return err
	}
	return at.checkNotDown(updated)
}

// reread returns the present state, unless the roll must not continue.
func (r *roll) reread(ctx context.Context) (at site, err error) {
	err = r.persist(ctx, func() (err error) {
		at, err = r.read(ctx)
		return err
	})
	return at, cmp.Or(context.Cause(ctx), err, at.checkNoOtherRoll(r.owner))
}

// nextBatch takes the next servers from the queue, in their present state, and reports those that it skips.
func (r *roll) nextBatch(at site, queue []target) (batch, remaining []target) {
	present := at.targets(r.Options)
	for ; len(queue) > 0 && len(batch) < r.Batch; queue = queue[1:] {
		i := slices.IndexFunc(present, queue[0].is)
		isRetry := len(batch) > 0 && batch[0].rank() != rankHealthy
		switch {
		case i < 0:
			r.printf("skipping %v: it is no longer among the selected servers", queue[0])
		case present[i].isTaken():
			r.printf("skipping %v: it is kept out by %s", present[i], present[i].otherOwner())
		case isRetry && present[i].rank() == rankHealthy:
			return batch, queue // the release has yet to prove itself
		default:
			batch = append(batch, present[i])
		}
	}
	return batch, queue
}

func (r *roll) printf(format string, args ...any) {
	r.printing.Lock()
	defer r.printing.Unlock()
	fmt.Fprintf(r.Progress, format+"\n", args...)
}
