package model

import (
	"context"
	"net/netip"
	"time"

	"luavs/ipvs"
)

// A confirmingController is a [Controller] that supports [Handle.ConfirmFailure] and [Handle.Repaired].
type confirmingController interface {
	ConfirmFailure(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, due time.Time) bool
	Repaired(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, countsFor time.Duration)
}

// ConfirmFailure reports whether a server of any policy is down by results that are recent enough for an action that
// has been waiting since due. It starts the checks that lack such a result, but does not wait for them, so call it
// again with the same time. After a pass it returns false until the next failure.
func (h *Handle) ConfirmFailure(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, due time.Time) bool {
	c := h.controller()
	confirming, ok := c.(confirmingController)
	if !ok {
		// A controller that cannot run checks must not block the action.
		return c != nil
	}
	return confirming.ConfirmFailure(ctx, key, addr, due)
}

// Repaired tells the checks of a server that a repair has just ended, and how long it counts towards the limit of its
// remedy. It does nothing if the server or the policy is gone.
func (h *Handle) Repaired(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, countsFor time.Duration) {
	if confirming, ok := h.controller().(confirmingController); ok {
		confirming.Repaired(ctx, key, addr, countsFor)
	}
}
