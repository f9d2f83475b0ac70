package policy

import (
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// readLogConnections reads the field log_connections of the virtual server that is declared at a position. With IPVS it
// gets a hint and is ignored, because clients are served as well without a log.
func readLogConnections(f *args.Fields, at host.Position, forIPVS bool, hints *hintList) bool {
	isWanted := f.Bool("log_connections", false)
	if isWanted && forIPVS {
		hints.addForStatus(at, "log_connections has no effect, because IPVS logs no connections; "+
			"give luavs the flag --dataplane proxy, or leave out the field")
		return false
	}
	return isWanted
}
