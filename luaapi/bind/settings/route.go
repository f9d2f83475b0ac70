package settings

import (
	"math"

	"luavs/checks/connect"
	"luavs/luaapi/bind/args"
)

// ReadRoute reads where a check connects, and how: the fields addr, port, source,
// interface and mark. It returns the zero Route if they have mistakes.
func ReadRoute(f *args.Fields) connect.Route {
	route := ReadHostRoute(f)
	route.Port = uint16(f.Int("port", 0, 1, math.MaxUint16))
	return route
}

// ReadHostRoute reads the route of a check that uses no port.
func ReadHostRoute(f *args.Fields) connect.Route {
	route := ReadOutgoing(f)
	route.Addr = readIP(f, "addr")
	if NoteSettings(f, route.Mistakes()) {
		return connect.Route{}
	}
	return route
}

// ReadOutgoing reads how packets leave this machine: source, interface and mark.
func ReadOutgoing(f *args.Fields) connect.Route {
	return connect.Route{
		Source:    readIP(f, "source"),
		Interface: f.String("interface", ""),
		Mark:      uint32(f.Int("mark", 0, 1, math.MaxUint32)),
	}
}
