package vrrp

import (
	"cmp"
	"errors"
	"time"
)

// A Forwarder is what forwards the clients of the VIPs.
type Forwarder uint8

// The forwarders.
const (
	// KernelForwards means that traffic continues without the daemon, so that its VIPs may outlive it.
	KernelForwards Forwarder = iota

	// DaemonForwards means that traffic ends with the daemon. The director then holds a VIP only while the daemon runs:
	// one that no other director takes expires, which leaves just enough time for a restart.
	DaemonForwards
)

// ErrDetach is the cause with which to end [Set.Run] once another daemon on this host runs the same specs. The VIPs
// then stay where they are.
var ErrDetach = errors.New("another daemon on this host continues with the VIPs")

// The VIPs of a daemon that forwards get the longer of these lifetimes if their spec sets none.
const (
	forwardedLifetime         = 10 * time.Second
	forwardedLifetimeInEverys = 5
)

// lastLifetimeInEverys is for how many intervals a VIP stays when its daemon has exited and no director has taken it.
// A director that starts in that moment listens for almost as long, so the two hardly ever both answer for the VIP.
const lastLifetimeInEverys = missedUntilDown + 1

// lifetime returns how long the kernel keeps the VIPs of a spec once nothing renews them. Zero means for ever. While
// the kernel forwards, VRRP lets them expire only if another director can take the clients.
func (f Forwarder) lifetime(s Spec, hasPeer bool) time.Duration {
	switch {
	case f == DaemonForwards:
		return cmp.Or(s.Lifetime, max(forwardedLifetime, forwardedLifetimeInEverys*s.Every))
	case hasPeer || !s.usesVRRP():
		return s.Lifetime
	}
	return 0
}
