package diagnosis

import (
	"net/netip"
	"time"

	"luavs/engine/status"
)

const (
	// clientWindow is how long a client counts after its last packet. The kernel keeps a half-open connection as long.
	clientWindow = time.Minute

	// severalClients is how many must fail for an outage. A single one may be banned, or have a fault of its own.
	severalClients = 2

	// clientsOfOneServer is how many must fail on one server alone. Two banned clients may be sent to the same by chance.
	clientsOfOneServer = 3

	// manyClients is more than a few banned ones. So many failing clients are weighed only against those that have
	// connected within successWindow, because the successes before an outage would delay its alert, or hide a short one.
	manyClients   = 5
	successWindow = 15 * time.Second

	// waitingPerServed is by how much waiting clients must outnumber the others if those are still being served. A few
	// banned clients beside a few served ones stay below it, and the public beside a served monitor does not.
	waitingPerServed = 4
)

// An outcome is how a client has fared. Each is stronger evidence of a failure than the one before.
type outcome int

const (
	outcomeConnected outcome = iota

	// outcomeStalled is an incomplete handshake. A port scan and a half-open health check leave those too.
	outcomeStalled

	// outcomeRetried is a handshake with a retransmission. That may be the server's, in response to a forged SYN.
	outcomeRetried

	// outcomeWaiting is the same for a client that is known to be real.
	outcomeWaiting

	// outcomeFailed is an incomplete handshake of a real client, while the counters show that the server serves nobody.
	outcomeFailed
)

// A lastVisit is the latest outcome of a client, with the time of its last packet.
type lastVisit struct {
	outcome outcome
	at      time.Time
}

// A census has the recent clients of a real or virtual server. It counts addresses and not connections, because a few
// banned clients can make most of the connections.
type census map[netip.Addr]lastVisit

// note adds a connection. A success and a failure replace each other if they are later, and failures add up. So that
// a success cancels all failures before it, successes should be noted first.
func (c census) note(client netip.Addr, v lastVisit) {
	before, isListed := c[client]
	bothFail := v.outcome != outcomeConnected && before.outcome != outcomeConnected
	winsTie := v.at.Equal(before.at) && v.outcome == outcomeConnected
	switch {
	case bothFail:
		c[client] = lastVisit{max(v.outcome, before.outcome), later(v.at, before.at)}
	case !isListed, v.at.After(before.at), winsTie:
		c[client] = v
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// atLeast counts the clients with an outcome or a worse one.
func (c census) atLeast(o outcome) (n int) {
	for _, v := range c {
		if v.outcome >= o {
			n++
		}
	}
	return n
}

func (c census) connected() int { return len(c) - c.atLeast(outcomeStalled) }

func (c census) mostConnect() bool { return c.connected() > c.atLeast(outcomeStalled) }

// mostly reports whether the clients with an outcome or a worse one outnumber those that have connected.
func (c census) mostly(o outcome) bool { return c.atLeast(o) > c.connected() }

// showsOutage reports whether the failures outweigh the successes.
func (c census) showsOutage() bool {
	mostFail := c.atLeast(outcomeFailed) >= severalClients && c.mostly(outcomeFailed)
	return mostFail || c.nearlyAllWait()
}

func (c census) nearlyAllWait() bool {
	waiting := c.atLeast(outcomeWaiting)
	return waiting >= severalClients && waiting > waitingPerServed*c.connected()
}

// manyFail reports whether many clients fail, and outnumber those that are still being served.
func (c census) manyFail(now time.Time) bool {
	served := 0
	for _, v := range c {
		if v.outcome == outcomeConnected && now.Sub(v.at) <= successWindow {
			served++
		}
	}
	failing := c.atLeast(outcomeRetried)
	return failing >= manyClients && failing > served
}

// lastFailure returns the last packet of the clients that have an outcome or a worse one.
func (c census) lastFailure(o outcome) (at time.Time) {
	for _, v := range c {
		if v.outcome >= o {
			at = later(at, v.at)
		}
	}
	return at
}

func (c census) figure() status.Clients {
	return status.Clients{Connected: c.connected(), Tried: len(c)}
}

// A serviceCensus has the clients of all servers of a virtual server.
type serviceCensus struct {
	census
	failedServers map[netip.Addr]int // by client
	isServed      map[netip.Addr]bool
	lastServed    time.Time

	// hasManyFailures is the result of manyFail, which is too costly to repeat for each server.
	hasManyFailures bool
}

func censusOfService(groups []clientGroup, now time.Time) serviceCensus {
	all := serviceCensus{census: census{}, failedServers: map[netip.Addr]int{}, isServed: map[netip.Addr]bool{}}
	for _, g := range groups {
		all.lastServed = later(all.lastServed, g.lastServed)
		for client, v := range g.clients {
			all.note(client, v)
			if v.outcome == outcomeConnected {
				all.isServed[client] = true
			} else {
				all.failedServers[client]++
			}
		}
	}
	all.hasManyFailures = all.manyFail(now)
	return all
}

// specificTo returns the clients of one server without those that fail wherever they are sent. Banned clients reach
// every server by retrying, and would outnumber each server's part of the other clients.
func (all serviceCensus) specificTo(server census) census {
	specific := census{}
	for client, v := range server {
		if all.isServed[client] || all.failedServers[client] == 1 {
			specific[client] = v
		}
	}
	return specific
}
