// Package vrrp puts virtual IPs (VIPs) on the director that should have them: by VRRP (RFC 3768 and 9568) for directors
// in one network, or on lo for a routing daemon to announce.
//
// The [Set] in the daemon knows the specs, evaluates whether the director is eligible ("fit"), and sends both to a
// worker (set*.go). The worker is a process of its own, because a thread would share Go's scheduler with the policies,
// whose tasks can keep it waiting for longer than three advertisements ("adverts").
//
// In the worker, one loop (loop*.go) owns an instance for each spec (instance*.go). A failover takes these steps:
//
//  1. The instance passes the eligibility and the received adverts to a pure state machine (machine*.go).
//  2. The machine decides to take over, and the instance sends that wish to its holder (holder.go).
//  3. The holder adds the VIPs, announces them to the neighbours, and reports the outcome.
//  4. The instance advertises, which makes the old master release the VIPs, and reports an event to the daemon.
//
// The loop never waits for the kernel, which can take seconds to change an interface. Other goroutines do that: the
// holders, the syncer, the prober, and the one that watches the interfaces. They reach the host through a network
// (linux*.go, simulated.go).
//
// Directors compare what they could serve in packets that precede their adverts (standing.go, instance_standings.go).
//
// A lone director keeps its VIPs when the daemon exits, because they have a lifetime only while another director is
// known. So does a master whose backups are ineligible (instance_probes.go). If the daemon itself forwards the
// clients, the VIPs always have a lifetime; see [Forwarder].
package vrrp
