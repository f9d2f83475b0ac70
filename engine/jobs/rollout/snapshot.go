package rollout

import (
	"net/netip"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// A key names a real server in one virtual server, across readings of the status.
type key struct{ service, addr string }

func keyOf(s history.Subject) key { return key{s.Service, s.Addr} }

func (k key) ip() netip.Addr {
	// The daemon has formatted the address.
	addr, _ := netip.ParseAddrPort(k.addr)
	return addr.Addr()
}

// A server is a real server in one reading. The zero server is one that its source does not list.
type server struct {
	*status.ServerStatus
	service *status.ServiceStatus
}

func (s server) isListed() bool { return s.ServerStatus != nil }
func (s server) key() key       { return key{s.service.Service, s.Addr} }
func (s server) ip() netip.Addr { return s.key().ip() }

func (s server) subject() history.Subject {
	return history.Subject{Service: s.service.Service, Name: s.service.Name, Server: s.Name, Addr: s.Addr}
}

func (s server) String() string {
	if s.Name == s.Addr {
		return s.Addr
	}
	return s.Name + " (" + s.Addr + ")"
}

// isInRotation reports whether the server is healthy and gets clients.
func (s server) isInRotation() bool { return s.Serving && s.State == model.StateUp && !s.Failed }

// adminStates returns the drains and maintenance of all owners.
func (s server) adminStates() []model.AdminState {
	if s.AdminState == nil {
		return nil
	}
	return append([]model.AdminState{*s.AdminState}, s.OtherAdminStates...)
}

func (s server) hasTags(tags map[string]string) bool {
	// The daemon has validated them.
	own, _ := model.NewTags(s.Tags)
	return own.Match(tags)
}

func serversIn(service *status.ServiceStatus) []server {
	all := make([]server, len(service.Servers))
	for i := range all {
		all[i] = server{&service.Servers[i], service}
	}
	return all
}

// A snapshot is one reading of the virtual servers of a roll.
type snapshot struct {
	rolled *status.ServiceStatus
	others []*status.ServiceStatus

	// services has all of those by their addresses.
	services map[string]*status.ServiceStatus
	servers  map[key]server
}

func snapshotOf(services []*status.ServiceStatus) snapshot {
	snap := snapshot{
		rolled:   services[0],
		others:   services[1:],
		services: map[string]*status.ServiceStatus{},
		servers:  make(map[key]server, len(services[0].Servers)),
	}
	for _, service := range services {
		snap.services[service.Service] = service
		for _, s := range serversIn(service) {
			snap.servers[s.key()] = s
		}
	}
	return snap
}
