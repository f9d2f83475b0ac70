package vrrp

import (
	"fmt"
	"net/netip"
	"time"
)

// A master that fails open cannot tell slow servers from a bad path to them, such as a link with the wrong MTU. Its
// backups can, so their greetings say whether a server steadily passes their checks.

// pathEvidenceTime is how long the results of two directors must differ. In a surge they differ only for moments.
const pathEvidenceTime = 20 * time.Second

// A pathWatch compares the check results of a director that fails open with those of the others.
type pathWatch struct {
	// betterSince says since when each other director has had a passing server while this one has had none.
	betterSince map[netip.Addr]time.Time

	// fault is why the director is ineligible, or empty. It outlasts the failover, so that the VIPs do not come back.
	fault string
}

// follow takes the director's own fitness. One passing server refutes all evidence.
func (w *pathWatch) follow(f fitness) {
	if !f.OnlyFailsOpen {
		*w = pathWatch{}
	} else if w.betterSince == nil {
		w.betterSince = map[netip.Addr]time.Time{}
	}
}

// hear takes a valid packet of another director.
func (w *pathWatch) hear(now time.Time, p packet) {
	since, wasBetter := w.betterSince[p.from]
	switch {
	case w.betterSince == nil:
	case !p.hasMark(passingMark):
		delete(w.betterSince, p.from)
	case !wasBetter && len(w.betterSince) < maxOthers:
		w.betterSince[p.from] = now
	case wasBetter && w.fault == "" && now.Sub(since) >= pathEvidenceTime:
		w.fault = fmt.Sprintf("its servers fail their checks here, but pass them on %v", p.from)
	}
}

// encode returns an advert of the instance, which in a greeting says whether a server passes its checks.
func (in *instance) encode(to netip.Addr, priority uint8) packet {
	m := &in.machine
	isGreeting := m.greets && m.role == backup && priority == noPriority
	if isGreeting && in.Fitness.SomePass {
		return in.Spec.encodeWith(in.site.self, to, priority, passingMark)
	}
	return in.Spec.encode(in.site.self, to, priority)
}
