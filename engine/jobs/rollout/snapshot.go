package rollout

import (
	"net/netip"

	"luavs/engine/model"
	"luavs/engine/status"
)

// A server is a real server in one reading. The zero server is one that its source does not list.
type server struct{ status.IndexedServer }

func (s server) ip() netip.Addr { return s.Key().IP() }

func (s server) String() string {
	if s.Name == s.Addr {
		return s.Addr
	}
	return s.Name + " (" + s.Addr + ")"
}

// isInRotation reports whether the server is healthy and gets clients.
func (s server) isInRotation() bool { return s.Serving && s.State == model.StateUp && !s.Failed }

// isBrieflySuspect reports whether the server has weight 0 only until its checks decide, which one slow response can cause.
func (s server) isBrieflySuspect() bool {
	return s.Suspect != nil && !s.Suspect.Lasting && s.State == model.StateUp
}

func (s server) hasTags(tags map[string]string) bool {
	// The daemon has validated them.
	own, _ := model.NewTags(s.Tags)
	return own.Match(tags)
}

func serversIn(service *status.ServiceStatus) []server {
	all := make([]server, len(service.Servers))
	for i := range all {
		all[i] = server{status.IndexedServer{ServerStatus: &service.Servers[i], Service: service}}
	}
	return all
}

// A snapshot is one reading of the virtual servers of a roll.
type snapshot struct {
	rolled *status.ServiceStatus
	others []*status.ServiceStatus

	// services has all of those by their addresses.
	services map[string]*status.ServiceStatus
	servers  status.ServerIndex
}

func snapshotOf(services []*status.ServiceStatus) snapshot {
	snap := snapshot{
		rolled:   services[0],
		others:   services[1:],
		services: map[string]*status.ServiceStatus{},
		servers:  status.IndexServers(services),
	}
	for _, service := range services {
		snap.services[service.Service] = service
	}
	return snap
}

func (snap snapshot) server(k status.ServerKey) server { return server{snap.servers[k]} }
