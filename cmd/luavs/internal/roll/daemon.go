package roll

import (
	"cmp"
	"context"
	"slices"

	"luavs/cmd/luavs/internal/poll"
	"luavs/engine"
)

// A Daemon is what a roll needs of luavs run. Its methods may be called concurrently.
type Daemon interface {
	Status(context.Context) (engine.Status, error)
	Order(context.Context, engine.Order) ([]engine.Ordered, error)

	// WaitDrained returns when a drained server can be stopped.
	WaitDrained(context.Context, engine.Ordered) error

	// WaitHealthy returns when a resumed server has passed its checks. The error says why it has not.
	WaitHealthy(context.Context, engine.Ordered) error
}

// persist calls a request, which must be safe to repeat, and outlasts a restart of the daemon.
func (r *roll) persist(ctx context.Context, request func() error) error {
	daemon := poll.Reconnector{IsReady: r.isReady, OnAway: func() { r.printf("waiting for the daemon") }}
	return daemon.Persist(ctx, request)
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

// drain takes servers out of rotation. Each virtual server gets an order of its own, because their values
// of keep may differ.
func (r *roll) drain(ctx context.Context, o engine.Order, servers []Server) (drained []engine.Ordered, err error) {
	keep := o.Keep
	for _, group := range byService(servers) {
		service := group[0].Service
		o.Do, o.Service, o.Servers = engine.DoDrain, service.Service, new(addrsOf(group))
		o.Keep = cmp.Or(keep, service.Keep, DefaultKeep)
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

// release ends the drains that an owner has on servers, if any.
func (r *roll) release(ctx context.Context, owner string, servers []Server) error {
	return r.persist(ctx, func() error {
		at, err := r.read(ctx)
		if err != nil {
			return err
		}
		for _, s := range at.servers {
			if !s.isHeldBy(owner) || !slices.ContainsFunc(servers, s.is) {
				continue
			}
			resume := engine.Order{Do: engine.DoResume, Service: s.Service.Service, Server: s.Addr, Owner: owner}
			if _, err := r.daemon.Order(ctx, resume); err != nil {
				return err
			}
		}
		return nil
	})
}
