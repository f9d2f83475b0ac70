package roll

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"luavs/cmd/luavs/internal/poll"
	"luavs/engine"
	"luavs/engine/model"
)

// A reserve is what one virtual server has left without a batch.
type reserve struct {
	service     *engine.ServiceStatus
	keep        int
	full        int // servers in rotation that count for keep
	inSlowStart int // those that do not count yet
}

// reserves returns one for each virtual server in which a batch had clients. As for a drain, the others do not count.
func (r *roll) reserves(at site, batch []target) (all []reserve) {
	for _, group := range byService(serversOf(batch)) {
		before := group[0].Service
		now := at.find(before.Service)
		if now == nil || !now.Settled || !slices.ContainsFunc(group, Server.isInRotation) {
			continue
		}
		keep, _ := model.ParseReserve(r.keepOf(before, cmp.Or(r.Keep, before.Keep, DefaultKeep))) // the drain reports an invalid one
		left, leaving := reserve{service: now, keep: keep.Of(len(before.Servers))}, addrsOf(group)
		for _, s := range at.serversOf(now) {
			switch _, isLeaving := slices.BinarySearch(leaving, s.Addr); {
			case isLeaving || !s.isInRotation():
			case s.InSlowStart:
				left.inSlowStart++
			default:
				left.full++
			}
		}
		all = append(all, left)
	}
	return all
}

// needsSlowStart reports whether a virtual server will have enough servers without a batch, but only when some have
// finished their slow start.
func (r *roll) needsSlowStart(at site, batch []target) bool {
	return slices.ContainsFunc(r.reserves(at, batch), func(left reserve) bool {
		return left.full < left.keep && left.full+left.inSlowStart >= left.keep
	})
}

// awaitSlowStart waits while [roll.needsSlowStart]. It needs no timeout, because a slow start ends by itself.
func (r *roll) awaitSlowStart(ctx context.Context, batch []target) error {
	r.printf("waiting for the slow start of other servers before draining %s", namesOf(batch))
	return poll.Until(ctx, watchEvery, func() (bool, error) {
		at, err := r.look(ctx)
		return err == nil && !r.needsSlowStart(at, batch), err
	})
}

// checkKeep returns an error if too few servers are left, because others have failed while a batch was draining.
func (r *roll) checkKeep(at site, batch []target) error {
	for _, left := range r.reserves(at, batch) {
		if left.full < left.keep {
			return fmt.Errorf("%s has only %d of %d servers in rotation at full weight after the drain, but keep is %d; repair the others, and run the roll again",
				cmp.Or(left.service.Name, left.service.Service), left.full, len(left.service.Servers), left.keep)
		}
	}
	return nil
}
