package await

import (
	"errors"
	"slices"

	"luavs/cmd/luavs/terminal"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

var errServiceGone = errors.New("the virtual server was removed from the policy")

// AddWholeService is the [Completion] for close and reopen. It adds an entry for [status.AllServers].
func (r Reading) AddWholeService(service *status.ServiceStatus, _ []request.Result) {
	whole := status.ServerStatus{Name: service.Name, Addr: status.AllServers, ClusterDrain: service.ClusterDrain}
	r.Servers.Add(service, &whole)
}

// Closed is the goal of close, which is [Removed] for all real servers.
func Closed(all Server) (pending string, err error) { return whereReachable(closedHere, all) }

func closedHere(all Server) (pending string, err error) {
	switch {
	case !all.IsListed():
		return "", errServiceGone
	case all.Service.Closure == nil:
		return "", errors.New("it was reopened")
	}
	servers := all.Service.AllServers()
	for i, srv := range servers {
		if srv.AdminState == nil {
			// A server loses its admin states when it is removed, but stays in the status until it has left the table.
			return srv.Name + " is still being removed", nil
		}
		// Only a server without an admin state is an error.
		one := status.IndexedServer{ServerStatus: &servers[i], Service: all.Service}
		pending, _ := ownRemoval(Server{IndexedServer: one})
		if pending != "" {
			return srv.Name + ": " + pending, nil
		}
	}
	return "", nil
}

// ClosedEverywhere is [Closed], but fails as soon as a director cannot be asked.
func ClosedEverywhere(all Server) (pending string, err error) { return everywhere(closedHere, all) }

// Reopened is the goal of reopen: real servers get the clients. It does not wait for all of them, because standbys and
// drained servers never do.
func Reopened(all Server) (pending string, err error) {
	if !all.IsListed() {
		return "", errServiceGone
	}
	switch s := all.Service; {
	case s.Closure != nil:
		return "", errors.New("it is " + terminal.Line(assess.ClosureText(s)))
	case !hasWorkingServer(s):
		return "no healthy real server is in rotation", nil
	case s.Quorum == model.QuorumLost:
		return "too few servers are up", nil
	}
	return "", nil
}

// hasWorkingServer reports whether a real server that has not failed gets clients. A virtual server without real servers
// has only the addresses that its policy function selects.
func hasWorkingServer(s *status.ServiceStatus) bool {
	if len(s.Servers) == 0 {
		return slices.ContainsFunc(s.Members, func(m status.MemberStatus) bool { return m.Weight > 0 && !m.SorryPage })
	}
	return slices.ContainsFunc(s.Servers, func(srv status.ServerStatus) bool { return srv.Serving && !srv.Failed })
}
