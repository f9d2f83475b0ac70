package roll

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status"
)

// A Daemon is what a roll needs of luavs run.
type Daemon interface {
	Status(context.Context) (status.Status, error)
	Command(context.Context, request.Command) ([]request.Result, error)
}

func (r *roll) reconnector() api.Reconnector {
	return api.Reconnector{IsReady: r.isReady, OnAway: func() { r.printf("waiting for the daemon") }}
}

// retry repeats a request while the daemon restarts. The request must be idempotent.
func (r *roll) retry(ctx context.Context, request func() error) error {
	return r.reconnector().Persist(ctx, request)
}

// isReady reports whether the daemon responds and has loaded the virtual server.
func (r *roll) isReady(ctx context.Context) bool {
	snap, err := r.read(ctx)
	return err == nil && snap.service.Settled
}

func (r *roll) read(ctx context.Context) (snapshot, error) {
	status, err := r.daemon.Status(ctx)
	if err != nil {
		return snapshot{}, err
	}
	return snapshotOf(status, r.Service)
}

// observe reads the status, and passes it to the rules.
func (r *roll) observe(ctx context.Context) (snapshot, error) {
	snap, err := r.read(ctx)
	if err == nil {
		r.rules.Observe(ctx, snap.drainable(r.Options))
	}
	return snap, err
}

// reread is like observe, but waits for a daemon that is restarting.
func (r *roll) reread(ctx context.Context) (snap snapshot, err error) {
	err = r.retry(ctx, func() (err error) {
		snap, err = r.observe(ctx)
		if err == nil && !snap.service.Settled {
			return fmt.Errorf("the policy has made no decision for %s yet", r.Service)
		}
		return err
	})
	return snap, cmp.Or(context.Cause(ctx), err)
}

// sendCommand sends a command that is for a whole virtual server.
func (r *roll) sendCommand(ctx context.Context, verb, service string) error {
	_, err := r.daemon.Command(ctx, request.Command{Do: verb, Service: service, Owner: r.owner})
	return err
}

// drain takes servers out of rotation. Each virtual server gets a command of its own, because their values
// of keep may differ.
func (r *roll) drain(ctx context.Context, cmd request.Command, servers []Server) (drained []request.Result, err error) {
	cmd.Do = request.DoDrain
	keep := cmd.Keep
	for _, group := range byService(servers) {
		cmd.Service = group[0].Service.Service
		cmd.Servers = addrsOf(group)
		cmd.Keep = cmp.Or(keep, r.rules.KeepOf(cmd.Service))
		err := r.retry(ctx, func() error {
			changed, err := r.daemon.Command(ctx, cmd)
			drained = append(drained, changed...)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return drained, nil
}

// release ends the drains that an owner has on servers, if any.
func (r *roll) release(ctx context.Context, owner string, servers []Server) error {
	return r.retry(ctx, func() error {
		snap, err := r.read(ctx)
		if err != nil {
			return err
		}
		return r.resume(ctx, snap, owner, servers)
	})
}

// resume ends the drains that an owner has on servers according to a snapshot.
func (r *roll) resume(ctx context.Context, snap snapshot, owner string, servers []Server) error {
	owners := snap.owners()
	isFree := func(s Server) bool { return !slices.Contains(owners[s.Key()], ownerNamed(owner)) }
	held := slices.DeleteFunc(slices.Clone(servers), isFree)
	for _, group := range byService(held) {
		service := group[0].Service.Service
		cmd := request.Command{Do: request.DoResume, Service: service, Servers: addrsOf(group), Owner: owner}
		if _, err := r.daemon.Command(ctx, cmd); err != nil {
			return fmt.Errorf("it could not be resumed: %w", err)
		}
	}
	return nil
}
