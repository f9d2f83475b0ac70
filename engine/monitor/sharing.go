package monitor

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/model"
)

// sharingKey is what two checks of the same address must have in common to share a monitor:
// what they test, when, and how results are counted.
type sharingKey struct {
	id                 string
	schedule           model.Schedule
	gate               model.Gate
	fast, slow, jitter time.Duration
	timeout            time.Duration
	rise, fall         int
	private, tracked   bool
	causes             string
	initial            health.Initial
	degraded           checks.Advice
}

func sharingKeyOf(c *model.Check) sharingKey {
	key := sharingKey{
		id: c.ID, schedule: c.Schedule, gate: c.Gate, fast: c.Fast, slow: c.Slow, jitter: c.Jitter, timeout: c.Timeout,
		rise: c.Limits.Rise, fall: c.Limits.Fall, initial: c.Initial, degraded: c.Degraded, private: c.Private, tracked: c.Tracked,
	}
	if len(c.Limits.Causes) > 0 {
		key.causes = fmt.Sprint(c.Limits.Causes)
	}
	return key
}

// index finds the monitor that a server can share. It exists only while servers get their monitors.
type index struct {
	byCheck map[*model.Check]byTarget // spares most calls of sharingKeyOf: thousands of servers may share one declaration
	byKey   map[sharingKey]byTarget
}

// byTarget has monitors of equal checks by the address that they test.
type byTarget map[netip.AddrPort]*Monitor

func newIndex() index {
	return index{byCheck: map[*model.Check]byTarget{}, byKey: map[sharingKey]byTarget{}}
}

// of returns the monitors of equal checks.
func (x index) of(c *model.Check) byTarget {
	all := x.byCheck[c]
	if all == nil {
		key := sharingKeyOf(c)
		all = x.byKey[key]
		if all == nil {
			all = byTarget{}
			x.byKey[key] = all
		}
		x.byCheck[c] = all
	}
	return all
}

// find returns the monitor that a server with an address can share, or nil.
func (x index) find(c *model.Check, addr netip.AddrPort) *Monitor {
	if !c.Shared {
		return nil
	}
	return x.of(c)[c.Target(addr)]
}

// add adds a monitor, if its check can be shared.
func (x index) add(m *Monitor, addr netip.AddrPort) {
	if m.check.Shared {
		x.of(m.check)[m.check.Target(addr)] = m
	}
}
