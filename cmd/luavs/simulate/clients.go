package simulate

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"luavs/ipvs"
)

// clients has what the clients of a site get, whichever director serves them. Any goroutine may use it.
type clients struct {
	rotation rotationHistory

	// mu guards stats and neverEmpty.
	mu sync.Mutex

	// stats has what the test has set for each server. Port 0 stands for the whole machine.
	stats map[netip.AddrPort]presetStats

	// neverEmpty has the names of the services that must keep a server in rotation.
	neverEmpty map[ipvs.ServiceKey]string

	// connectionsMu guards open, and the fields of all connections.
	connectionsMu sync.Mutex
	open          []*connection
}

// forbidEmpty makes it a fault of the test if the clients of a service get a table without a server in rotation.
func (c *clients) forbidEmpty(key ipvs.ServiceKey, name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.neverEmpty[key] = name
}

// mustNotBeEmpty returns the name that forbidEmpty has got for a service, if any.
func (c *clients) mustNotBeEmpty(key ipvs.ServiceKey) (name string, isWatched bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name, isWatched = c.neverEmpty[key]
	return name, isWatched
}

// The sync daemon of IPVS sends a new connection within firstSync, and repeats it at syncInterval while it is in use.
const (
	firstSync    = 2 * time.Second
	syncInterval = 10 * time.Second
)

// A connection is one of a client that keeps sending, and so notices at once if it is cut.
type connection struct {
	place
	title string // such as "web1 in web"

	// via is the director through which it runs, and knownTo has those that count it.
	via     *director
	knownTo []*director

	isCut bool

	// syncTimer is nil for a lone director.
	syncTimer *time.Timer
}

// connect opens a connection through a director that has the server in its table.
func (c *clients) connect(via *director, to place, title string) *connection {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	conn := &connection{place: to, title: title, via: via}
	c.open = append(c.open, conn)
	conn.addTo(via)
	via.kernel.countAccepted(to)
	if via.pair != nil {
		conn.syncTimer = time.AfterFunc(firstSync, func() { c.sync(conn) })
	}
	return conn
}

func (conn *connection) addTo(d *director) {
	if !slices.Contains(conn.knownTo, d) && d.kernel.addActive(conn.place, 1) {
		conn.knownTo = append(conn.knownTo, d)
	}
}

// sync copies a connection to the other director if the sync daemons of both run, and can reach each other.
func (c *clients) sync(conn *connection) {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	from := conn.via
	if !slices.Contains(c.open, conn) || from.lifetime.Err() != nil {
		return
	}
	to := from.directors[1-from.index]
	if from.syncsAs(ipvs.Master) && to.syncsAs(ipvs.Backup) {
		conn.addTo(to)
	}
	conn.syncTimer.Reset(syncInterval)
}

func (d *director) syncsAs(role ipvs.Role) bool {
	daemons, _ := d.kernel.Daemons() // Memory does not fail.
	hasDaemon := slices.ContainsFunc(daemons, func(daemon ipvs.Daemon) bool { return daemon.Role == role })
	return hasDaemon && d.isReachable() && !d.lacksPeer.Load()
}

// follow moves each connection to the director that gets its packets now, and cuts it if that one does not know it. While
// no director gets them, the client waits.
func (c *clients) follow(s *site) {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	for _, conn := range slices.Clone(c.open) {
		serving := s.serving(conn.service)
		if len(serving) == 0 {
			continue
		}
		if !slices.Contains(serving, conn.via) {
			conn.via = serving[0]
		}
		if !slices.Contains(conn.knownTo, conn.via) {
			c.cut(conn, cmp.Or(conn.via.name, "the director")+" has removed its server, or does not know it")
		}
	}
}

// forget makes a director lose the connections whose destination it has deleted.
func (c *clients) forget(d *director, isDeleted func(place) bool) {
	c.connectionsMu.Lock()
	for _, conn := range c.open {
		if isDeleted(conn.place) {
			conn.knownTo = slices.DeleteFunc(conn.knownTo, func(other *director) bool { return other == d })
		}
	}
	c.connectionsMu.Unlock()
	c.follow(d.site)
}

// cutServer cuts the connections to a server that has died.
func (c *clients) cutServer(is func(netip.AddrPort) bool) {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	for _, conn := range slices.Clone(c.open) {
		if is(conn.addr) {
			c.cut(conn, "the server has died")
		}
	}
}

// cut and remove need the lock.
func (c *clients) cut(conn *connection, why string) {
	conn.isCut = true
	conn.via.add("clients: the connection to %s is cut: %s", conn.title, why)
	c.remove(conn)
}

func (c *clients) remove(conn *connection) {
	for _, d := range conn.knownTo {
		d.kernel.addActive(conn.place, -1)
	}
	conn.knownTo = nil
	c.open = slices.DeleteFunc(c.open, func(other *connection) bool { return other == conn })
}

// close ends a connection normally, unless it has ended.
func (c *clients) close(conn *connection) {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	c.remove(conn)
}

func (c *clients) isCut(conn *connection) bool {
	c.connectionsMu.Lock()
	defer c.connectionsMu.Unlock()
	return conn.isCut
}
