package failover

import "luavs/engine/control/request"

// A fault is a sequence of steps. At its beginning, lb1 is the master.
type fault struct {
	name  string
	steps steps

	// demand replaces the comparison of the two directors, if it is set.
	demand demand
}

// A step is an action on some directors, at a time since the beginning of the fault.
type step struct {
	at second
	on directors
	do action
}

type (
	steps     []step
	second    int
	directors int
	action    func(*director)
)

const (
	lb1 directors = 1 << iota
	lb2
	both = lb1 | lb2
)

// A demand is what the master must do from a time until the end of the fault.
type demand struct {
	isMet func(master *director) bool
	from  second
}

func finds(prefix string, c condition) action {
	return func(d *director) { d.setCondition(prefix, c) }
}

func loses(prefix string) action   { return finds(prefix, unreachable) }
func stops(prefix string) action   { return finds(prefix, refusing) }
func regains(prefix string) action { return finds(prefix, healthy) }

func stopWatched(d *director) { d.setCondition(d.layout.watched, refusing) }

func restart(d *director) {
	d.stop()
	d.start()
}

func yield(d *director) {
	d.hasYielded = true
	d.order(request.Command{Do: request.DoYield, Server: "pair"})
}

func forceA(d *director) {
	for _, addr := range []string{farmA + "1:80", farmA + "2:80"} {
		d.order(request.Command{Do: request.DoForce, Server: addr, For: "1h"})
	}
}

func closeWeb(d *director)  { d.orderWeb(request.DoClose) }
func reopenWeb(d *director) { d.orderWeb(request.DoReopen) }

// orderWeb gives a command to each port of the site web.
func (d *director) orderWeb(verb string) {
	d.order(request.Command{Do: verb, Service: "web"})
	if d.layout.has("web_tls") {
		d.order(request.Command{Do: verb, Service: "web_tls"})
	}
}

// In the name of a fault, A and B are the farms. What is "off" refuses connections from both directors.

var faultsOfA = []fault{
	{name: "lb1 loses A", steps: steps{{0, lb1, loses(farmA)}}},
	{name: "lb2 loses A", steps: steps{{0, lb2, loses(farmA)}}},
	{name: "both lose A", steps: steps{{0, both, loses(farmA)}}},
}

var faultsOfB = []fault{
	{name: "lb1 loses B", steps: steps{{0, lb1, loses(farmB)}}},
}

var faultsOfAAndAnother = []fault{
	{name: "lb1 loses all", steps: steps{{0, lb1, loses(allNetworks)}}},
	{name: "A off, yield", steps: steps{{0, both, stops(farmA)}, {10, lb1, yield}}},
}

var faultsOfAAndB = []fault{
	{name: "B off, lb1 loses A", steps: steps{{0, both, stops(farmB)}, {10, lb1, loses(farmA)}}},
	{name: "A off, lb1 loses B", steps: steps{{0, both, stops(farmA)}, {10, lb1, loses(farmB)}}},
	{name: "lb2 loses B, yield", steps: steps{{0, lb2, loses(farmB)}, {40, lb1, yield}}},
	{name: "lb1 loses A, lb2 loses B", steps: steps{{0, lb1, loses(farmA)}, {0, lb2, loses(farmB)}}},
}

var faultsOfWatched = []fault{
	{name: "lb1 loses the watched", steps: steps{{0, lb1, stopWatched}}},
	{name: "lb2 loses the watched, yield", steps: steps{{0, lb2, stopWatched}, {10, lb1, yield}}},
	{name: "watched off", steps: steps{{0, both, stopWatched}}},
	{name: "watched off, yield", steps: steps{{0, both, stopWatched}, {10, lb1, yield}}},
}

var faultsOfAAndWatched = []fault{
	{name: "lb1 loses A and the watched", steps: steps{{0, lb1, stopWatched}, {0, lb1, loses(farmA)}}},
	{name: "watched off, lb1 loses the farms", steps: steps{{0, both, stopWatched}, {10, lb1, loses(farmA)}, {10, lb1, loses(farmB)}}},
	{name: "lb2 loses A, lb1 loses the watched", steps: steps{{0, lb2, loses(farmA)}, {40, lb1, stopWatched}}},
	{name: "A off, lb1 loses the watched", steps: steps{{0, both, stops(farmA)}, {10, lb1, stopWatched}}},
}

var faultsOfUplink = []fault{
	{name: "the uplink hangs for lb1", steps: steps{{0, lb1, finds(remote, hanging)}}},
	{name: "the uplink hangs for lb1, lb1 restarts", steps: steps{{0, lb1, finds(remote, hanging)}, {40, lb1, restart}}},
}

var faultsOfFailOpen = []fault{
	{name: "A hangs for lb1", steps: steps{{0, lb1, finds(farmA, hanging)}}},
	{name: "A's page fails", steps: steps{{0, both, finds(farmA, brokenPage)}}},
}

var commandsForA = []fault{
	{name: "A forced", steps: steps{{0, both, finds(farmA, brokenPage)}, {1, both, forceA}}},
	{name: "A forced, lb1 loses A", steps: steps{{0, both, finds(farmA, brokenPage)}, {1, both, forceA}, {10, lb1, loses(farmA)}}},
	{name: "A closed and off", steps: steps{{0, both, closeWeb}, {2, both, stops(farmA)}}},
}

var commandsBesideB = []fault{
	{name: "A closed, lb1 loses B", steps: steps{{0, both, closeWeb}, {10, lb1, loses(farmB)}}},
	{name: "A closed and off, lb1 loses B", steps: steps{{0, both, closeWeb}, {2, both, stops(farmA)}, {10, lb1, loses(farmB)}}},
}

// commonFaults concern both directors, although they notice them at different times.
var commonFaults = []fault{
	{name: "A off and on", steps: steps{{0, both, stops(farmA)}, {75, both, regains(farmA)}}},
	{name: "A off, lb1 restarts", steps: steps{{0, both, stops(farmA)}, {70, lb1, restart}}},
	{name: "A off, lb2 restarts", steps: steps{{0, both, stops(farmA)}, {70, lb2, restart}}},
	{name: "A's page fails for lb1 first", steps: steps{{0, lb1, finds(farmA, brokenPage)}, {10, lb2, finds(farmA, brokenPage)}}},
	{
		name:  "A's page returns for lb2 first",
		steps: steps{{0, both, finds(farmA, brokenPage)}, {65, lb2, regains(farmA)}, {75, lb1, regains(farmA)}},
	},
}
