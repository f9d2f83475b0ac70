package plan

import (
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"luavs/ipvs"
)

// The kernel accepts or rejects each step by itself, and the result says which. Only the first steps are logged one by
// one.

// A Kernel holds the IPVS table: [ipvs.Client] or [ipvs.Memory].
type Kernel interface {
	Table(keys ...ipvs.ServiceKey) (ipvs.Table, error)
	Apply(changes []ipvs.Change) []error
}

// ResyncEvery is how often the IPVS table is usually read, and so the longest time for which
// drift lasts.
const ResyncEvery = 5 * time.Second

// MaxLogged is how many steps of one batch are logged one by one, and how many rejections.
const MaxLogged = 40

// An ApplyResult is what came of steps that were given to the kernel.
type ApplyResult struct {
	Steps    []Step
	Errs     []error                  // one for each step; nil: the kernel has accepted it
	Deferred map[ipvs.ServiceKey]bool // services whose removals wait, because the kernel rejected additions
}

// Apply applies steps to the kernel, and adds the results.
func (r *ApplyResult) Apply(k Kernel, steps []Step) {
	if len(steps) == 0 {
		return
	}
	errs := k.Apply(StepChanges(steps))
	if errs == nil {
		errs = make([]error, len(steps))
	}
	if r.Steps == nil {
		r.Steps, r.Errs = slices.Clip(steps), errs
		return
	}
	r.Steps, r.Errs = append(r.Steps, steps...), append(r.Errs, errs...)
}

// StepsAt returns the steps at some places, which are ascending and at least one. They must not be changed.
func (r ApplyResult) StepsAt(places []int) (steps []Step) {
	if adjacent := r.Steps[places[0] : places[len(places)-1]+1]; len(adjacent) == len(places) {
		return adjacent
	}
	for _, i := range places {
		steps = append(steps, r.Steps[i])
	}
	return steps
}

// FailedAdditions returns the services for which the kernel has rejected a new server or a
// higher weight.
func (r ApplyResult) FailedAdditions() map[ipvs.ServiceKey]bool {
	failed := map[ipvs.ServiceKey]bool{}
	for i, step := range r.Steps {
		if r.Errs[i] != nil && step.addsCapacity() {
			failed[step.Service.ServiceKey] = true
		}
	}
	return failed
}

// Partial returns the accepted steps of each service for which the kernel has rejected one.
func (r ApplyResult) Partial() map[ipvs.ServiceKey][]Step {
	accepted := map[ipvs.ServiceKey][]Step{}
	for i, step := range r.Steps {
		if r.Errs[i] != nil {
			accepted[step.Service.ServiceKey] = nil
		}
	}
	for i, step := range r.Steps {
		key := step.Service.ServiceKey
		if before, ok := accepted[key]; ok && r.Errs[i] == nil {
			accepted[key] = append(before, step)
		}
	}
	return accepted
}

// EntryAfter returns the entry of a service after some steps.
func EntryAfter(before *ipvs.Entry, steps []Step) *ipvs.Entry {
	if len(steps) == 0 {
		return before
	}
	var spec ipvs.Service
	members := map[netip.AddrPort]ipvs.Destination{}
	if before != nil {
		spec = before.Service
		for _, d := range before.Destinations {
			members[d.Addr] = d.Destination
		}
	}
	for _, step := range steps {
		switch step.Op {
		case ipvs.AddService, ipvs.SetService:
			spec = step.Service
		case ipvs.DelService:
			return nil
		case ipvs.AddDestination, ipvs.SetDestination:
			members[step.Destination.Addr] = step.Destination
		case ipvs.DelDestination:
			delete(members, step.Destination.Addr)
		}
	}
	return NewEntry(spec, SortMembers(slices.Collect(maps.Values(members))), before)
}

// IsInconclusive reports whether an error leaves open what the kernel holds now: it did not reply, or
// it created another kind of tunnel than requested.
func IsInconclusive(err error) bool {
	return errors.Is(err, ipvs.ErrNoAnswer) || errors.Is(err, syscall.EOPNOTSUPP)
}

// A StepLog logs at most [MaxLogged] accepted and as many rejected steps, until it is flushed.
type StepLog struct {
	Log *slog.Logger

	accepted, warned int
}

// Add logs accepted and rejected steps, and returns how many there were. Of each service it logs only
// the first rejection, because others mostly follow from it, and only if isNews returns true for it.
func (l *StepLog) Add(r ApplyResult, again time.Duration, isNews func(Step, error) bool) (accepted, rejected uint64) {
	seen := map[ipvs.ServiceKey]bool{}
	for i, step := range r.Steps {
		err, key := r.Errs[i], step.Service.ServiceKey
		if err == nil {
			accepted++
			l.accepted++
			if l.accepted <= MaxLogged {
				l.Log.Info("kernel updated", "change", step)
			}
			continue
		}
		rejected++
		first := !seen[key]
		seen[key] = true
		if !first || !isNews(step, err) {
			continue
		}
		l.warned++
		if l.warned <= MaxLogged {
			l.Log.Warn("kernel rejected a change; will retry", "every", again, "change", step, "err", err)
		}
	}
	return accepted, rejected
}

// Flush logs how many steps were omitted, and starts to count again.
func (l *StepLog) Flush() {
	if l.accepted > MaxLogged {
		l.Log.Info("kernel updated", "changes", l.accepted, "omitted", l.accepted-MaxLogged)
	}
	if l.warned > MaxLogged {
		l.Log.Warn("kernel rejected changes to many services", "services", l.warned, "omitted", l.warned-MaxLogged)
	}
	l.accepted, l.warned = 0, 0
}
