package model

import (
	"cmp"
	"fmt"
	"net/netip"

	"luavs/checks"
	"luavs/ipvs"
)

// MaxMembers is how many servers code may add to a service, and how many one source may list.
const MaxMembers = 10000

// OriginAdded is the origin of servers that the policy's code has added. That
// of servers that a source lists is the ID of its [Discovery]; that of declared
// ones is empty.
const OriginAdded = "added"

// Member is a server that belongs to a service though the policy's text does not declare it.
// Its other settings are those of the virtual server; see [Service.Join].
type Member struct {
	Addr   netip.AddrPort `json:"addr"`
	Name   string         `json:"name,omitempty"` // for display; the address if empty
	Weight int            `json:"weight"`         // 0 to 2147483647

	// AtOnce puts it in rotation before its first check. Otherwise its state is unknown until
	// its checks have results.
	AtOnce bool `json:"at_once,omitempty"`

	// Mark lets a source take it out of rotation. A mark of an operator or of the policy comes first.
	Mark MarkKind `json:"mark,omitempty"`

	// Failing is true if Mark is no decision of anybody, but the result of the registry's own health check. The
	// server then gets no mark, and is down as if one of its checks had failed.
	Failing bool `json:"failing,omitempty"`

	// LastResort is true if it can still serve, so that Mark applies only while another server is up.
	LastResort bool `json:"last_resort,omitempty"`

	Tags Tags `json:"tags,omitempty"`
}

// Added is a Member and its origin, as it is saved.
type Added struct {
	Origin string `json:"origin"` // OriginAdded, or the ID of the Discovery that listed it last
	Member
}

// Named returns m with a name that fits a column of a table: one printable line, as the names that
// policies declare. Names from lists and name servers may contain anything.
func (m Member) Named() Member {
	m.Name = checks.OneLine(m.Name)
	return m
}

// Joining returns the declaration of a member, or an error if it does not fit the service.
func (decl *Service) Joining(m Member) (Server, error) {
	m = m.Named()
	if decl.Join != nil {
		server, err := decl.Join(m)
		server.Tags = m.Tags
		return server, err
	}
	server := Server{Name: cmp.Or(m.Name, m.Addr.String()), Destination: ipvs.Destination{Addr: m.Addr, Weight: m.Weight}, Drain: decl.Drain, NoDrain: decl.NoDrain}
	server.Tags = m.Tags
	if err := server.Destination.Validate(decl.Spec); err != nil {
		return server, fmt.Errorf("server %v: %w", m.Addr, err)
	}
	return server, nil
}

// Declares reports whether the text of a service declares an address.
func (decl *Service) Declares(addr netip.AddrPort) bool {
	for _, d := range decl.Servers {
		if d.Destination.Addr == addr {
			return true
		}
	}
	return false
}
