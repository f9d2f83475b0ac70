package vrrp

import (
	"slices"
	"time"
)

// follow starts, changes and ends instances. One that has the interface and id of an order, or else its name,
// keeps its state.
func (l *loop) follow(all orders) {
	l.rewireAt = time.Now()
	if all.Leave {
		l.leaving, l.withdraws = true, all.Withdraw
		for _, in := range l.instances {
			in.end = max(in.end, exits)
		}
		return
	}
	old, next := l.instances, make([]*instance, len(all.All))
	sameName := func(a, b Spec) bool { return a.Name == b.Name && (a.ID == 0) == (b.ID == 0) }
	for _, same := range []func(a, b Spec) bool{Spec.isSameRouter, sameName} {
		for n, o := range all.All {
			if next[n] != nil {
				continue
			}
			if i := slices.IndexFunc(old, func(in *instance) bool { return in.end == continues && same(in.Spec, o.Spec) }); i >= 0 {
				next[n] = old[i]
				next[n].follow(o)
				old = slices.Delete(old, i, i+1)
			}
		}
	}
	for n, o := range all.All {
		if next[n] == nil {
			next[n] = newInstance(l, o)
		}
	}
	for _, in := range old {
		in.end = removed
	}
	l.instances = append(next, old...)
	l.groups = groupsOf(l.instances)
	l.hasNews = true
}

// dropFinished forgets the instances that have ended. Those that end with the daemon stay for the last report.
func (l *loop) dropFinished() {
	l.groups = slices.DeleteFunc(l.groups, func(g *group) bool {
		return !slices.ContainsFunc(g.members, func(in *instance) bool { return !in.isOver() })
	})
	before := len(l.instances)
	l.instances = slices.DeleteFunc(l.instances, func(in *instance) bool { return in.end == removed && in.isOver() })
	if len(l.instances) < before {
		l.rewire(time.Now())
	}
}

// wishSync passes the spec with Sync to the syncer, once it is known which instances have their addresses.
func (l *loop) wishSync() {
	var w syncWish
	for _, in := range l.instances {
		if in.wishes != nil && !in.adopted {
			return
		}
		if in.Spec.Sync != "" && in.end != removed {
			w = newSyncWish(in.Spec, l.links)
		}
	}
	if w != l.syncWished {
		l.syncWished = w
		replace(l.syncer.wishes, w)
	}
}
