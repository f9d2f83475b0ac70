package vrrp

import (
	"slices"
	"time"
)

// follow takes new instructions from the daemon.
func (l *loop) follow(latest instructions) {
	l.rewireAt = time.Now()
	if latest.Kind == runSpecs {
		l.forwarder = latest.Forwarder
		l.assign(latest.All)
	} else {
		l.leave(latest)
	}
}

// leave makes all instances hand over and stop.
func (l *loop) leave(last instructions) {
	l.leaving = true
	l.hasCrashed = last.Kind == leaveAfterCrash
	l.withdraws = last.Withdraw || l.forwarder == DaemonForwards
	for _, in := range l.instances {
		if in.end == continues {
			in.end = exits
		}
	}
}

// assign starts, updates and stops instances. One that has the interface and ID of an assignment, or else its name,
// keeps its state.
func (l *loop) assign(all []assignment) {
	next := make([]*instance, len(all))
	for i, a := range all {
		next[i] = l.takeInstance(a.Spec.isSameRouter)
	}
	for i, a := range all {
		if next[i] == nil {
			next[i] = l.takeInstance(a.Spec.hasSameTitle)
		}
		if next[i] == nil {
			next[i] = newInstance(l, a)
		} else {
			next[i].follow(a)
		}
	}

	undeclared := l.instances
	for _, in := range undeclared {
		in.end = removed
	}
	l.instances = append(next, undeclared...)
	l.groups = groupsOf(l.instances)
	l.hasNews = true
}

// takeInstance removes the first running instance whose spec matches from the list, and returns it or nil.
func (l *loop) takeInstance(matches func(Spec) bool) *instance {
	for i, in := range l.instances {
		if in.end == continues && matches(in.Spec) {
			l.instances = slices.Delete(l.instances, i, i+1)
			return in
		}
	}
	return nil
}

// dropFinished forgets the instances that have finished. Those that stop with the daemon stay for the last report.
func (l *loop) dropFinished() {
	l.groups = slices.DeleteFunc(l.groups, (*group).isOver)
	before := len(l.instances)
	l.instances = slices.DeleteFunc(l.instances, func(in *instance) bool { return in.end == removed && in.isOver() })
	if len(l.instances) < before {
		l.rewire(time.Now())
	}
}
