package monitor

import (
	"fmt"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// A sharingKey holds what two checks of the same address must have in common to share a monitor: what they test, when
// they run, and how their results are counted.
type sharingKey struct {
	id       string
	rules    string
	schedule schedule.Schedule
	gate     model.Gate
	fast     time.Duration
	slow     time.Duration
	jitter   time.Duration
	timeout  time.Duration
	rise     int
	fall     int
	private  bool
	tracked  bool
	initial  model.Initial
	degraded check.Advice

	risesOnPromotion bool
	fallsOnDemotion  bool
	isPatient        bool

	// causes is the printed form of Limits.Causes, because a map cannot be part of a key. Package fmt sorts the map.
	causes string
}

func sharingKeyOf(check *model.Check) sharingKey {
	key := sharingKey{
		id:       check.ID,
		rules:    check.Rules,
		schedule: check.Schedule,
		gate:     check.Gate,
		fast:     check.Fast,
		slow:     check.Slow,
		jitter:   check.Jitter,
		timeout:  check.Timeout,
		rise:     check.Limits.Rise,
		fall:     check.Limits.Fall,
		private:  check.Private,
		tracked:  check.Tracked,
		initial:  check.Initial,
		degraded: check.Degraded,

		risesOnPromotion: check.RisesOnPromotion,
		fallsOnDemotion:  check.FallsOnDemotion,
		isPatient:        check.IsPatient,
	}
	if len(check.Limits.Causes) > 0 {
		key.causes = fmt.Sprint(check.Limits.Causes)
	}
	return key
}

// A sharingIndex finds the monitor that a server can share. It exists only while monitors are being assigned.
type sharingIndex struct {
	byKey map[sharingKey]monitorsByAddr

	// byCheck caches the lookups in byKey, because thousands of servers may point to one declaration.
	byCheck map[*model.Check]monitorsByAddr
}

// monitorsByAddr holds the monitors of equal checks, by the address that each one tests.
type monitorsByAddr map[netip.AddrPort]*Monitor

func newSharingIndex() sharingIndex {
	return sharingIndex{byKey: map[sharingKey]monitorsByAddr{}, byCheck: map[*model.Check]monitorsByAddr{}}
}

// find returns the monitor that a server can share for a check, or nil.
func (x sharingIndex) find(check *model.Check, serverAddr netip.AddrPort) *Monitor {
	if !check.Shared {
		return nil
	}
	monitors := x.monitorsLike(check)
	return monitors[check.Target(serverAddr)]
}

// add offers a monitor to other servers, if its check can be shared.
func (x sharingIndex) add(m *Monitor, serverAddr netip.AddrPort) {
	if !m.check.Shared {
		return
	}
	monitors := x.monitorsLike(m.check)
	monitors[m.check.Target(serverAddr)] = m
}

// monitorsLike returns the monitors of all checks that equal the given one. The caller may add to the map.
func (x sharingIndex) monitorsLike(check *model.Check) monitorsByAddr {
	if monitors := x.byCheck[check]; monitors != nil {
		return monitors
	}
	key := sharingKeyOf(check)
	monitors := x.byKey[key]
	if monitors == nil {
		monitors = monitorsByAddr{}
		x.byKey[key] = monitors
	}
	x.byCheck[check] = monitors
	return monitors
}
