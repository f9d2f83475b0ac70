package checklib

import (
	"time"

	"luavs/checks/connect"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// A Route is where a check connects, and how.
type Route struct {
	connect.Route

	// ViaService is set if the check connects to the virtual server's address, and
	// reaches its server through IPVS as clients do.
	ViaService bool
}

func readRoute(f *args.Fields) Route     { return Route{Route: settings.ReadRoute(f)} }
func readHostRoute(f *args.Fields) Route { return Route{Route: settings.ReadHostRoute(f)} }

// ReadTCPRoute reads the route of a check over TCP. Only these can have via =
// "service": IPVS remembers for minutes which server a UDP source port belongs
// to, so a datagram could reach another server than the one to be checked.
func ReadTCPRoute(f *args.Fields) Route {
	r := readRoute(f)
	r.ViaService = f.Enum("via", "server", "server", "service") == "service"
	if !r.ViaService {
		return r
	}
	if r.Mark != 0 {
		f.Mistake("mark", `cannot be combined with via = "service", for which LuaVS chooses the mark`)
	}
	if r.Interface != "" {
		f.Mistake("interface", `cannot be combined with via = "service", which uses the route of the service`)
	}
	return r
}

// ReadConnectTimeout reads connect_timeout, for a check over TCP whose timing and route have been read.
func (s *Spec) ReadConnectTimeout(f *args.Fields) {
	const name = "connect_timeout"
	s.ConnectTimeout = f.Duration(name, 0, time.Millisecond)
	if s.ConnectTimeout > 0 && s.ConnectTimeout >= s.timeout {
		f.Mistake(name, "%v is not shorter than timeout = %v, which limits the whole run; write timeout", s.ConnectTimeout, s.timeout)
	}
}
