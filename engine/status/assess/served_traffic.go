package assess

import (
	"fmt"
	"math"

	"luavs/engine/status"
)

// enoughConnections is how many connections in a row do not miss half of the servers by chance.
const enoughConnections = 10

// fewestFailures is how many connections must go to failed servers before their share means anything.
const fewestFailures = 5

// A trafficSplit says where the recent new connections of a virtual server have gone.
type trafficSplit struct {
	toFailed, toOthers float64

	// expectedShare is the part of the connections that the weights give to failed servers.
	expectedShare float64

	// mayHideClients is true if failed servers can have clients that these counts do not show.
	mayHideClients bool
}

func trafficSplitOf(s *status.ServiceStatus, hasFailed map[string]bool) trafficSplit {
	if len(hasFailed) == 0 {
		return trafficSplit{}
	}
	failed, healthy := weightsOf(s, hasFailed)
	split := trafficSplit{
		expectedShare:  float64(failed) / float64(max(1, failed+healthy)),
		mayHideClients: !isTCP(s), // The kernel does not count UDP flows as active.
	}
	for _, m := range s.Members {
		if hasFailed[m.Addr] {
			split.toFailed += float64(m.RecentConnections)
			split.mayHideClients = split.mayHideClients || m.Active > 0
		}
	}
	split.toOthers = max(0, float64(s.RecentConnections)-split.toFailed)
	return split
}

// favoursFailed reports whether failed servers got more than half, and more than their weights and chance explain.
func (t trafficSplit) favoursFailed() bool {
	if t.toFailed <= t.toOthers || t.toFailed < fewestFailures {
		return false
	}
	expected := t.expectedShare * (t.toFailed + t.toOthers)
	standardDeviation := math.Sqrt(expected * (1 - t.expectedShare))
	return t.toFailed > expected+2*standardDeviation
}

// avoidsFailed reports whether there is traffic, and failed servers have none of it. A small share is not enough,
// because clients that wait for a silent server make far fewer connections than those that are served.
func (t trafficSplit) avoidsFailed() bool {
	return t.toFailed == 0 && t.toOthers >= enoughConnections && !t.mayHideClients
}

func (t trafficSplit) String() string {
	return fmt.Sprintf("failed servers get %.0f%% of the new connections", 100*t.toFailed/(t.toFailed+t.toOthers))
}
