package engine

import (
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// This file has the events that TestChaos causes at random. Each event records which servers and services it disturbs,
// because their state is not verified again until the engine has had time to catch up.

// chaosEvents says how often each event occurs in one shuffled batch. Batches keep the frequencies fixed, so that only
// the order is random and each round has every event.
var chaosEvents = []struct {
	count int
	cause func(*chaos)
}{
	{6, (*chaos).changeServer},
	{6, (*chaos).editKernel},
	{4, (*chaos).toggleMark},
	{3, (*chaos).changeSource},
	{3, (*chaos).changeConnections},
	{2, (*chaos).reload},
	{2, (*chaos).breakPolicyFunction},
	{2, (*chaos).breakKernel},
	{2, (*chaos).stall},
	{2, (*chaos).setClock},
	{2, (*chaos).restart},
	{1, (*chaos).flushTable},
	{1, (*chaos).loseNetwork},
}

func (c *chaos) causeNextEvent() {
	if len(c.upcoming) == 0 {
		for _, e := range chaosEvents {
			for range e.count {
				c.upcoming = append(c.upcoming, e.cause)
			}
		}
		swap := func(i, j int) { c.upcoming[i], c.upcoming[j] = c.upcoming[j], c.upcoming[i] }
		c.eventRand.Shuffle(len(c.upcoming), swap)
	}

	cause := c.upcoming[0]
	c.upcoming = c.upcoming[1:]
	cause(c)
}

// pick returns one of the choices at random.
func pick[T any](c *chaos, choices ...T) T { return choices[c.eventRand.IntN(len(choices))] }

func (c *chaos) flipCoin() bool { return c.eventRand.IntN(2) == 0 }

// locked runs a function that changes what the engine's goroutines read.
func (c *chaos) locked(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// disturbServers records that an event concerns some servers, and so their services.
func (c *chaos) disturbServers(event string, servers ...*chaosServer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastEvent = event
	for _, srv := range servers {
		srv.disturb()
		srv.service.disturb()
		srv.mustSurviveOutage = false
	}
}

// disturbService records that an event concerns a service, but none of its servers.
func (c *chaos) disturbService(event string, s *chaosService) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastEvent = event
	s.disturb()
}

// prolongDisturbances records an event that must change nothing by itself, but may delay the effects of recent events.
func (c *chaos) prolongDisturbances(event string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastEvent = event
	for _, s := range c.services {
		if !s.isCalm() {
			s.disturb()
		}
	}
	for _, srv := range c.servers {
		if !srv.isCalm() {
			srv.disturb()
		}
	}
}

// afterRandomDelay calls f within the given time.
func (c *chaos) afterRandomDelay(limit time.Duration, f func()) {
	time.AfterFunc(time.Duration(c.eventRand.Int64N(int64(limit))), f)
}

// injectBriefly begins a fault that the engine must ride out, and ends it within ten seconds.
func (c *chaos) injectBriefly(fault string, begin, end func()) {
	c.locked(begin)
	c.prolongDisturbances(fault)
	c.afterRandomDelay(10*time.Second, func() {
		c.locked(end)
		c.prolongDisturbances("the end of " + fault)
	})
}

// changeServer makes a server respond in another way. Passing is the most likely, so that services mostly have servers.
func (c *chaos) changeServer() {
	srv := pick(c, c.servers...)
	mode := pick(c, modePass, modePass, modePass, modeSlow, modeRefuse, modeSilent, modeTooLate, modeBrokenCheck)
	c.locked(func() { srv.mode = mode })
	c.disturbServers(fmt.Sprintf("the mode %s of %v", mode, srv.addr), srv)
}

// reload loads the config again, half of the time with other weights.
func (c *chaos) reload() {
	keepsWeights := c.flipCoin()
	if !keepsWeights {
		c.version++
		for _, s := range c.services {
			c.disturbService("new weights", s)
		}
	}
	c.load()
	c.prolongDisturbances("a reload")
}

// restart stops the engine, and starts another one with its saved state.
func (c *chaos) restart() {
	c.stopEngine()
	c.startEngine()
	c.prolongDisturbances("a restart")
}

// toggleMark drains a server or puts it in maintenance. If it has such a mark already, it resumes the server.
func (c *chaos) toggleMark() {
	srv := pick(c, c.servers...)
	mayBeUnknownToEngine := srv.isUnlisted || (srv.isDiscovered && !srv.isCalm())
	if mayBeUnknownToEngine {
		return
	}

	mark := c.randomMark()
	if srv.isMarked {
		must(c.T, c.handle.Resume(c.Context(), srv.service.key(), srv.addr))
	} else {
		must(c.T, c.handle.Mark(c.Context(), srv.service.key(), srv.addr, mark))
	}
	c.locked(func() { srv.isMarked = !srv.isMarked })
	c.disturbServers("a mark or resume of "+srv.addr.String(), srv)
}

// randomMark returns a drain with or without a deadline, or maintenance.
func (c *chaos) randomMark() model.Mark {
	switch c.eventRand.IntN(3) {
	case 0:
		deadline := time.Duration(c.eventRand.IntN(10)) * time.Second
		return model.Mark{Kind: model.MarkDrain, Until: time.Now().Add(deadline)}
	case 1:
		return model.Mark{Kind: model.MarkMaintenance}
	}
	return model.Mark{Kind: model.MarkDrain}
}

// changeConnections changes the number of a server's active connections, which decides when its drain ends.
func (c *chaos) changeConnections() {
	srv := pick(c, c.servers...)
	active := uint32(c.eventRand.IntN(3))

	// The error is ignored, because the kernel need not have the server at this moment.
	c.Memory.SetConnections(srv.service.key(), srv.addr, active, 0)
}

// changeSource makes a source drop its last server or list it again, or else fail for a while.
func (c *chaos) changeSource() {
	s := pick(c, c.services[chaosServices-1], c.services[chaosServices-2])
	last := s.servers[chaosServersOfEach-1]

	// The server must be calm. Otherwise the engine might miss one list, and not know that its mark has to go.
	if last.isCalm() && c.flipCoin() {
		c.locked(func() {
			last.isUnlisted = !last.isUnlisted
			last.isMarked = false
		})
		c.disturbServers("a change in the listing of "+last.addr.String(), last)
		return
	}

	fault := pick(c, sourceFails, sourceIsEmpty, sourceHangs, sourceListsDuplicate)
	begin := func() { s.sourceFault = fault }
	end := func() { s.sourceFault = sourceWorks }
	c.injectBriefly("a source that "+string(fault), begin, end)
}

// editKernel changes one of the engine's services, as an operator might do with ipvsadm.
func (c *chaos) editKernel() {
	srv := pick(c, c.servers...)
	op := pick(c,
		ipvs.AddService, ipvs.SetService, ipvs.DelService,
		ipvs.AddDestination, ipvs.SetDestination, ipvs.DelDestination,
	)
	change := ipvs.Change{Op: op, Service: ipvs.Service{ServiceKey: srv.service.key(), Scheduler: "lc"}}
	concernsServer := op >= ipvs.AddDestination
	if concernsServer {
		change.Destination = ipvs.Destination{Addr: srv.addr, Weight: c.eventRand.IntN(9)}
	}
	addsUndeclared := op == ipvs.AddDestination && c.flipCoin()
	if addsUndeclared {
		change.Destination.Addr = tabletest.RIP(chaosUndeclaredServer)
	}

	// The kernel may reject the change, for example because the service exists already.
	c.recordEdit(srv.service)
	c.Memory.Apply([]ipvs.Change{change})

	event := "the edit " + change.String()
	switch {
	case op == ipvs.DelService:
		c.disturbServers(event, srv.service.servers...)
	case concernsServer && !addsUndeclared:
		c.disturbServers(event, srv)
	default:
		c.disturbService(event, srv.service)
	}
}

// recordEdit notes that another program changes services, which entitles the engine to report drift.
func (c *chaos) recordEdit(services ...*chaosService) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range services {
		s.editedAt = time.Now()
	}
}

// breakPolicyFunction makes the policy function of a service fail for a while.
func (c *chaos) breakPolicyFunction() {
	s := pick(c, c.services[0], c.services[2], c.services[4]) // These services have a policy function.
	begin := func() { s.policyFunctionFails = true }
	end := func() { s.policyFunctionFails = false }
	c.injectBriefly("a failing policy function", begin, end)
}

// breakKernel makes some changes fail for a while, and none, some or all of the readings.
func (c *chaos) breakKernel() {
	some := c.eventRand.Float64()
	rates := faultRates{reads: pick(c, 0, some, 1), changes: c.eventRand.Float64()}
	begin := func() { c.faults = rates }
	end := func() { c.faults = faultRates{} }
	c.injectBriefly("a failing kernel", begin, end)
}

// flushTable deletes the whole table. The other programs restore their services immediately.
func (c *chaos) flushTable() {
	c.recordEdit(c.services...)
	c.Memory.Flush()
	c.addForeignServices()
	c.disturbServers("a flush of the table", c.servers...)
}

// loseNetwork makes all servers silent for a while. The engine must conclude that the fault is the director's, and keep
// the servers in rotation.
func (c *chaos) loseNetwork() {
	var wasDown bool
	var serving []*chaosServer
	c.locked(func() {
		wasDown = c.isNetworkDown
		c.isNetworkDown = true
		for _, srv := range c.servers {
			if srv.isCalm() && srv.mustServe() {
				serving = append(serving, srv)
			}
		}
	})
	if wasDown {
		return
	}
	c.disturbServers("the loss of the network", c.servers...)

	// The engine only blames its network if enough servers of more than one service fall silent.
	if len(serving) > chaosServersOfEach {
		c.locked(func() {
			for _, srv := range serving {
				srv.mustSurviveOutage = true
			}
		})
	}

	c.afterRandomDelay(40*time.Second, func() {
		c.locked(func() { c.isNetworkDown = false })
		c.disturbServers("the return of the network", c.servers...)
	})
}

// stall simulates that the process did not run for up to an hour.
func (c *chaos) stall() {
	duration := time.Duration(c.eventRand.Int64N(int64(time.Hour)))
	c.engine.stalls.Simulate(duration, 0)
	c.prolongDisturbances("a stall")
}

// setClock simulates that the wall clock was set by up to a day in either direction. Virtual time has no monotonic
// clock, so this only tests that times of day are rescheduled. The kernel tests cover the rest.
func (c *chaos) setClock() {
	const maxHours = 24
	hours := c.eventRand.IntN(2*maxHours+1) - maxHours
	shift := time.Duration(hours) * time.Hour
	c.engine.stalls.Simulate(0, shift)
	c.prolongDisturbances("a shift of the clock by " + shift.String())
}
