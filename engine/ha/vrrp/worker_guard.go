package vrrp

import (
	"slices"
	"time"
)

const (
	// heartbeatEvery is how often a daemon that forwards shows the worker that it runs.
	heartbeatEvery = 500 * time.Millisecond

	// missedUntilFrozen is after how many missing heartbeats the daemon counts as frozen. They are counted, and not
	// timed, so that a pause of the whole machine is not held against the daemon.
	missedUntilFrozen = 6

	// missedUntilLongFreeze is after how many the freeze is a [longFreeze].
	missedUntilLongFreeze = 20

	frozenReason = "its proxy does not respond"
)

// A guard passes the daemon's instructions to the loop. With [DaemonForwards], it also speaks for a daemon that is
// frozen or dead, whose director would otherwise keep attracting clients that nothing serves. The worker then resigns
// with [failedMark], and falls silent if the freeze lasts. A heartbeat proves that the daemon runs, but not that it
// forwards.
type guard struct {
	toLoop chan<- instructions

	// last has the latest assignments, and missed counts the heartbeats that have been due since the latest message.
	last   instructions
	missed int
}

// run returns nil after it has passed on an instruction to leave. Otherwise, it returns why the daemon's messages have
// ended.
func (g *guard) run(received <-chan instructions, failed <-chan error) error {
	var due <-chan time.Time
	for {
		if due == nil && g.last.Forwarder == DaemonForwards {
			due = time.Tick(heartbeatEvery)
		}
		select {
		case latest := <-received:
			if latest.Kind == detach {
				return ErrDetach
			}
			g.pass(latest)
			if latest.Kind == leaveVIPs {
				return nil
			}
		case <-due:
			g.countMissed()
		case err := <-failed:
			if g.last.Forwarder != DaemonForwards {
				return err
			}
			g.toLoop <- instructions{Kind: leaveAfterCrash}
			return nil
		}
	}
}

// pass takes a message of the daemon. A heartbeat concerns the loop only if it ends a freeze.
func (g *guard) pass(latest instructions) {
	wasFrozen := g.missed >= missedUntilFrozen
	g.missed = 0
	if latest.Kind != heartbeat {
		g.last = latest
	}
	if latest.Kind != heartbeat || wasFrozen {
		g.toLoop <- g.last
	}
}

// countMissed marks the director as frozen when the daemon has missed enough heartbeats.
func (g *guard) countMissed() {
	g.missed++
	switch g.missed {
	case missedUntilFrozen:
		g.passFreeze(shortFreeze)
	case missedUntilLongFreeze:
		g.passFreeze(longFreeze)
	}
}

func (g *guard) passFreeze(length freeze) {
	frozen := g.last
	frozen.All = slices.Clone(frozen.All)
	for i := range frozen.All {
		frozen.All[i].Fitness.Unfit = frozenReason
		frozen.All[i].Fitness.Freeze = length
	}
	g.toLoop <- frozen
}
