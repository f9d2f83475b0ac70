package membership

import (
	"maps"
	"net/netip"

	"luavs/engine/model"
)

// joined is the declaration that was made of a member.
type joined struct {
	member model.DynamicServer
	decl   *model.Server
}

// joining is [model.Service.Joining] for a member of the source. It remembers the result, because most members
// of a large list are the same as in the one before.
func (s *Source) joining(m model.DynamicServer) (*model.Server, error) {
	if known, ok := s.joined[m.Addr]; ok && known.member == m {
		return known.decl, nil
	}
	decl, err := declare(s.service, m)
	if err != nil {
		return nil, err
	}
	if s.joined == nil {
		s.joined = map[netip.AddrPort]joined{}
	}
	s.joined[m.Addr] = joined{m, decl}
	return decl, nil
}

// forgetJoined drops the declarations of addresses that are no longer listed.
func (s *Source) forgetJoined(listed map[netip.AddrPort]int) {
	maps.DeleteFunc(s.joined, func(addr netip.AddrPort, _ joined) bool {
		_, stays := listed[addr]
		return !stays
	})
}

func declare(service *model.Service, m model.DynamicServer) (*model.Server, error) {
	decl, err := service.Joining(m)
	return &decl, err
}
