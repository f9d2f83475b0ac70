package await

import (
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// A Key names a real server in one virtual server, across readings of the status.
type Key struct{ Service, Addr string }

func (k Key) String() string {
	if k.Addr == request.AllServers {
		return k.Service
	}
	return k.Addr + " in " + k.Service
}

// KeysOf returns the keys of the servers that a command has changed.
func KeysOf(changed []request.Result) (keys []Key) {
	for _, result := range changed {
		keys = append(keys, Key{result.Service, result.Server})
	}
	return keys
}

// A Server is a real server in one reading. The zero Server is one that the status does not have: a source may drop a
// server while it restarts.
type Server struct {
	*status.ServerStatus
	Service   *status.ServiceStatus
	InCluster bool

	// mayReturn is true for an unlisted server that is still worth waiting for.
	mayReturn bool
}

// IsListed reports whether the status has the server.
func (s Server) IsListed() bool { return s.ServerStatus != nil }

// Key returns the key of a listed server.
func (s Server) Key() Key { return Key{s.Service.Service, s.Addr} }

// A Reading has the servers of one status.
type Reading map[Key]Server

// Index returns the servers of a status, which it keeps.
func Index(current status.Status) Reading {
	all := Reading{}
	for _, p := range current.Policies {
		for i := range p.Services {
			all.add(&p.Services[i], current.Share != nil)
		}
	}
	return all
}

func (r Reading) add(service *status.ServiceStatus, inCluster bool) {
	for i := range service.Servers {
		s := Server{ServerStatus: &service.Servers[i], Service: service, InCluster: inCluster}
		r[s.Key()] = s
	}
}

// A Completion adds to a reading what became of the changed servers that a service no longer lists.
type Completion func(r Reading, service *status.ServiceStatus, changed []request.Result, inCluster bool)

// AddRemoved is the [Completion] for a drain. A removed server disappears from the status when it leaves the IPVS
// table, so one that a command has changed counts as drained from then on.
func (r Reading) AddRemoved(service *status.ServiceStatus, changed []request.Result, inCluster bool) {
	for i, srv := range service.Removed {
		r[Key{service.Service, srv.Addr}] = Server{ServerStatus: &service.Removed[i], Service: service, InCluster: inCluster}
	}
	for _, result := range changed {
		key := Key{result.Service, result.Server}
		hasDisappeared := result.Removed && result.Service == service.Service && !r[key].IsListed()
		isItsDrain := func(d status.DrainStatus) bool { return d.Addr == result.Server }
		if hasDisappeared && !slices.ContainsFunc(service.Draining, isItsDrain) {
			left := status.ServerStatus{Name: result.Name, Addr: result.Server, Removed: true, AdminState: &model.AdminState{Out: time.Now()}}
			r[key] = Server{ServerStatus: &left, Service: service, InCluster: inCluster}
		}
	}
}
