package proxy

import (
	"net/netip"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// To detach a connection or a flow takes it from its worker, and leaves its file descriptors open. A worker of this
// process or of another one can then attach it. Neither step counts or is logged as an end or a beginning.

// detachConnections skips the connections that have ended.
func (w *worker) detachConnections(all []*connection) (detached []passedConnection) {
	for _, c := range all {
		if !c.ended {
			detached = append(detached, w.detachConnection(c))
		}
	}
	return detached
}

func (w *worker) detachConnection(c *connection) passedConnection {
	c.ended = true
	w.files.connections.giveBack(filesOfConnection)
	passed := passedConnection{Settled: c.settled, ProbesServer: c.probesServer, HadUrgentData: c.hadUrgentData}
	passed.passedRoute = c.service.detach(c.to, c.refused())
	passed.Client = w.detachSide(&c.client)
	passed.Server = w.detachSide(&c.server)
	passed.Record = w.records.take(c).passed()
	if c.unanswered() {
		passed.Request = c.attempt.request
	}
	return passed
}

func (w *worker) attachConnection(s *service, passed passedConnection) {
	w.files.connections.Add(-filesOfConnection) // They are open already, so they may overdraw the budget.
	to, refused := s.attach(passed.passedRoute)
	c := &connection{
		service: s, to: to, settled: passed.Settled, probesServer: passed.ProbesServer, hadUrgentData: passed.HadUrgentData,
		serverWrites: 1, // The next write may not be the first; see [side.noDelay].
	}
	c.client = w.attachSide(c, passed.Client)
	c.server = w.attachSide(c, passed.Server)
	if len(refused) > 0 || len(passed.Request) > 0 {
		c.attempt = &attempt{refused: refused, request: passed.Request}
	}
	if passed.Record != nil {
		w.records[c] = passed.Record.attached(s)
	}
	w.begin(c) // The first events tell what the sockets are ready for.
	if !c.ended && to.gone.Load() {
		w.fail(c, endRemoved)
	}
}

func (w *worker) detachSide(s *side) passedSide {
	w.unwatch(s.fd)
	w.sides = forget(w.sides, s.fd)
	passed := passedSide{fd: int(s.fd), Finished: s.finished, Told: s.told, Connecting: s.connecting, Condition: s.condition}
	if s.held == nil {
		return passed
	}
	passed.Held = s.held.bytes
	if p := s.held.pipe; p != nil && p.bytes > 0 {
		passed.Piped, passed.pipeRead, passed.pipeWrite = p.bytes, p.read, p.write
		s.held.pipe = nil
		w.files.pipes.giveBack(filesOfPipe)
	}
	w.drop(s)
	return passed
}

func (w *worker) attachSide(c *connection, passed passedSide) side {
	s := side{connection: c, fd: int32(passed.fd), finished: passed.Finished, told: passed.Told, connecting: passed.Connecting}
	if passed.Condition != intact {
		s.noteFailure(passed.Condition)
	}
	if len(passed.Held) > 0 {
		s.hold().bytes = passed.Held
	}
	if passed.Piped > 0 {
		w.files.pipes.Add(-filesOfPipe)
		s.hold().pipe = &pipe{read: passed.pipeRead, write: passed.pipeWrite, bytes: passed.Piped}
	}
	return s
}

// detachFlows detaches all flows, the oldest first.
func (w *worker) detachFlows() (detached []passedFlow) {
	for f := w.flows.oldest; f != nil; f = w.flows.oldest {
		w.unwatch(f.fd)
		w.flows.remove(f)
		route := f.listener.service.detach(f.to, f.refused)
		detached = append(detached, passedFlow{
			fd: int(f.fd), passedRoute: route, Listener: f.listener.addr, Client: f.key.client, Scope: f.key.scope, Local: f.key.local,
			OnePacket: f.key.to != nil, IdleSeconds: uint32(w.second() - f.last), Record: f.record.passed(),
		})
	}
	return detached
}

func (w *worker) attachFlow(l *listener, passed passedFlow) {
	path := replyPath{client: passed.Client, scope: passed.Scope, local: passed.Local}
	f := &flow{
		key: flowKey{listener: l.tag, replyPath: path}, listener: l, fd: int32(passed.fd), tag: w.newTag(),
		last: w.second() - int64(passed.IdleSeconds),
	}
	f.to, f.refused = l.service.attach(passed.passedRoute)
	if passed.OnePacket {
		f.key.to = f.to
	}
	if passed.Record != nil {
		f.record = passed.Record.attached(l.service)
	}
	w.flows.add(f)
	err := w.watch(f.fd, unix.EPOLLIN, f.tag)
	switch {
	case err != nil:
		w.endFlow(f, endError)
	case f.to.gone.Load():
		w.endFlow(f, endRemoved)
	}
}

// unwatch is needed before a socket goes to another process, because epoll reports it for as long as any has it open.
func (w *worker) unwatch(fd int32) { unix.EpollCtl(w.poll, unix.EPOLL_CTL_DEL, int(fd), nil) }

// detach stops counting a connection or a flow.
func (s *service) detach(to *destination, refused []*destination) passedRoute {
	s.mu.Lock()
	defer s.mu.Unlock()
	to.active--
	to.limit()
	route := passedRoute{Service: s.key, Destination: to.Addr}
	for _, d := range refused {
		route.Refused = append(route.Refused, d.Addr)
	}
	return route
}

// attach counts a connection or a flow as active, but not as a new one, which would show as a surge in the rates.
func (s *service) attach(route passedRoute) (to *destination, refused []*destination) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to = s.findOrGone(route.Destination)
	to.active++
	to.limit()
	for _, addr := range route.Refused {
		refused = append(refused, s.findOrGone(addr))
	}
	return to, refused
}

// findOrGone returns the destination with an address, or else a deleted one. The caller holds the lock.
func (s *service) findOrGone(addr netip.AddrPort) *destination {
	if d := s.byAddr[addr]; d != nil {
		return d
	}
	d := &destination{addr: addr}
	d.gone.Store(true)
	return d
}

// endedService stands for a service that is no longer in the table, so that the end of its connections is logged.
func endedService(key ipvs.ServiceKey) *service {
	s := newService(ipvs.Service{ServiceKey: key, LogConnections: true}, NoHeader)
	s.end()
	return s
}

func (r *record) passed() *passedRecord {
	if r == nil {
		return nil
	}
	return &passedRecord{Client: r.client, Server: r.server, Source: r.source, Began: r.began, In: r.in, Out: r.out}
}

func (r *passedRecord) attached(s *service) *record {
	return &record{service: s, client: r.Client, server: r.Server, source: r.Source, began: r.Began, in: r.In, out: r.Out}
}
