package model

import (
	"cmp"
	"fmt"
	"net/netip"

	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// MaxMembers limits how many servers a policy's code may add to a service, and how many one source may list.
const MaxMembers = 10000

// OriginAdded is the origin of a server that the policy's code has added. The origin of a server that a source lists
// is the ID of the source's [Discovery], and that of a declared server is empty.
const OriginAdded = "added"

// DynamicServer is a real server that joins a service at run time, because code adds it or a [Source] lists it.
// Settings that are not given here come from the virtual server; see [Service.Join].
type DynamicServer struct {
	Addr netip.AddrPort `json:"addr"`

	// Name is shown to operators. If it is empty, the address is shown.
	Name string `json:"name,omitempty"`

	// Weight is between 0 and 2147483647, the kernel's maximum.
	Weight int `json:"weight"`

	// AtOnce puts the server in rotation before its first check. Otherwise its state is unknown until its checks have
	// results.
	AtOnce bool `json:"at_once,omitempty"`

	// AdminState lets a source drain the server or put it in maintenance. An admin state of an operator or of the policy
	// takes precedence.
	AdminState AdminKind `json:"mark,omitempty"`

	// Failing is true if AdminState only reflects a failed health check of the registry, and not anybody's intention. The server
	// then gets no admin state, but is down as if one of its own checks had failed.
	Failing bool `json:"failing,omitempty"`

	// Doubt is set if Failing is weak evidence.
	Doubt Doubt `json:"doubt,omitempty"`

	// Abandoned is true if the server is Failing because it died while its source listed nobody.
	Abandoned bool `json:"abandoned,omitempty"`

	// LastResort is true if the server can still serve clients, so that AdminState applies only while another server is up.
	LastResort bool `json:"last_resort,omitempty"`

	Tags Tags `json:"tags,omitempty"`
}

// Added is a [DynamicServer] as it is saved.
type Added struct {
	// Origin is [OriginAdded], or the ID of the [Discovery] that listed the server last.
	Origin string `json:"origin"`

	DynamicServer
}

// Named returns m with its name reduced to one printable line. Names from registries and name servers may contain
// anything, and would otherwise break the tables that show them.
func (m DynamicServer) Named() DynamicServer {
	m.Name = textfmt.OneLine(m.Name)
	return m
}

// Joining returns the declaration that m gets in the service, or an error if m is not valid for the service.
func (s *Service) Joining(m DynamicServer) (Server, error) {
	join := s.Join
	if join == nil {
		join = s.joinWithoutChecks
	}
	server, err := join(m.Named())
	server.Tags = m.Tags
	return server, err
}

// joinWithoutChecks is the default for [Service.Join].
func (s *Service) joinWithoutChecks(m DynamicServer) (Server, error) {
	server := Server{
		Name:        cmp.Or(m.Name, m.Addr.String()),
		Destination: ipvs.Destination{Addr: m.Addr, Weight: m.Weight},
		Drain:       s.Drain,
		NoDrain:     s.NoDrain,
	}
	if err := server.Destination.Validate(s.Spec); err != nil {
		return server, fmt.Errorf("server %v: %w", m.Addr, err)
	}
	return server, nil
}
