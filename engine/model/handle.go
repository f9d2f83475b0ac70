package model

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"
	"time"

	"luavs/engine/model/history"
	"luavs/ipvs"
)

// The code of a policy reaches its loop only through a [Handle], which forwards each call while that policy is active.

// ErrNotInForce is returned by a [Handle] whose policy is not active yet, or has been replaced.
var ErrNotInForce = errors.New("this policy is not active")

// A Controller is the running loop of a policy, to which a [Handle] forwards its calls. Each method is documented at
// the method of Handle with the same name.
//
// Other programs may implement this interface, so it cannot gain methods. Later additions are optional interfaces,
// such as [KeepingController].
type Controller interface {
	AtHand(key ipvs.ServiceKey) *ServiceView
	View(key ipvs.ServiceKey) (*ServiceView, error)
	Start(ctx context.Context, j Job) (cancel func(), err error)
	SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error
	Decide(ctx context.Context, key ipvs.ServiceKey) error
	TakeOut(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState) error
	Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error
	Add(ctx context.Context, key ipvs.ServiceKey, m DynamicServer) error
	Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error
}

// A KeepingController is a [Controller] that supports [Handle.TakeOutKeeping].
type KeepingController interface {
	TakeOutKeeping(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState, keep Reserve) error
}

// A RecordingController is a [Controller] that supports [Handle.Record].
type RecordingController interface {
	Record(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind history.Kind, reason string) error
}

// A resumingController is a [Controller] that supports [Handle.ResumeAdminStates].
type resumingController interface {
	ResumeAdminStates(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r Resumption) ([]AdminState, error)
}

// A Handle lets the code of a policy call the policy's loop from any goroutine. Its methods return [ErrNotInForce]
// unless the policy is active, or is finishing its runs after a reload; see [LastingWork].
type Handle struct {
	// To is nil while the policy is not active. Set it with Connect.
	To atomic.Pointer[Controller]

	disconnected atomic.Bool
	preview      atomic.Pointer[PreviewViews]
}

// Connect forwards all further calls to c. A nil c disconnects the handle, which marks the policy as stopped.
func (h *Handle) Connect(c Controller) {
	if c == nil {
		h.disconnected.Store(true)
		h.To.Store(nil)
		return
	}
	h.To.Store(&c)
}

// Over reports whether the policy has been stopped, or replaced with no run left to finish.
func (h *Handle) Over() bool { return h.disconnected.Load() }

// controller returns the connected controller, or nil if the policy is not active.
func (h *Handle) controller() Controller {
	c := h.To.Load()
	if c == nil {
		return nil
	}
	return *c
}

// PreviewViews returns the view of a service during a dry run of its policy, or nil if there is no such service.
// Any goroutine may call it.
type PreviewViews func(ipvs.ServiceKey) *ServiceView

// ShowPreview makes [Handle.View] answer from views until end is called. That lets the code of an inactive policy
// read its services during a dry run, while it can still change nothing.
func (h *Handle) ShowPreview(views PreviewViews) (end func()) {
	h.preview.Store(&views)
	return func() { h.preview.Store(nil) }
}

// AtHand returns the current view of a service if the loop has one ready, and nil otherwise. It never blocks.
func (h *Handle) AtHand(key ipvs.ServiceKey) *ServiceView {
	c := h.controller()
	if c == nil {
		return nil
	}
	return c.AtHand(key)
}

// View returns the current view of a service. It may have to wait for the loop to build one.
func (h *Handle) View(key ipvs.ServiceKey) (*ServiceView, error) {
	if c := h.controller(); c != nil {
		return c.View(key)
	}

	previewOf := h.preview.Load()
	if previewOf == nil {
		return nil, ErrNotInForce
	}
	view := (*previewOf)(key)
	if view == nil {
		return nil, ErrNotInForce
	}
	return view, nil
}

// Start schedules a job until the policy stops or cancel is called.
func (h *Handle) Start(ctx context.Context, j Job) (cancel func(), err error) {
	c := h.controller()
	if c == nil {
		return nil, ErrNotInForce
	}
	return c.Start(ctx, j)
}

// SetWeight sets the configured weight of a server. It returns once the change has been sent to the kernel, but does
// not wait for a policy function that has to decide first.
func (h *Handle) SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.SetWeight(ctx, key, addr, weight)
}

// Decide requests a new call of the service's policy function.
func (h *Handle) Decide(ctx context.Context, key ipvs.ServiceKey) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.Decide(ctx, key)
}

// TakeOut drains a server or puts it in maintenance on behalf of m.Owner. If m has no Kind, it removes that owner's
// [AdminState] instead. It returns once the change is saved.
func (h *Handle) TakeOut(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.TakeOut(ctx, key, addr, m)
}

// TakeOutKeeping is like [Handle.TakeOut], but if fewer servers than keep would stay in rotation, it changes nothing and
// returns an error that matches [ErrKeep].
func (h *Handle) TakeOutKeeping(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m AdminState, keep Reserve,
) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	if keep == (Reserve{}) {
		return c.TakeOut(ctx, key, addr, m)
	}

	keeping, ok := c.(KeepingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return keeping.TakeOutKeeping(ctx, key, addr, m, keep)
}

// Resume removes the policy's own admin state from a server. If there is none, it removes that of an operator or a
// source. It returns once the change is saved.
func (h *Handle) Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.Resume(ctx, key, addr)
}

// A Resumption selects the admin states that [Handle.ResumeAdminStates] removes. The first of Owner, All and OwnOnly
// that is set applies. If none is set, it selects the same admin states as [Handle.Resume].
type Resumption struct {
	// Owner selects only the admin state of this owner.
	Owner Owner

	// All selects the admin states that an operator's "luavs resume" would remove.
	All bool

	// OwnOnly selects only the admin states of [OwnerPolicy] and [OwnerRemedy] that have no name.
	OwnOnly bool

	// Where is the position of the call in the policy's source, which the event history shows.
	Where string

	// Why is the policy's reason for the event history. It may be empty.
	Why string
}

// ResumeAdminStates removes the selected admin states from a server. Once the change is saved, it returns the remaining
// admin states.
func (h *Handle) ResumeAdminStates(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r Resumption,
) ([]AdminState, error) {
	c := h.controller()
	if c == nil {
		return nil, ErrNotInForce
	}

	resuming, ok := c.(resumingController)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return resuming.ResumeAdminStates(ctx, key, addr, r)
}

// Add adds a server to a service, or updates one that was added before.
func (h *Handle) Add(ctx context.Context, key ipvs.ServiceKey, m DynamicServer) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.Add(ctx, key, m)
}

// Remove removes a server that [Handle.Add] has added.
func (h *Handle) Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}
	return c.Remove(ctx, key, addr)
}

// Record adds an entry about a server to the event history. If addr is zero, the entry is about the service, and if
// key is zero too, it is about the policy.
func (h *Handle) Record(
	ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind history.Kind, reason string,
) error {
	c := h.controller()
	if c == nil {
		return ErrNotInForce
	}

	recording, ok := c.(RecordingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return recording.Record(ctx, key, addr, kind, reason)
}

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
