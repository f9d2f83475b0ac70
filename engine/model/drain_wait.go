package model

import (
	"context"
	"errors"
	"net/netip"

	"luavs/ipvs"
)

// A DrainWait has the conditions under which [Handle.MarkAndWait] keeps waiting.
type DrainWait struct {
	// Keep is how many other servers must stay in rotation. It does not apply to a server that is down at the call.
	Keep Reserve

	// IgnoresOperators is true if the wait continues although an operator keeps the server out too.
	IgnoresOperators bool

	// Permit is called before anything changes, and then about once a second. Its error ends the wait.
	Permit func() error
}

// A waitingController is a [Controller] that supports [Handle.MarkAndWait].
type waitingController interface {
	MarkAndWait(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark, w DrainWait) error
}

// MarkAndWait is like [Handle.Mark], but returns nil only once that mark has taken the server out of the table on all
// directors that can be reached. It fails as soon as the mark ends, the server is removed, or a condition of w breaks.
//
// A wait that fails or is interrupted, even by a crash, ends the mark unless that was there before the call. After a
// wait that succeeds, the [Run] of ctx is responsible for the mark.
func (h *Handle) MarkAndWait(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark, w DrainWait) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}

	waiting, ok := c.(waitingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return waiting.MarkAndWait(ctx, key, addr, m, w)
}
