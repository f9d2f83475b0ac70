package vrrp

import (
	"iter"

	"luavs/engine/model/history"
)

// A Change is an event of a vrrp or an announce on this director.
type Change struct {
	Of     string // such as "vrrp web"
	Policy string
	Kind   history.Kind // master, backup, fit or unfit
	Reason string

	// VIPs names the first addresses, for messages. It is empty if there are none.
	VIPs string

	// IsReturn is true if the director stays master, and has only learnt that a former master is a backup now.
	IsReturn bool

	// IsPlanned is true if the director is ineligible because of a yield, or has become master although no master has
	// fallen silent or lost its proxy. If another fault has made the former master give way, it is that director's change
	// which is not planned.
	IsPlanned bool
}

// Watch has a function called with the changes of all specs, until stop is called. The function must not block, nor
// call the set.
func (s *Set) Watch(f func(Change)) (stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.watchers == nil {
		s.watchers = map[*func(Change)]bool{}
	}
	s.watchers[&f] = true
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.watchers, &f)
	}
}

// publish writes an event to the event history and the log. Unless it is a problem, it also notifies the policy and
// the watchers.
func (s *Set) publish(e event) {
	policy, title := s.describe(e.Name)
	s.History.Add(policy, history.Subject{Service: e.Name, Name: title}, e.Kind, e.Reason, "")
	s.logEvent(title, e)
	if e.Kind == history.Fit {
		e.Reason = "it is eligible again"
	}
	if e.Kind != history.Problem {
		s.notify(e)
	}
}

// describe returns the policy and the title of a spec. Of one that is no longer declared, only the name is known.
func (s *Set) describe(name string) (policy, title string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.declared[name]
	if d == nil {
		return "", name
	}
	return d.Spec.Policy, d.Spec.String()
}

func (s *Set) logEvent(title string, e event) {
	switch e.Kind {
	case history.Problem:
		s.Log.Warn("virtual address has a problem", "of", title, "err", e.Reason)
	case history.Fit:
		s.Log.Info("director is fit again", "for", title)
	case history.Unfit:
		s.Log.Warn("director is not fit", "for", title, "reason", e.Reason)
	default:
		s.Log.Info("director changed its state", "for", title, "state", e.Kind, "reason", e.Reason)
	}
}

// notify passes an event to the policies and the watchers. It holds the lock throughout, because a concurrent reload
// could otherwise lose the event.
func (s *Set) notify(e event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.declared[e.Name]
	if d == nil || e.IsUndeclared {
		return
	}
	if e.Kind == history.Master || e.Kind == history.Backup {
		d.lastState = e
	}
	d.notifyPolicies(e)

	var vips []string
	for _, a := range d.Spec.Addresses {
		vips = append(vips, a.Prefix.Addr().String())
	}
	change := Change{
		Of: d.Spec.String(), Policy: d.Spec.Policy, Kind: e.Kind, Reason: e.Reason, VIPs: history.List(vips, len(vips)),
		IsReturn: e.IsReturn, IsPlanned: e.IsPlanned,
	}
	for watcher := range s.watchers {
		(*watcher)(change)
	}
}

// A follower is a policy that gets the events of a spec which another one declares.
type follower struct {
	spec   Spec
	repeat masterRepeat
}

// listeners iterates over the declaring policy and the followers. Each has its own repeats of the event master, because
// they make up for what its own handlers have stopped.
func (d *declared) listeners() iter.Seq2[Spec, *masterRepeat] {
	return func(yield func(Spec, *masterRepeat) bool) {
		for _, f := range d.followers {
			if !yield(f.spec, &f.repeat) {
				return
			}
		}
		yield(d.Spec, &d.repeat)
	}
}

// replaceFollowers takes those of the followers that are copies of the named spec. A policy that is new to the spec is
// notified of the state, as it would be at a start, and so is one whose handlers a reload has interrupted.
func (d *declared) replaceFollowers(name string, all []Spec) {
	next := map[string]*follower{}
	for _, spec := range all {
		if spec.Name != name {
			continue
		}
		f := d.followers[spec.Policy]
		if f == nil && spec.Policy == d.Spec.Policy {
			// The declaration has moved out of this policy.
			f = &follower{spec: d.Spec, repeat: d.repeat}
		}
		if f == nil || f.spec.wasInterrupted() {
			f = &follower{}
			spec.notify(d.lastState)
		}
		f.spec = spec
		next[spec.Policy] = f
	}
	d.followers = next
}

func (d *declared) notifyPolicies(e event) {
	for spec, repeat := range d.listeners() {
		repeat.noteEvent(spec, e.Kind)
		spec.notify(e)
	}
}

// notify passes an event to the policy of the spec, unless it is the zero event.
func (s Spec) notify(e event) {
	if s.Notify != nil && e.Kind != "" {
		s.Notify(string(e.Kind), e.Reason)
	}
}

func (s Spec) wasInterrupted() bool { return s.Interrupted != nil && s.Interrupted() }
