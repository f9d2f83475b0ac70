package notify

import (
	"fmt"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// maxGatherPeriods limits the wait, in gather periods, if the problems keep changing.
const maxGatherPeriods = 6

// gather is the stage that lets changes which belong together share one message. It starts a gather period if the list
// of problems has changed. A period that is already running is restarted only if the covered problems have changed. Any
// other change, such as a drain, can at most decide whether a problem is over, so it must not delay a message.
func (n *Notifier) gather(list *model.ProblemList) {
	// The checksums are added up, so that the order of the problems does not matter.
	var covered uint64
	lostPeers := 0
	for _, p := range n.coverage.covered(list.Open, n.env.Policy, list.Notified) {
		covered += uint64(checksum(fmt.Sprint(p.Key(), p.Services, p.BelowQuorum, p.FailingOpen)))
		if p.Name == problem.PeerGone {
			lostPeers++
		}
	}
	// The note of the failover has usually just started a pause, which must not hold back its cause.
	if lostPeers > n.lostPeers {
		n.nextMessageAt = time.Time{}
	}
	n.lostPeers = lostPeers

	hasChanged := n.gathering.setCovered(covered)
	if hasChanged && n.peers != nil {
		n.peers.ping()
	}
	if hasChanged {
		n.gathering.extend()
	} else if list.Version != n.listVersion {
		n.gathering.start()
	}
	n.listVersion = list.Version
}

// A gathering is the period in which a notifier collects changes for its next report. It is safe for concurrent use.
type gathering struct {
	mu sync.Mutex

	// firstChange and lastChange are when the notifier noticed the first and the latest change since the previous
	// report. firstChange is zero if nothing has changed.
	firstChange, lastChange time.Time

	// covered is a checksum of the open problems that the notifier covers.
	covered uint64
}

// start starts a gather period, unless one is running.
func (g *gathering) start() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.firstChange.IsZero() {
		g.firstChange = time.Now()
		g.lastChange = g.firstChange
	}
}

// extend starts a gather period, or restarts the one that is running.
func (g *gathering) extend() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lastChange = time.Now()
	if g.firstChange.IsZero() {
		g.firstChange = g.lastChange
	}
}

// end ends the gather period, because a report is about to include all changes so far.
func (g *gathering) end() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.firstChange = time.Time{}
}

// hasStarted reports whether a gather period was started since the last report.
func (g *gathering) hasStarted() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return !g.firstChange.IsZero()
}

// isOver reports whether a gather period was started and has lasted long enough.
func (g *gathering) isOver(period time.Duration) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.firstChange.IsZero() {
		return false
	}
	isQuiet := time.Since(g.lastChange) >= period
	isOverdue := time.Since(g.firstChange) >= maxGatherPeriods*period
	return isQuiet || isOverdue
}

// setCovered records the checksum of the covered problems, and reports whether it has changed.
func (g *gathering) setCovered(covered uint64) (hasChanged bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	hasChanged = covered != g.covered
	g.covered = covered
	return hasChanged
}

// takeOver continues the gathering of the previous version of the notifier.
func (g *gathering) takeOver(previous *gathering) {
	previous.mu.Lock()
	first, last, covered := previous.firstChange, previous.lastChange, previous.covered
	previous.mu.Unlock()

	g.mu.Lock()
	defer g.mu.Unlock()
	g.covered = covered
	if !first.IsZero() {
		g.firstChange, g.lastChange = first, last
	}
}
