package work

import (
	"context"
	"net/netip"

	"luavs/engine/model"
	"luavs/ipvs"
)

// A context records which call started its work, such as that of a handler or a policy function, and what that work may do.

// A Caller is the call of an event handler to which a job, a timer or a task goes back.
type Caller struct {
	// Function identifies the handler. It must be comparable.
	Function any
	Event    model.EventKind
	VIP      string
}

type callerKey struct{}

// WithCaller returns the context for such a call.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns the call to which the work of a context goes back, or the zero Caller.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Of returns the listed work to which a context belongs, as it is now.
func Of(ctx context.Context) (w model.Work, isListed bool) {
	item, isListed := ctx.Value(itemKey{}).(*Item)
	if !isListed {
		return model.Work{}, false
	}
	defer item.registry.lock().unlock()
	return item.work, true
}

// IsSetUp reports whether a context belongs to a handler of start or reload, or to one of its tasks and timers. Such
// code is repeated at each reload, so its actions may fail on purpose.
func IsSetUp(ctx context.Context) bool {
	return runOf(ctx) == nil && TopicOf(CallerOf(ctx).Event) == TopicSetUp
}

// HasWorkOf reports whether this version still has a job, a timer or a task of a matching call.
func (r *Registry) HasWorkOf(matches func(Caller) bool) bool {
	defer r.lock().unlock()
	for i := range r.items {
		if i.isListed() && i.work.Kind != model.WorkHandler && matches(i.caller) {
			return true
		}
	}
	for s := range r.schedules {
		if matches(s.creator.caller) {
			return true
		}
	}
	return false
}

// policyFunctionKey is the context key that says whether work goes back to a call of a policy function.
type policyFunctionKey struct{}

// WithinPolicyFunction returns the context for a call of a policy function.
func WithinPolicyFunction(ctx context.Context) context.Context {
	return context.WithValue(ctx, policyFunctionKey{}, true)
}

// IsOfPolicyFunction reports whether a context is that of a policy function, or of a task or timer that goes back to one.
func IsOfPolicyFunction(ctx context.Context) bool { return ctx.Value(policyFunctionKey{}) != nil }

// A Mandate names the servers on which a bare rs:resume() may end what an operator has set. Only work that reacts to
// that server, or that an operator has typed, can know why it is out of rotation. The zero Mandate covers no server,
// so work that was given none leaves operators' drains alone.
type Mandate struct {
	coversAll bool
	service   ipvs.ServiceKey
	server    netip.AddrPort
}

// ForAllServers returns the mandate of code that an operator runs.
func ForAllServers() Mandate { return Mandate{coversAll: true} }

// ForServer returns the mandate of a handler whose event is about one real server. The zero address matches no server.
func ForServer(service ipvs.ServiceKey, server netip.AddrPort) Mandate {
	return Mandate{service: service, server: server}
}

// Covers reports whether the mandate includes a real server of a virtual server.
func (m Mandate) Covers(service ipvs.ServiceKey, server netip.AddrPort) bool {
	return m.coversAll || m == ForServer(service, server)
}

// mandateKey is the context key of a [Mandate].
type mandateKey struct{}

// WithMandate returns a context whose work has a mandate.
func WithMandate(ctx context.Context, m Mandate) context.Context {
	return context.WithValue(ctx, mandateKey{}, m)
}

// MandateOf returns what [WithMandate] has recorded, or the zero Mandate.
func MandateOf(ctx context.Context) Mandate {
	m, _ := ctx.Value(mandateKey{}).(Mandate)
	return m
}
