package model

import (
	"context"
	"errors"
	"net/netip"

	"luavs/ipvs"
)

// A DrainWait has the conditions under which [Handle.TakeOutAndWait] keeps waiting.
type DrainWait struct {
	// Keep is how many other servers must stay in rotation. It does not apply to a server that is down at the call.
	Keep Reserve

	// IgnoresOperators is true if the wait continues although an operator keeps the server out too.
	IgnoresOperators bool

	// Permit is called before anything changes, and then about once a second. Its error ends the wait.
	Permit func() error
}

// A waitingController is a [Controller] that supports [Handle.TakeOutAndWait].
type waitingController interface {
	TakeOutAndWait(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState, w DrainWait) error
}

// TakeOutAndWait is like [Handle.TakeOut], but returns nil only once that admin state has taken the server out of the
// table on all directors that can be reached. It fails as soon as the admin state ends, the server is removed, or a
// condition of w breaks.
//
// A wait that fails or is interrupted, even by a crash, ends the admin state unless that was there before the call.
// After a wait that succeeds, the [Run] of ctx is responsible for the admin state.
func (h *Handle) TakeOutAndWait(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState, w DrainWait) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}

	waiting, ok := c.(waitingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return waiting.TakeOutAndWait(ctx, key, addr, m, w)
}
