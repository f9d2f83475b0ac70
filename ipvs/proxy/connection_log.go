package proxy

import (
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// The connection log has one line for each connection or flow that has ended. A worker fills in a record and passes it to
// the goroutine that writes, and lines beyond a limit are only counted.

// maxLinesPerSecond limits the connection log of all services together. It is below the 10,000 lines in 30 seconds at
// which journald begins to drop all of the daemon's lines, including its warnings.
const maxLinesPerSecond = 200

// A connectionLog writes a line for each connection or flow that has ended, or else counts it. It writes in its own
// goroutine, so that workers neither format lines nor wait for the logger.
type connectionLog struct {
	to      *slog.Logger
	waiting chan *record
	report  *time.Timer   // fires a second after leftOut has risen from 0
	done    chan struct{} // closed when everything is written

	mu          sync.Mutex
	secondBegan time.Time
	taken       int // lines since secondBegan
	leftOut     int // lines since the last report

	// last has the lines of a stop that are above the limit. There is at most one for each open connection.
	last       []*record
	isStopping bool
}

func startConnectionLog(to *slog.Logger) *connectionLog {
	l := &connectionLog{to: to, waiting: make(chan *record, maxLinesPerSecond), done: make(chan struct{})}
	l.report = time.NewTimer(time.Second)
	l.report.Stop()
	go l.run()
	return l
}

// add logs the end of a connection or flow, unless it has no record or its log is off by now. Any goroutine may call
// it, and it never waits for the logger.
func (l *connectionLog) add(r *record, why ending) {
	if r == nil || !r.service.logs.Load() {
		return
	}
	r.finish(why)

	l.mu.Lock()
	defer l.mu.Unlock()
	if r.ended.Sub(l.secondBegan) >= time.Second {
		l.secondBegan, l.taken = r.ended, 0
	}
	// Only the holder of the lock sends, so the room cannot vanish.
	hasRoom := len(l.waiting) < cap(l.waiting)
	if hasRoom && l.taken < maxLinesPerSecond {
		l.taken++
		l.waiting <- r
		return
	}
	mayBeOfStop := r.why == endStopped || r.why == endVIPLost
	if l.isStopping && mayBeOfStop {
		l.last = append(l.last, r)
		return
	}
	l.leftOut++
	if l.leftOut == 1 {
		l.report.Reset(time.Second)
	}
}

func (l *connectionLog) beginStop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isStopping = true
}

// close returns when all lines are written or reported. Nothing may be added any more.
func (l *connectionLog) close() {
	close(l.waiting)
	<-l.done
	for _, r := range l.last {
		l.write(r)
	}
}

func (l *connectionLog) run() {
	defer close(l.done)
	for {
		select {
		case r, isOpen := <-l.waiting:
			if !isOpen {
				l.reportLeftOut()
				return
			}
			l.write(r)
		case <-l.report.C:
			l.reportLeftOut()
		}
	}
}

func (l *connectionLog) write(r *record) {
	attrs := []any{"service", r.service.key, "client", r.client, "server", r.server, "source", r.source}
	if !r.began.IsZero() {
		duration := r.ended.Sub(r.began).Round(time.Millisecond)
		attrs = append(attrs, "duration", duration, "bytes_in", r.in, "bytes_out", r.out)
	}
	attrs = append(attrs, "end", string(r.why))
	l.to.Info("connection", attrs...)
}

func (l *connectionLog) reportLeftOut() {
	l.mu.Lock()
	lines := l.leftOut
	l.leftOut = 0
	l.mu.Unlock()
	if lines > 0 {
		l.to.Info("too many connections to log; lines were left out", "lines", lines,
			"fix", "turn off log_connections for busy virtual servers")
	}
}

// An ending is why a connection or a flow has ended. Programs read the values in the log, so they never change.
type ending string

const (
	endClosed      ending = "closed"
	endClientReset ending = "client-reset"
	endServerReset ending = "server-reset"
	endNoServer    ending = "no-server"
	endRemoved     ending = "server-removed"
	endIdle        ending = "idle"
	endEvicted     ending = "evicted"
	endVIPLost     ending = "vip-lost"
	endStopped     ending = "stopped"
	endError       ending = "error"
)

// endingAfter returns the ending for an error of [connectNow] or [openFlow]. The servers are not to blame if the director
// has run out of ports, files or memory.
func endingAfter(errno unix.Errno) ending {
	switch errno {
	case unix.EADDRNOTAVAIL, unix.EAGAIN, unix.EMFILE, unix.ENFILE, unix.ENOBUFS, unix.ENOMEM:
		return endError
	}
	return endNoServer
}

// A record collects what the log says about a connection or a flow. It belongs to a worker until that passes it to
// [connectionLog.add]. What is not logged has the nil record, which ignores everything.
type record struct {
	service                *service
	client, server, source netip.AddrPort

	// began is zero if the log was turned on later. The counts are then incomplete.
	began   time.Time
	in, out uint64 // bytes from the client, and from the server

	ended time.Time
	why   ending
}

// newRecord returns the record for a new client, or nil if the service logs no connections.
func (s *service) newRecord(client netip.AddrPort) *record {
	if !s.logs.Load() {
		return nil
	}
	return &record{service: s, client: client, began: time.Now()}
}

// noteServer notes the destination and the socket that leads there. After a retry, the last one counts.
func (r *record) noteServer(to *destination, fd int32) {
	if r != nil {
		r.server, r.source = to.addr, nameOf(fd)
	}
}

func (r *record) countIn(bytes int) {
	if r != nil {
		r.in += uint64(bytes)
	}
}

func (r *record) countOut(bytes int) {
	if r != nil {
		r.out += uint64(bytes)
	}
}

// finish completes the record. A service that ends deletes its destinations, which must not look like their failure.
func (r *record) finish(why ending) {
	r.ended, r.why = time.Now(), why
	if why == endNoServer {
		r.server, r.source = netip.AddrPort{}, netip.AddrPort{}
	}
	hasLostServer := why == endNoServer || why == endRemoved
	if hasLostServer && r.service.hasEnded.Load() {
		r.why = endStopped
	}
}

// records has the records of a worker's TCP connections. They are kept apart, so that a connection that is not logged
// takes no more memory.
type records map[*connection]*record

// begin gives a new connection a record if its service logs connections.
func (all records) begin(c *connection, client netip.AddrPort) {
	if r := c.service.newRecord(client); r != nil {
		all[c] = r
	}
}

func (all records) of(c *connection) *record { return all[c] }

// take returns the record of a connection that has ended, and forgets it.
func (all records) take(c *connection) *record {
	r := all[c]
	delete(all, c)
	return r
}

// recordOpen gives a record to the connections and flows that were already open when their log was turned on. They may
// last for days, and must be traceable too.
func (w *worker) recordOpen() {
	for c := range w.connections {
		if c.service.logs.Load() && w.records.of(c) == nil {
			w.records[c] = &record{service: c.service, client: peerOf(c.client.fd)}
			w.records.of(c).noteServer(c.to, c.server.fd)
		}
	}
	for _, f := range w.flows.byKey {
		if s := f.listener.service; s.logs.Load() && f.record == nil {
			f.record = &record{service: s, client: f.key.client}
			f.record.noteServer(f.to, f.fd)
		}
	}
}
