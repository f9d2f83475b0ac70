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
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/jobs/rollout"
	"luavs/engine/model"
	"luavs/engine/model/history"
)

// A roll first finds out whether it may begin. It then updates one batch after the other, and checks before each that it may
// continue.

// Options describe a roll.
type Options struct {
	Service     string            // name or address
	Tags        map[string]string // only servers with all of these
	Batch       int               // servers that are out at the same time; at least 1
	Keep        string            // as in [request.Command]; the default is that of the virtual server, or else half
	Deadline    string            // as in [request.Command]
	Sessions    bool              // as in [request.Command]
	Timeout     time.Duration     // limits each step: the drain after its deadline, the update, and the recovery
	Delay       time.Duration     // follows each batch, to detect a release that crashes later
	Why         string
	ServiceOnly bool // other virtual servers keep using the machines
	Unchecked   bool // servers without a health check are accepted
	Local       bool // other directors are ignored
	DryRun      bool

	// Update updates a drained server. The calls for a batch are concurrent.
	Update func(context.Context, Server) error

	// Progress gets a line for each step.
	Progress io.Writer
}

// ownerSuffix is the length of the random part of an owner's name.
const ownerSuffix = 8

type roll struct {
	Options
	daemon Daemon
	// owner is the name under which it drains.
	owner string
	rules rollout.Roll
	// touched has the virtual servers in which it drains.
	touched map[string]bool

	// planned and updated count servers, and skipped has their names.
	planned, updated int
	skipped          []string
}

// Run updates the servers. Its error says which are still out of rotation, and how to resume them.
func Run(ctx context.Context, daemon Daemon, o Options) error {
	owner := model.RunningRollPrefix + strings.ToLower(rand.Text()[:ownerSuffix])
	r := &roll{Options: o, daemon: daemon, owner: owner, touched: map[string]bool{}}
	r.rules = rollout.Roll{
		Owner: ownerNamed(owner), Tags: o.Tags, Batch: o.Batch, Keep: o.Keep, SendCommand: r.sendCommand,
	}
	defer r.close(ctx)

	snap, err := r.observe(ctx)
	if err != nil {
		return err
	}
	if err := r.plan(snap); err != nil {
		return err
	}
	if o.DryRun {
		r.describe(snap)
		return nil
	}
	if err := r.updateAll(ctx); err != nil {
		return fmt.Errorf("%w\nthe roll has stopped; it updated %d of %d servers", err, r.updated, r.planned)
	}
	r.printf("updated %d of %d servers", r.updated, r.planned)
	if len(r.skipped) > 0 {
		r.printf("not updated: %s", strings.Join(r.skipped, ", "))
	}
	return nil
}

// close lets the next roll begin, even if this one was interrupted.
func (r *roll) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	r.rules.Close(ctx)
}

func (r *roll) updateAll(ctx context.Context) error {
	for r.finished() < r.planned {
		batch, err := r.awaitNext(ctx)
		if err != nil || len(batch) == 0 {
			return err
		}
		r.printf("[%d/%d] draining %s", r.finished()+len(batch), r.planned, namesOf(batch))
		healthy, err := r.updateBatch(ctx, batch)
		r.updated += len(healthy)
		if err != nil {
			return err
		}
		if err := r.watch(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *roll) finished() int { return r.updated + len(r.skipped) }

// awaitNext returns the next batch once it may go. It needs no timeout, because slow start and suspicion end by themselves.
func (r *roll) awaitNext(ctx context.Context) (batch []target, err error) {
	var awaited string
	err = api.PollUntil(ctx, watchEvery, func() (bool, error) {
		snap, err := r.recheck(ctx)
		if err != nil {
			return false, err
		}
		if err := r.rules.Claim(ctx); err != nil {
			return false, err
		}
		machines, mayGo := r.rules.Next(r.skip)
		batch = snap.targets(machines...)
		if !mayGo && namesOf(batch) != awaited {
			awaited = namesOf(batch)
			r.printf("waiting for other servers that are in slow start or suspect before draining %s", awaited)
		}
		return mayGo, nil
	})
	return batch, err
}

func (r *roll) skip(machine []history.Subject, keptOutBy model.Owner) {
	name := labelOf(machine[0])
	r.skipped = append(r.skipped, name)
	if keptOutBy == "" {
		r.printf("skipping %s: it is no longer among the selected servers", name)
		return
	}
	r.printf("skipping %s: it is kept out by %s", name, keptOutBy)
}

// watchEvery is how often the status is read during [Options.Delay] or a slow start.
const watchEvery = time.Second

var errDelayOver = errors.New("the delay is over")

// watch waits for the delay, and fails as soon as an updated server stops serving. It does not drain that server:
// if a shared database is the cause, all servers are down, and must be free to return.
func (r *roll) watch(ctx context.Context) error {
	recheck := func() (bool, error) {
		_, err := r.recheck(ctx)
		return false, err
	}
	if r.Delay > 0 {
		r.printf("watching the updated servers for %v", r.Delay)
		delay, cancel := context.WithTimeoutCause(ctx, r.Delay, errDelayOver)
		defer cancel()
		if err := api.PollUntil(delay, watchEvery, recheck); !errors.Is(err, errDelayOver) {
			return err
		}
	}
	_, err := r.awaitSuspects(ctx)
	return err
}

// awaitSuspects is recheck, but first waits while the roll depends on a suspect.
func (r *roll) awaitSuspects(ctx context.Context) (snap snapshot, err error) {
	err = api.PollUntil(ctx, watchEvery, func() (bool, error) {
		snap, err = r.recheck(ctx)
		return err == nil && !r.rules.AwaitsSuspect(), err
	})
	return snap, err
}

// recheck returns the present state, unless the roll must not continue.
func (r *roll) recheck(ctx context.Context) (snapshot, error) {
	snap, err := r.reread(ctx)
	if err != nil {
		return snap, err
	}
	return snap, r.checkMayContinue(snap)
}

// checkMayContinue returns why the roll must not update another server, by the reading that was observed last.
func (r *roll) checkMayContinue(snap snapshot) error {
	if err := r.rules.CheckAlone(snap.group); err != nil {
		return err
	}
	if s, what := r.rules.Lapse(); what != "" {
		return fmt.Errorf("%s in %s %s\nrun the roll again with a fixed or the previous release",
			labelOf(s), cmp.Or(s.Name, s.Service), what)
	}
	if r.Local {
		return nil
	}
	return snap.checkHasClients(r.touched)
}

func (r *roll) printf(format string, args ...any) {
	fmt.Fprintf(r.Progress, format+"\n", args...)
}

// plan notes which servers the roll is for, and returns an error if it must not begin.
func (r *roll) plan(snap snapshot) error {
	var available, keptOut []target
	r.rules.Preview(
		func(batch [][]history.Subject) { available = append(available, snap.targets(batch...)...) },
		func(machine []history.Subject, _ model.Owner) { keptOut = append(keptOut, snap.targets(machine)...) },
	)
	r.planned = len(available) + len(keptOut)
	for _, s := range serversOf(slices.Concat(available, keptOut)) {
		r.touched[s.Service.Service] = true
	}
	return cmp.Or(r.checkMayContinue(snap), snap.checkNoneLost(), r.checkSelection(available, keptOut))
}

// checkSelection returns an error unless some servers can be updated safely.
func (r *roll) checkSelection(available, keptOut []target) error {
	unchecked := slices.DeleteFunc(slices.Clone(available), func(t target) bool { return len(t.Checks) > 0 })
	switch {
	case r.planned == 0:
		return fmt.Errorf("%s has no servers, or none with the given tags", r.Service)
	case len(available) == 0:
		return fmt.Errorf("no server can be updated, because others keep them out of rotation: %s; see luavs status",
			namesOf(keptOut))
	case len(unchecked) > 0 && !r.Unchecked:
		return fmt.Errorf("no health check would detect a broken release on %s; "+
			"add a check, or pass --unchecked if the command verifies the server", namesOf(unchecked))
	}
	return nil
}

// describe prints what the roll would do.
func (r *roll) describe(snap snapshot) {
	r.rules.Preview(func(batch [][]history.Subject) { r.describeBatch(snap, snap.targets(batch...)) }, r.skip)
	r.printf("dry run: nothing was changed; each drain would have to keep %s of the %d servers in rotation",
		r.rules.KeepOf(snap.service.Service), len(snap.service.Servers))
}

func (r *roll) describeBatch(snap snapshot, batch []target) {
	r.printf("would update %s", namesOf(batch))
	for _, t := range batch {
		for _, s := range t.elsewhere {
			r.printf("  and drain %s in %s", s.Addr, s.Service.Name)
		}
		if t.hasPrimary(snap) {
			r.printf("  WARNING %v is a primary, and would be updated in place unless the command switches over "+
				"when LUAVS_SERVER_PRIMARY is true", t)
		}
	}
}
