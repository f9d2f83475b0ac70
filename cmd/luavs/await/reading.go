package await

import (
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// KeysOf returns the keys of the servers that a command has changed.
func KeysOf(changed []request.Result) (keys []status.ServerKey) {
	for _, result := range changed {
		keys = append(keys, keyOf(result))
	}
	return keys
}

func keyOf(result request.Result) status.ServerKey {
	return status.ServerKey{Service: result.Service, Addr: result.Server}
}

// A Server is a real server in one reading, with all that a [Goal] needs to know.
type Server struct {
	status.IndexedServer
	InCluster bool

	// director is the name of the one that was read, if it shares its commands.
	director string

	// mayReturn is true for an unlisted server that is still worth waiting for.
	mayReturn bool
}

// A Reading has the servers of one status.
type Reading struct {
	Servers   status.ServerIndex
	InCluster bool

	director  string
	mayReturn map[status.ServerKey]bool
}

// NewReading returns the reading of a status, which it keeps.
func NewReading(current status.Status) Reading {
	r := Reading{
		Servers:   status.IndexServers(current.AllServices()),
		InCluster: current.Share != nil,
		mayReturn: map[status.ServerKey]bool{},
	}
	if r.InCluster {
		r.director = current.Share.Name
	}
	return r
}

func (r Reading) server(k status.ServerKey) Server {
	return Server{IndexedServer: r.Servers[k], InCluster: r.InCluster, director: r.director, mayReturn: r.mayReturn[k]}
}

// A Completion adds to a reading what became of the changed servers that a service no longer lists.
type Completion func(r Reading, service *status.ServiceStatus, changed []request.Result)

// AddRemoved is the [Completion] for a drain. A removed server disappears from the status when it leaves the IPVS
// table, so one that a command has changed counts as drained from then on.
func (r Reading) AddRemoved(service *status.ServiceStatus, changed []request.Result) {
	for i := range service.Removed {
		r.Servers.Add(service, &service.Removed[i])
	}
	for _, result := range changed {
		hasDisappeared := result.Removed && result.Service == service.Service && !r.Servers[keyOf(result)].IsListed()
		isItsDrain := func(d status.DrainStatus) bool { return d.Addr == result.Server }
		if hasDisappeared && !slices.ContainsFunc(service.Draining, isItsDrain) {
			drained := &model.AdminState{Out: time.Now()}
			left := status.ServerStatus{Name: result.Name, Addr: result.Server, Removed: true, AdminState: drained}
			r.Servers.Add(service, &left)
		}
	}
}
