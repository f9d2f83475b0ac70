package engine

import (
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// chaosEvents are the events of a chaos test. Each has a number of cards in a deck, from which the next
// event is drawn until it is empty: so their frequencies are fixed, and only the order is random.
var chaosEvents = []struct {
	cards  int
	happen func(*chaos)
}{
	{6, (*chaos).changeServer},
	{6, (*chaos).editKernel},
	{4, (*chaos).markServer},
	{3, (*chaos).changeSource},
	{3, (*chaos).connections},
	{2, (*chaos).reload},
	{2, (*chaos).breakPolicyFunction},
	{2, (*chaos).breakKernel},
	{2, (*chaos).stall},
	{2, (*chaos).setClock},
	{2, (*chaos).restart},
	{1, (*chaos).flushTable},
	{1, (*chaos).loseNetwork},
}

// nextEvent has the next event happen.
func (c *chaos) nextEvent() {
	if len(c.deck) == 0 {
		for event, e := range chaosEvents {
			for range e.cards {
				c.deck = append(c.deck, event)
			}
		}
		c.Shuffle(len(c.deck), func(i, j int) { c.deck[i], c.deck[j] = c.deck[j], c.deck[i] })
	}
	event := c.deck[0]
	c.deck = c.deck[1:]
	chaosEvents[event].happen(c)
}

// disturbServers records that an event concerns some servers, and so their services.
func (c *chaos) disturbServers(what string, servers ...*chaosServer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = what
	for _, s := range servers {
		s.disturb()
		s.service.disturb()
		s.servedBefore = false
	}
}

// disturbService records that an event concerns a service, but none of its servers.
func (c *chaos) disturbService(what string, s *chaosService) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = what
	s.disturb()
}

// disturbFurther records an event that must change nothing where no other event is recent. It may delay
// the effects of recent ones.
func (c *chaos) disturbFurther(what string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = what
	for _, s := range c.services {
		if !s.isCalm() {
			s.disturb()
		}
	}
	for _, s := range c.servers {
		if !s.isCalm() {
			s.disturb()
		}
	}
}

// temporarily has a fault begin now and end after a random time, and calls note both times.
func (c *chaos) temporarily(what string, most time.Duration, note func(what string), begin, end func()) {
	c.mu.Lock()
	begin()
	c.mu.Unlock()
	note(what)
	time.AfterFunc(time.Duration(c.Int64N(int64(most))), func() {
		c.mu.Lock()
		end()
		c.mu.Unlock()
		note(what + " ended")
	})
}

func (c *chaos) anyServer() *chaosServer { return c.servers[c.IntN(len(c.servers))] }

// changeServer has a server respond in another way.
func (c *chaos) changeServer() {
	modes := []string{"pass", "pass", "pass", "slow", "refuse", "mute", "late", "broken"}
	s := c.anyServer()
	c.mu.Lock()
	s.mode = modes[c.IntN(len(modes))]
	c.mu.Unlock()
	c.disturbServers(s.addr.String()+" "+s.mode, s)
}

// reload loads the config again, half of the time with other weights.
func (c *chaos) reload() {
	version := c.version + c.IntN(2)
	if version != c.version {
		for _, s := range c.services {
			c.disturbService("other weights", s)
		}
	}
	c.version = version
	c.load()
	c.disturbFurther("reload")
}

// restart ends the engine, and starts another one with its saved state.
func (c *chaos) restart() {
	c.stop()
	c.start()
	c.disturbFurther("restart")
}

// markServer drains a server or puts it in maintenance, or resumes it.
func (c *chaos) markServer() {
	s := c.anyServer()
	mayBeUnknownToEngine := s.gone || (s.sourced && !s.isCalm())
	if mayBeUnknownToEngine {
		return
	}
	key, m := s.service.key(), model.Mark{Kind: model.MarkDrain}
	switch c.IntN(3) {
	case 0:
		m.Until = time.Now().Add(time.Duration(c.IntN(10)) * time.Second)
	case 1:
		m.Kind = model.MarkMaintenance
	}
	do := func() error { return c.handle.Mark(c.Context(), key, s.addr, m) }
	if s.marked {
		do = func() error { return c.handle.Resume(c.Context(), key, s.addr) }
	}
	if err := do(); err != nil {
		c.Fatal(err)
	}
	c.mu.Lock()
	s.marked = !s.marked
	c.mu.Unlock()
	c.disturbServers("mark "+s.addr.String(), s)
}

// connections changes the number of connections of a server.
func (c *chaos) connections() {
	s := c.anyServer()
	// The error is ignored, because the kernel need not have the server at this moment.
	c.Memory.SetConnections(s.service.key(), s.addr, uint32(c.IntN(3)), 0)
}

// changeSource has a source list one server more or less, or fail for a while.
func (c *chaos) changeSource() {
	s := c.services[chaosServices-1-c.IntN(2)]
	if srv := s.servers[chaosServers-1]; srv.isCalm() && c.IntN(2) == 0 { // so that the engine takes in each list
		c.mu.Lock()
		srv.gone, srv.marked = !srv.gone, false // its mark is removed with it
		c.mu.Unlock()
		c.disturbServers("the source lists another "+srv.addr.String(), srv)
		return
	}
	how := []string{"fails", "is empty", "hangs", "lists one twice"}[c.IntN(4)]
	c.temporarily("a source "+how, 10*time.Second, c.disturbFurther, func() { s.sourceFault = how },
		func() { s.sourceFault = "" })
}

// editKernel changes a service that we own, as with ipvsadm.
func (c *chaos) editKernel() {
	s := c.anyServer()
	ops := []ipvs.Op{
		ipvs.AddService, ipvs.SetService, ipvs.DelService,
		ipvs.AddDestination, ipvs.SetDestination, ipvs.DelDestination,
	}
	change := ipvs.Change{
		Op:      ops[c.IntN(len(ops))],
		Service: ipvs.Service{ServiceKey: s.service.key(), Scheduler: "lc"},
	}
	if change.Op >= ipvs.AddDestination {
		change.Destination = ipvs.Destination{Addr: s.addr, Weight: c.IntN(9)}
	}
	stranger := change.Op == ipvs.AddDestination && c.IntN(2) == 0
	if stranger {
		change.Destination.Addr = tabletest.RIP(chaosForeign)
	}
	c.edited(s.service)
	c.Memory.Apply([]ipvs.Change{change}) // which may be rejected
	switch what := "edit " + change.String(); {
	case change.Op == ipvs.DelService:
		c.disturbServers(what, s.service.servers...)
	case stranger || change.Op < ipvs.AddDestination:
		c.disturbService(what, s.service)
	default:
		c.disturbServers(what, s)
	}
}

// breakPolicyFunction has the policy function of a service fail for a while.
func (c *chaos) breakPolicyFunction() {
	s := c.services[2*c.IntN(chaosServices/2)]
	c.temporarily("script", 10*time.Second, c.disturbFurther, func() { s.broken = true }, func() { s.broken = false })
}

// breakKernel has changes and readings of the kernel fail for a while.
func (c *chaos) breakKernel() {
	f := faults{reads: []float64{0, c.Float64(), 1}[c.IntN(3)], changes: c.Float64()}
	c.temporarily("kernel", 10*time.Second, c.disturbFurther, func() { c.faults = f }, func() { c.faults = faults{} })
}

// edited notes that another program changes services.
func (c *chaos) edited(services ...*chaosService) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range services {
		s.edited = time.Now()
	}
}

// flushTable deletes the whole table; the other programs restore their services at once.
func (c *chaos) flushTable() {
	c.edited(c.services...)
	c.Memory.Flush()
	c.addForeign()
	c.disturbServers("module", c.servers...)
}

// loseNetwork loses all replies for a while.
func (c *chaos) loseNetwork() {
	well := c.serversInRotation()
	if well == nil {
		return
	}
	disturbAll := func(what string) { c.disturbServers(what, c.servers...) }
	c.temporarily("network", 40*time.Second, disturbAll, func() { c.lost = true }, func() { c.lost = false })
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lost && len(well) > chaosServers { // of several services, and enough to detect isolation
		for _, s := range well {
			s.servedBefore = true
		}
	}
}

// serversInRotation returns the calm servers that must be in rotation; nil while the network is lost.
func (c *chaos) serversInRotation() []*chaosServer {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lost {
		return nil
	}
	well := []*chaosServer{}
	for _, s := range c.servers {
		if s.isCalm() && s.mustServe() {
			well = append(well, s)
		}
	}
	return well
}

// stall simulates that the process did not run for up to an hour.
func (c *chaos) stall() {
	c.engine.stalls.Simulate(time.Duration(c.Int64N(int64(time.Hour))), 0)
	c.disturbFurther("stall")
}

// setClock sets the clock by some hours. In a bubble, times have no reading of the monotonic clock, so
// only the rescheduling of times of day is tested here. Kernel tests cover the rest.
func (c *chaos) setClock() {
	by := time.Duration(c.IntN(49)-24) * time.Hour
	c.engine.stalls.Simulate(0, by)
	c.disturbFurther("the clock was set by " + by.String())
}
