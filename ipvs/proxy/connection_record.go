package proxy

import (
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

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
