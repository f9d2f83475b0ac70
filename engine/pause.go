package engine

import (
	"runtime"
	"slices"
	"time"
)

// workAtOnce is about how many servers a loop handles before it pauses for an operator: less than a
// millisecond of a reload.
const workAtOnce = 512

// size is the work that a service takes, in servers.
func (s *service) size() int { return 1 + len(s.servers) }

// pauseAfter notes that long work is done with a service, and pauses now and then.
func (l *loop) pauseAfter(s *service) {
	if l.worked += s.size(); l.worked >= workAtOnce {
		l.pause()
	}
}

// pause handles one urgent message in the middle of long work, and commits what that changes, and nothing
// else. Some services may have their new declaration and others the old one, so no check, handler or policy
// function starts. The cycle goes over the changed services again.
func (l *loop) pause() {
	l.worked = 0
	runtime.Gosched() // the sender may be waiting for this processor
	select {
	case m := <-l.urgent:
		changed, afterCycle := l.changed, l.afterCycle
		l.changed, l.afterCycle = map[*service]bool{}, nil
		m()
		for s := range l.changed {
			l.decideInPause(s)
			changed[s] = true
		}
		l.commit()
		l.cycleDone()
		l.changed, l.afterCycle = changed, afterCycle
	default:
	}
}

// decideInPause makes the decision for a service, if that needs nothing but its own servers.
func (l *loop) decideInPause(s *service) {
	l.updateServers(s, time.Now())
	if l.group != nil {
		l.followOrdersOf(s)
	}
	if s.decl.Decider == nil && !l.membershipStale[s] {
		l.requestDecision(s)
	}
}

// inParts calls work with a part of the changed services at a time, and pauses in between. Work must leave
// none changed.
func (l *loop) inParts(work func()) {
	size := 0
	for s := range l.changed {
		size += s.size()
	}
	if size > workAtOnce && len(l.changed) > 1 {
		all := slices.DeleteFunc(l.servicesInOrder(), func(s *service) bool { return !l.changed[s] })
		l.changed, size = map[*service]bool{}, 0
		for _, s := range all {
			if size >= workAtOnce {
				work()
				l.pause()
				l.events.deliver()
				size = 0
			}
			l.changed[s] = true
			size += s.size()
		}
	}
	work()
}
