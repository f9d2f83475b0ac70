package doctor

import (
	"net/netip"
	"time"

	"luavs/engine/status"
	"luavs/internal/clock/schedule"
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

	// Retransmissions alone count only if they affect a crowd that far outnumbers the served clients. Stray SYNs and
	// banned clients usually stay below that, and the public beside a served monitor does not.
	crowdSize      = 10
	crowdPerServed = 4
)

// An outcome is how a client has fared. Each is stronger evidence of a failure than the one before.
type outcome int

const (
	outcomeConnected outcome = iota

	// outcomeStalled is an incomplete handshake. A port scan and a half-open health check leave those too.
	outcomeStalled

	// outcomeRetried is a handshake with a retransmission. That may be the server's, in response to a forged SYN.
	outcomeRetried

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
		c[client] = lastVisit{max(v.outcome, before.outcome), schedule.Latest(v.at, before.at)}
	case !isListed, v.at.After(before.at), winsTie:
		c[client] = v
	}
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

func (c census) connectedSince(t time.Time) (n int) {
	for _, v := range c {
		if v.outcome == outcomeConnected && !v.at.Before(t) {
			n++
		}
	}
	return n
}

// mostly reports whether the clients with an outcome or a worse one outnumber those that have connected.
func (c census) mostly(o outcome) bool { return c.atLeast(o) > c.connected() }

func (c census) mostFail() bool {
	return c.atLeast(outcomeFailed) >= severalClients && c.mostly(outcomeFailed)
}

func (c census) crowdRetries() bool {
	retried := c.atLeast(outcomeRetried)
	return retried >= crowdSize && retried > crowdPerServed*c.connected()
}

// showsRecovery reports whether several clients have connected since a failure, however many handshakes are unfinished.
func (c census) showsRecovery(failedAt time.Time) bool {
	return c.connectedSince(failedAt) >= severalClients && !c.mostly(outcomeFailed)
}

// lastFailure returns the last packet of the clients that have an outcome or a worse one.
func (c census) lastFailure(o outcome) (at time.Time) {
	for _, v := range c {
		if v.outcome >= o {
			at = schedule.Latest(at, v.at)
		}
	}
	return at
}

func (c census) figure() status.Clients {
	return status.Clients{Connected: c.connected(), Tried: len(c)}
}

// A serviceCensus has the clients of all servers of a virtual server, and what is too costly to work out for each.
type serviceCensus struct {
	census
	failedServers map[netip.Addr]int // by client
	lastServed    time.Time

	stalledAttempts, failedAttempts int

	anyWorks        bool // Most clients of some server connect.
	servesAmidNoise bool // Clients connect, and most addresses have only sent a SYN.
	manyFail        bool // They outnumber those that are still being served.
	mostWait        bool // They retransmit, and not the servers.
	crowdWaits      bool
	hasOutage       bool
}

func censusOfService(groups []clientGroup, now time.Time) serviceCensus {
	all := serviceCensus{census: census{}, failedServers: map[netip.Addr]int{}}
	var latest counters
	for _, g := range groups {
		latest = latest.plus(g.server.latest)
		all.stalledAttempts += len(g.stalled)
		all.failedAttempts += len(g.failed)
		all.lastServed = schedule.Latest(all.lastServed, g.lastServed)
		all.anyWorks = all.anyWorks || g.clients.connected() > g.clients.atLeast(outcomeStalled)
		for client, v := range g.clients {
			all.note(client, v)
			if v.outcome != outcomeConnected {
				all.failedServers[client]++
			}
		}
	}
	strays := all.atLeast(outcomeStalled) - all.atLeast(outcomeRetried)
	all.servesAmidNoise = all.connected() >= severalClients && 2*strays > len(all.census)
	failing := all.atLeast(outcomeFailed)
	if latest.lackReplies() {
		failing = all.atLeast(outcomeRetried)
		all.mostWait, all.crowdWaits = all.mostly(outcomeRetried), all.crowdRetries()
	}
	all.manyFail = failing >= manyClients && failing > all.connectedSince(now.Add(-successWindow))
	all.hasOutage = all.mostFail() || all.crowdWaits
	return all
}
