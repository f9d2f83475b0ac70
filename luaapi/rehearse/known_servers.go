package rehearse

import (
	"net/netip"
	"slices"

	"luavs/ipvs"
)

// knownServers has every real server that the policies of a test have had. An address can have a different name in
// each virtual server; the latest comes first.
type knownServers map[netip.AddrPort][]serverName

type serverName struct {
	service ipvs.ServiceKey
	name    string
}

// add replaces the name that a server has had in the same virtual server.
func (k knownServers) add(addr netip.AddrPort, latest serverName) {
	others := slices.DeleteFunc(k[addr], func(n serverName) bool { return n.service == latest.service })
	k[addr] = slices.Insert(others, 0, latest)
}

// nameOf returns the latest name of a server, or "" for an unknown address.
func (k knownServers) nameOf(addr netip.AddrPort) string {
	if len(k[addr]) == 0 {
		return ""
	}
	return k[addr][0].name
}

func (k knownServers) isNamed(addr netip.AddrPort, name string) bool {
	return slices.ContainsFunc(k[addr], func(n serverName) bool { return n.name == name })
}

// names returns all names, sorted.
func (k knownServers) names() (all []string) {
	for _, ofServer := range k {
		for _, n := range ofServer {
			all = append(all, n.name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
