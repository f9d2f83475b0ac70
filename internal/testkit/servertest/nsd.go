package servertest

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"
)

// NSD runs a real name server, over UDP and TCP, and returns its address. Zones has the
// text of each zone by name. For a zone without a text the server returns SERVFAIL.
func NSD(t testing.TB, zones map[string]string) netip.AddrPort {
	t.Helper()
	s := New(t, Nobody)
	var conf strings.Builder
	conf.WriteString(`
server:
  ip-address: 127.0.0.1@PORT
  username: ""
  rrl-ratelimit: 0
  database: ""
  zonesdir: DIR
  xfrdir: DIR
  pidfile: DIR/pid
  logfile: DIR/log
  xfrdfile: DIR/xfrd
  zonelistfile: DIR/zones
remote-control:
  control-enable: no
`)
	for name, text := range zones {
		fmt.Fprintf(&conf, "zone:\n  name: %s\n  zonefile: %s.zone\n", name, name)
		if text != "" {
			s.Write(name+".zone", text)
		}
	}
	s.Write("nsd.conf", conf.String())
	s.Start("nsd", "/usr/sbin/nsd -d -c DIR/nsd.conf", s.respondsToDNS)
	return s.Addr
}

// respondsToDNS returns nil once the server responds to a query. nsd listens long before that: it first reads its
// zones, and starts the process that serves them.
func (s *Server) respondsToDNS() error {
	const queryForTheRoot = "\x00\x01\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00" + "\x00\x00\x06\x00\x01"
	c, err := net.Dial("udp", s.Addr.String())
	if err != nil {
		return err
	}
	defer c.Close()
	c.SetDeadline(time.Now().Add(Patience)) // the query waits in the socket, or is refused if there is none yet
	if _, err := c.Write([]byte(queryForTheRoot)); err != nil {
		return err
	}
	_, err = c.Read(make([]byte, 1))
	return err
}
