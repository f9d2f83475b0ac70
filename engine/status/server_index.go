package status

import (
	"net/netip"

	"luavs/engine/model/history"
)

// AllServers stands in place of the address of a server for a whole virtual server.
const AllServers = "*"

// A ServerKey names a real server in one virtual server, across readings of the status.
type ServerKey struct{ Service, Addr string }

// KeyOf returns the key of the server that a subject names.
func KeyOf(s history.Subject) ServerKey { return ServerKey{s.Service, s.Addr} }

func (k ServerKey) String() string {
	if k.Addr == AllServers {
		return k.Service
	}
	return k.Addr + " in " + k.Service
}

// AddrPort returns the address of the server.
func (k ServerKey) AddrPort() netip.AddrPort {
	// The daemon has formatted the address.
	addr, _ := netip.ParseAddrPort(k.Addr)
	return addr
}

// IP returns the address of the server's machine.
func (k ServerKey) IP() netip.Addr { return k.AddrPort().Addr() }

// An IndexedServer is a real server together with its virtual server. The zero value is one that the status does not
// have: a source may drop a server while it restarts.
type IndexedServer struct {
	*ServerStatus
	Service *ServiceStatus
}

// IsListed reports whether the status has the server.
func (s IndexedServer) IsListed() bool { return s.ServerStatus != nil }

// Key returns the key of a listed server.
func (s IndexedServer) Key() ServerKey { return ServerKey{s.Service.Service, s.Addr} }

// Subject returns the names of a listed server.
func (s IndexedServer) Subject() history.Subject {
	return history.Subject{Service: s.Service.Service, Name: s.Service.Name, Server: s.Name, Addr: s.Addr}
}

// A ServerIndex finds the servers of one reading of the status. It points into that status.
type ServerIndex map[ServerKey]IndexedServer

// IndexServers returns an index of the listed servers of some virtual servers.
func IndexServers(services []*ServiceStatus) ServerIndex {
	index := ServerIndex{}
	for _, service := range services {
		for i := range service.Servers {
			index.Add(service, &service.Servers[i])
		}
	}
	return index
}

// Add adds a server of a virtual server, in place of any other with its address.
func (index ServerIndex) Add(service *ServiceStatus, srv *ServerStatus) {
	s := IndexedServer{srv, service}
	index[s.Key()] = s
}

// AllServices returns the virtual servers of all policies. They point into the status.
func (s Status) AllServices() (all []*ServiceStatus) {
	for _, p := range s.Policies {
		for i := range p.Services {
			all = append(all, &p.Services[i])
		}
	}
	return all
}
