package roll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"luavs/cmd/luavs/await"
	"luavs/engine/control/request"
	"luavs/engine/status"
)

// cleanupTimeout limits how long a roll that has stopped tries to record that in the daemon.
const cleanupTimeout = 10 * time.Second

// updateBatch updates servers concurrently, and returns those that are healthy afterwards. The others
// stay out of rotation, unless the command has not run on them.
func (r *roll) updateBatch(ctx context.Context, batch []target) (healthy []target, err error) {
	drained, err := r.drain(ctx, r.drainCommand(), serversOf(batch))
	if err != nil {
		cause := cmp.Or(context.Cause(ctx), err)
		return nil, r.abandon(ctx, batch, fmt.Errorf("%s could not be drained: %w", namesOf(batch), cause))
	}
	snap, err := r.awaitDrained(ctx, batch, r.drainTimeout(drained))
	if err == nil && r.rules.AwaitsSuspect() {
		snap, err = r.awaitSuspects(ctx)
	}
	if err != nil {
		return nil, r.abandon(ctx, batch, err)
	}
	if err := r.rules.BeginUpdate(); err != nil {
		const format = "the update of %s did not begin: %w; repair the others, and run the roll again"
		return nil, r.abandon(ctx, batch, fmt.Errorf(format, namesOf(batch), err))
	}
	failures := targetErrors{}
	r.runUpdates(ctx, snap, batch, failures)

	updated := failures.succeeded(batch)
	for _, t := range updated {
		r.printf("%v: resuming, waiting for its health checks", t)
	}
	unhealthy, replicas := r.recover(ctx, updated)
	failures.addWaits(updated, unhealthy)

	healthy = failures.succeeded(batch)
	for _, t := range healthy {
		r.printf("%v: healthy", t)
	}
	if len(failures) > 0 {
		return healthy, r.stopAt(ctx, batch, failures)
	}
	if err := unhealthy.Of(replicas); err != nil {
		return healthy, fmt.Errorf("a replica did not recover from the update of %s: %w", namesOf(batch), err)
	}
	return healthy, nil
}

// drainCommand returns the options of the drain for an update.
func (r *roll) drainCommand() request.Command {
	return request.Command{
		Owner: r.owner, Why: cmp.Or(r.Why, "rolling deploy"),
		Deadline: r.Deadline, Sessions: r.Sessions, Grace: r.Timeout.String(),
	}
}

// targetErrors has the errors of the targets of a batch that have failed.
type targetErrors map[status.ServerKey]error

// addWaits adds an error for each target that has a server that did not recover.
func (errs targetErrors) addWaits(targets []target, failures await.Failures) {
	for _, t := range targets {
		var all []error
		for _, k := range keysOf(t.servers()) {
			all = append(all, explainWait(failures[k]))
		}
		if err := errors.Join(all...); err != nil {
			errs[t.Key()] = err
		}
	}
}

// explainWait returns the failure of a wait for one server, to follow the name of that server. It returns nil for nil.
func explainWait(failure error) error {
	var timeout await.Timeout
	switch {
	case failure == nil:
		return nil
	case errors.As(failure, &timeout):
		return fmt.Errorf("it did not come back before the timeout; in %s %s", timeout.Service, timeout.Pending)
	}
	return fmt.Errorf("it did not come back: %w", failure)
}

// succeeded returns the targets that have not failed.
func (errs targetErrors) succeeded(targets []target) []target {
	return slices.DeleteFunc(slices.Clone(targets), func(t target) bool { return errs[t.Key()] != nil })
}

// drainTimeout prints the warnings of drains, and returns how long to wait for them.
func (r *roll) drainTimeout(drained []request.Result) time.Duration {
	var untilCutOff time.Duration
	for _, d := range drained {
		if !d.Until.IsZero() {
			untilCutOff = max(untilCutOff, time.Until(d.Until))
		}
		if d.Warning != "" {
			r.printf("WARNING %s", d.Warning)
		}
	}
	return untilCutOff + r.Timeout
}

// awaitDrained waits until the servers can be stopped, and returns the last reading. A drain can take long, so each
// reading also checks that the roll may continue. Of two rolls that drain at the same moment, at least one thus sees
// the other.
func (r *roll) awaitDrained(ctx context.Context, batch []target, timeout time.Duration) (snap snapshot, err error) {
	wait, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var halt error
	read := func(ctx context.Context) (await.Reading, error) {
		now, err := r.observe(ctx)
		if err != nil {
			return await.Reading{}, err
		}
		snap = now
		halt = r.checkMayContinue(now)
		return snap.reading, halt
	}
	keys := keysOf(serversOf(batch))
	failures := await.Wait{Read: read, Goal: r.drained, Daemon: r.reconnector()}.For(wait, keys)
	undrained := failures.Of(keys)
	if halt != nil || undrained == nil {
		return snap, halt
	}
	hasDrained := func(t target) bool { return failures.Of(keysOf(t.servers())) == nil }
	late := slices.DeleteFunc(slices.Clone(batch), hasDrained)
	err = fmt.Errorf("%s did not drain, so the command was not run: %w",
		namesOf(late), cmp.Or(context.Cause(ctx), undrained))
	if errors.Is(wait.Err(), context.DeadlineExceeded) && r.Deadline == "" {
		err = fmt.Errorf("%w\npass --deadline to cut off connections that stay open", err)
	}
	return snap, err
}

// drained says why a server has not drained yet, or returns "".
func (r *roll) drained(s await.Server) (pending string, err error) {
	goal := await.RemovedEverywhere
	if r.Local {
		goal = await.RemovedHere
	}
	pending, err = goal(s)
	if errors.Is(err, await.ErrDrainUnknown) {
		return "", fmt.Errorf("%w; if only this director gets traffic, pass --local", err)
	}
	if pending != "" && s.Active > 0 { // unlike luavs drain, a roll ends the drain when it gives up
		pending = fmt.Sprintf("its active connections (%d) have not closed", s.Active)
	}
	return pending, err
}

// runUpdates runs the command for drained servers concurrently, and adds its failures.
func (r *roll) runUpdates(ctx context.Context, snap snapshot, drained []target, failures targetErrors) {
	errs := make([]error, len(drained))
	var updates sync.WaitGroup
	for _, t := range drained {
		r.printf("%v: drained, running the command", t)
	}
	for i, t := range drained {
		updates.Go(func() { errs[i] = r.runUpdate(ctx, t.forUpdate(snap)) })
	}
	updates.Wait()
	for i, t := range drained {
		if errs[i] != nil {
			failures[t.Key()] = fmt.Errorf("the command failed: %w", errs[i])
		}
	}
}

func (r *roll) runUpdate(ctx context.Context, s Server) error {
	ctx, cancel := context.WithTimeoutCause(ctx, r.Timeout, fmt.Errorf("it did not finish within %v", r.Timeout))
	defer cancel()
	if err := r.Update(ctx, s); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// stopAt leaves the failed servers of a batch out of rotation, and returns the error that says so.
func (r *roll) stopAt(ctx context.Context, batch []target, failures targetErrors) error {
	var failed []target
	var errs []error
	for _, t := range batch {
		if err := failures[t.Key()]; err != nil {
			failed = append(failed, t)
			errs = append(errs, fmt.Errorf("%v: %w", t, cmp.Or(context.Cause(ctx), err)))
		}
	}
	return errors.Join(append(errs, r.leaveOut(ctx, failed))...)
}

// abandon resumes a batch that the command has not touched. The daemon may have applied a drain although no reply
// arrived.
func (r *roll) abandon(ctx context.Context, batch []target, cause error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	if err := r.release(ctx, r.owner, serversOf(batch)); err != nil {
		return errors.Join(cause, r.unknownState(batch, err))
	}
	return cause
}

// leaveOut passes servers to the owner [Stopped], even those that were already resumed: one that only
// passes its checks now and then must not get clients. It returns an error that says what is out.
func (r *roll) leaveOut(ctx context.Context, failed []target) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	snap, err := r.reread(ctx)
	if err != nil {
		return r.unknownState(failed, err)
	}
	owners := snap.owners()
	isForgotten := func(s Server) bool { return !snap.reading.Servers[s.Key()].IsListed() && len(owners[s.Key()]) == 0 }
	servers := slices.DeleteFunc(serversOf(failed), isForgotten)
	if len(servers) == 0 {
		return nil
	}
	_, err = r.drain(ctx, request.Command{Owner: Stopped, Keep: "0", Why: r.rules.StoppedWhy()}, servers)
	if err == nil {
		err = r.release(ctx, r.owner, servers)
	}
	if err != nil {
		return r.unknownState(failed, err)
	}
	return fmt.Errorf("still out of rotation: %s\n"+
		"run the roll again to retry these servers first, or release them with: %s",
		namesOf(failed), resumeLine(Stopped, addrsOf(servers)...))
}

func (r *roll) unknownState(batch []target, cause error) error {
	return fmt.Errorf("%w\npossibly still out of rotation: %s\nsee luavs status, then: %s",
		cause, namesOf(batch), resumeLine(r.owner, addrsOf(serversOf(batch))...))
}
