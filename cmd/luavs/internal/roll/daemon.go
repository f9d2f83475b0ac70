package roll

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"luavs/cmd/luavs/internal/poll"
	"luavs/engine"
	"luavs/engine/model"
)

// A Daemon is what a roll needs of luavs run.
type Daemon interface {
	Status(context.Context) (engine.Status, error)
	Order(context.Context, engine.Order) ([]engine.Ordered, error)
}

func (r *roll) reconnector() poll.Reconnector {
	return poll.Reconnector{IsReady: r.isReady, OnAway: func() { r.printf("waiting for the daemon") }}
}

// persist calls a request, which must be safe to repeat, and outlasts a restart of the daemon.
func (r *roll) persist(ctx context.Context, request func() error) error {
	return r.reconnector().Persist(ctx, request)
}

// isReady reports whether the daemon responds and has loaded the virtual server.
func (r *roll) isReady(ctx context.Context) bool {
	at, err := r.read(ctx)
	return err == nil && at.service.Settled
}

func (r *roll) read(ctx context.Context) (site, error) {
	status, err := r.daemon.Status(ctx)
	if err != nil {
		return site{}, err
	}
	return siteOf(status, r.Service)
}

// reread is read for a roll that has begun. It outlasts a restart of the daemon.
func (r *roll) reread(ctx context.Context) (at site, err error) {
	err = r.persist(ctx, func() (err error) {
		at, err = r.read(ctx)
		if err == nil && !at.service.Settled {
			return fmt.Errorf("the policy has made no decision for %s yet", r.Service)
		}
		return err
	})
	return at, cmp.Or(context.Cause(ctx), err)
}

// drain takes servers out of rotation. Each virtual server gets an order of its own, because their values
// of keep may differ.
func (r *roll) drain(ctx context.Context, o engine.Order, servers []Server) (drained []engine.Ordered, err error) {
	keep := o.Keep
	for _, group := range byService(servers) {
		service := group[0].Service
		o.Do, o.Service, o.Servers = engine.DoDrain, service.Service, new(addrsOf(group))
		o.Keep = r.keepOf(service, cmp.Or(keep, service.Keep, DefaultKeep))
		err := r.persist(ctx, func() error {
			changed, err := r.daemon.Order(ctx, o)
			drained = append(drained, changed...)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return drained, nil
}

// keepOf returns the keep of a drain. A percentage must not shrink when a source drops dead servers.
func (r *roll) keepOf(service *engine.ServiceStatus, keep string) string {
	reserve, err := model.ParseReserve(keep)
	if initial := r.sizes[service.Service]; err == nil && len(service.Servers) < initial {
		return strconv.Itoa(reserve.Of(initial))
	}
	return keep
}

// release ends the drains that an owner has on servers, if any.
func (r *roll) release(ctx context.Context, owner string, servers []Server) error {
	return r.persist(ctx, func() error {
		at, err := r.read(ctx)
		if err != nil {
			return err
		}
		return r.resume(ctx, at, owner, servers)
	})
}

// resume is release by one reading of the status.
func (r *roll) resume(ctx context.Context, at site, owner string, servers []Server) error {
	owners := at.owners()
	held := slices.DeleteFunc(slices.Clone(servers), func(s Server) bool { return !slices.Contains(owners[s.Key()], ownerNamed(owner)) })
	for _, group := range byService(held) {
		o := engine.Order{Do: engine.DoResume, Service: group[0].Service.Service, Servers: new(addrsOf(group)), Owner: owner}
		if _, err := r.daemon.Order(ctx, o); err != nil {
			return fmt.Errorf("it could not be resumed: %w", err)
		}
	}
	return nil
}
