package model

import (
	"context"
	"errors"
	"net/netip"
	"sync/atomic"

	"luavs/engine/journal"
	"luavs/ipvs"
)

// ErrNotInForce is the error of a Handle whose policy is not active yet or has been replaced.
var ErrNotInForce = errors.New("this policy is not active")

// A Controller is the running policy behind a Handle.
type Controller interface {
	AtHand(key ipvs.ServiceKey) *ServiceView
	View(key ipvs.ServiceKey) (*ServiceView, error)
	Start(ctx context.Context, j Job) (cancel func(), err error)
	SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error
	Decide(ctx context.Context, key ipvs.ServiceKey) error
	Mark(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark) error
	Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error
	Add(ctx context.Context, key ipvs.ServiceKey, m Member) error
	Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error
}

// A KeepingController is a Controller that can refuse a mark. The methods of Controller are released and cannot grow.
type KeepingController interface {
	MarkKeeping(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark, keep Reserve) error
}

// A RecordingController is a Controller that can add to the event history.
type RecordingController interface {
	Record(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind journal.Kind, reason string) error
}

// A resumingController is a Controller that can choose which marks a resume ends.
type resumingController interface {
	ResumeMarks(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r Resumption) ([]Mark, error)
}

// A Handle lets the code of a policy reach its loop. Its methods return [ErrNotInForce] unless the
// policy is active.
type Handle struct {
	To      atomic.Pointer[Controller] // nil: the policy is not active
	over    atomic.Bool
	preview atomic.Pointer[PreviewViews]
}

// Over reports whether the policy was active and is not any more.
func (h *Handle) Over() bool { return h.over.Load() }

// Connect has calls reach the running policy; nil ends that for good.
func (h *Handle) Connect(c Controller) {
	if c == nil {
		h.over.Store(true)
		h.To.Store(nil)
		return
	}
	h.To.Store(&c)
}

// PreviewViews returns the view that a preview has of a service, or nil. Any goroutine may call it.
type PreviewViews func(ipvs.ServiceKey) *ServiceView

// ShowPreview lets the code of a policy that is not active read its services, until end is called. It can still
// change nothing.
func (h *Handle) ShowPreview(views PreviewViews) (end func()) {
	h.preview.Store(&views)
	return func() { h.preview.Store(nil) }
}

// AtHand returns the present view of a service if there is one already, or nil. It never waits.
func (h *Handle) AtHand(key ipvs.ServiceKey) *ServiceView {
	if c := h.To.Load(); c != nil {
		return (*c).AtHand(key)
	}
	return nil
}

// View returns the present view of a service. It may wait for the loop.
func (h *Handle) View(key ipvs.ServiceKey) (*ServiceView, error) {
	if c := h.To.Load(); c != nil {
		return (*c).View(key)
	}
	if views := h.preview.Load(); views != nil {
		if v := (*views)(key); v != nil {
			return v, nil
		}
	}
	return nil, ErrNotInForce
}

// Start schedules a job, which ends with the policy, or when cancel is called.
func (h *Handle) Start(ctx context.Context, j Job) (cancel func(), err error) {
	if c := h.To.Load(); c != nil {
		return (*c).Start(ctx, j)
	}
	return nil, ErrNotInForce
}

// SetWeight sets the weight of a server, as rs.weight = 3 does in Lua. It returns once the kernel was
// given the change, unless a policy function has yet to decide.
func (h *Handle) SetWeight(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, weight int) error {
	if c := h.To.Load(); c != nil {
		return (*c).SetWeight(ctx, key, addr, weight)
	}
	return ErrNotInForce
}

// Decide requests a new decision for a service.
func (h *Handle) Decide(ctx context.Context, key ipvs.ServiceKey) error {
	if c := h.To.Load(); c != nil {
		return (*c).Decide(ctx, key)
	}
	return ErrNotInForce
}

// Mark sets the mark of m.Owner on a server, or ends it if m has no kind. It returns once that is saved.
func (h *Handle) Mark(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark) error {
	if c := h.To.Load(); c != nil {
		return (*c).Mark(ctx, key, addr, m)
	}
	return ErrNotInForce
}

// MarkKeeping is Mark, but changes nothing and returns an error that matches [ErrKeep] if too few servers would stay.
func (h *Handle) MarkKeeping(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, m Mark, keep Reserve) error {
	c := h.To.Load()
	if c == nil || keep == (Reserve{}) {
		return h.Mark(ctx, key, addr, m)
	}
	keeping, ok := (*c).(KeepingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return keeping.MarkKeeping(ctx, key, addr, m, keep)
}

// Resume ends the policy's own mark on a server or, if it has none, that of an operator or a source.
// It returns once that is saved.
func (h *Handle) Resume(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	if c := h.To.Load(); c != nil {
		return (*c).Resume(ctx, key, addr)
	}
	return ErrNotInForce
}

// A Resumption says which marks of a server a policy ends. The first field that is set applies, and with none it ends
// the same marks as [Handle.Resume].
type Resumption struct {
	Owner   Owner // only the mark of this owner
	All     bool  // the same marks as an operator's resume
	OwnOnly bool  // only the unnamed marks of the policy and its remedies

	Where string // the line of the policy, for the event history
}

// ResumeMarks ends marks of a server, and returns those that remain once the change is saved.
func (h *Handle) ResumeMarks(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, r Resumption) ([]Mark, error) {
	c := h.To.Load()
	if c == nil {
		return nil, ErrNotInForce
	}
	resuming, ok := (*c).(resumingController)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	return resuming.ResumeMarks(ctx, key, addr, r)
}

// Add adds a server to a service, or changes one that was added.
func (h *Handle) Add(ctx context.Context, key ipvs.ServiceKey, m Member) error {
	if c := h.To.Load(); c != nil {
		return (*c).Add(ctx, key, m)
	}
	return ErrNotInForce
}

// Remove removes a server that was added.
func (h *Handle) Remove(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort) error {
	if c := h.To.Load(); c != nil {
		return (*c).Remove(ctx, key, addr)
	}
	return ErrNotInForce
}

// Record adds an entry to the event history. It is about a server, or about the service if the address is zero, or
// about the policy if the key is zero too.
func (h *Handle) Record(ctx context.Context, key ipvs.ServiceKey, addr netip.AddrPort, kind journal.Kind, reason string) error {
	c := h.To.Load()
	if c == nil {
		return ErrNotInForce
	}
	recording, ok := (*c).(RecordingController)
	if !ok {
		return errors.ErrUnsupported
	}
	return recording.Record(ctx, key, addr, kind, reason)
}
