package membership

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

// A list is checked as a whole before it replaces the last one. An invalid entry rejects it, unless the source is lenient
// and skips that entry.

var errEmptyList = errors.New("returned an empty list")

// maxNamed is how many skipped entries a problem names.
const maxNamed = 3

// validate returns the listed servers by address, and describes the entries that it or the source has skipped.
// The error says why the whole list is invalid.
func (s *Source) validate(listing model.Listing) (all members, skipped string, err error) {
	if n := len(listing.Members); n > model.MaxMembers {
		return nil, "", fmt.Errorf("returned %d servers; the limit is %d", n, model.MaxMembers)
	}
	lenient := s.decl.Lenient || listing.Lenient
	odd := slices.Clone(listing.Skipped)
	all = make(members, 0, len(listing.Members))
	var merged members // entries that have lost against another for their address
	places := make(map[netip.AddrPort]int, len(listing.Members))
	defer s.forgetJoined(places)
	for i, m := range listing.Members {
		m = s.complete(m)
		at, repeats := places[m.Addr]
		switch err := s.validateEntry(m); {
		case err != nil && !lenient:
			return nil, "", fmt.Errorf("entry %d: %w", i+1, err)
		case err != nil:
			odd = append(odd, err.Error())
		case repeats && !lenient:
			return nil, "", fmt.Errorf("entry %d: %v repeats entry %d", i+1, m.Addr, at+1)
		case repeats:
			if byPreference(m, all[at]) < 0 {
				all[at], m = m, all[at]
			}
			merged = append(merged, m)
		default:
			places[m.Addr] = len(all)
			all = append(all, m)
		}
	}
	for _, m := range merged {
		if reason := contradiction(all[places[m.Addr]], m); reason != "" {
			odd = append(odd, reason)
		}
	}
	switch {
	case len(all) == 0 && len(odd) > 0:
		return nil, "", errors.New("no entry is valid; " + describeSkipped(odd))
	case len(all) == 0 && !s.decl.AllowEmpty && !listing.ReallyEmpty:
		return nil, "", fmt.Errorf("%w; %s", errEmptyList, cmp.Or(listing.WhyEmpty, listing.Warning, "set allow_empty = true to accept that"))
	}
	all = append(all, s.missedBy(listing, places).asStale()...)
	if len(all) > model.MaxMembers {
		return nil, "", fmt.Errorf("its partial lists add up to %d servers; the limit is %d", len(all), model.MaxMembers)
	}
	if all.tagBytes() > model.MaxListedTagBytes {
		return nil, "", model.ErrTooManyTags
	}
	slices.SortFunc(all, func(a, b model.DynamicServer) int { return a.Addr.Compare(b.Addr) })
	return all, describeSkipped(odd), nil
}

// validateEntry returns an error if a listed server does not fit the service. A registry lists a dual-stack machine
// with both of its addresses, so even the proxy takes only those of the service's family, or the machine would be in
// rotation twice.
func (s *Source) validateEntry(m model.DynamicServer) error {
	decl, err := s.joining(m)
	if err != nil {
		return err
	}
	key := s.service.Spec.ServiceKey
	if !ipvs.MixesFamilies(key, decl.Destination) {
		return nil
	}
	return fmt.Errorf("%v is not of the address family of %v; declare such a server with real_server", m.Addr, key)
}

// missedBy returns the servers of the last list that have no place in the new one, but may still exist.
func (s *Source) missedBy(listing model.Listing, places map[netip.AddrPort]int) (missed members) {
	for _, m := range s.servers {
		_, isListed := places[m.Addr]
		mayExist := listing.Partial || listing.Unresolved[m.Name]
		if mayExist && !isListed {
			missed = append(missed, m)
		}
	}
	return missed
}

// complete returns an entry with the settings that come from the source and the service.
func (s *Source) complete(m model.DynamicServer) model.DynamicServer {
	m = m.Named()
	m.AtOnce = s.decl.AtOnce
	if m.Addr.Port() == 0 {
		m.Addr = netip.AddrPortFrom(m.Addr.Addr(), s.service.Spec.Addr.Port())
	}
	return m
}

// contradiction says how a duplicate that also asks for clients differs from the entry in use. It is empty for
// duplicates that are routine in registries, such as a pod in two EndpointSlices.
func contradiction(used, duplicate model.DynamicServer) string {
	switch {
	case idleness(duplicate) != 0 || duplicate.Tags.Tier() != used.Tags.Tier():
		return ""
	case duplicate.Weight != used.Weight:
		return fmt.Sprintf("%v is listed again with another weight", used.Addr)
	case duplicate.Name != used.Name && duplicate.Name != "" && used.Name != "":
		return fmt.Sprintf("%v is listed as %q and again as %q", used.Addr, used.Name, duplicate.Name)
	}
	return ""
}

// byPreference orders the entries for one address, with the one that serves most first. The order is total, so
// that a registry that shuffles its list changes nothing.
func byPreference(a, b model.DynamicServer) int {
	return cmp.Or(
		cmp.Compare(idleness(a), idleness(b)),
		cmp.Compare(a.Tags.Tier(), b.Tags.Tier()),
		cmp.Compare(b.Weight, a.Weight),
		cmp.Compare(a.Name, b.Name),
		cmp.Compare(a.Tags, b.Tags),
		cmp.Compare(a.AdminState, b.AdminState),
		cmp.Compare(a.Doubt, b.Doubt),
	)
}

// idleness ranks how far an entry is from getting clients; zero if it gets them.
func idleness(m model.DynamicServer) int {
	const serving, weightless, lastResort, failing, draining, inMaintenance = 0, 1, 2, 3, 4, 5
	switch {
	case m.AdminState != "" && m.Failing:
		return failing
	case m.AdminState != "" && m.LastResort:
		return lastResort
	case m.AdminState == model.AdminMaintenance:
		return inMaintenance
	case m.AdminState == model.AdminDrain:
		return draining
	case m.Weight == 0:
		return weightless
	}
	return serving
}

// describeSkipped names the first of the skipped entries, whose reasons it sorts; empty if there are none.
func describeSkipped(reasons []string) string {
	if len(reasons) == 0 {
		return ""
	}
	slices.Sort(reasons)
	count := "1 entry"
	if len(reasons) > 1 {
		count = fmt.Sprintf("%d entries", len(reasons))
	}
	named := strings.Join(reasons[:min(len(reasons), maxNamed)], "; ")
	return textfmt.Printable("skipped "+count+": "+named, maxProblem)
}

// setSkipped stores what the last valid list has left out. It reports whether that has changed, and logs it then.
func (s *Source) setSkipped(skipped string) (changed bool) {
	changed = skipped != s.skipped
	s.skipped = skipped
	if changed && skipped != "" {
		s.set.Log.Warn("server source has invalid entries; following the others", "service", s.service.Name, "source", s.decl.ID, "err", skipped)
		s.set.Failed(s.service, s.decl.ID+": "+skipped)
	}
	return changed
}

// setWarning stores the warning of the last valid list. It reports whether that has changed, and logs it then.
func (s *Source) setWarning(warning string) (changed bool) {
	warning = textfmt.Printable(warning, maxProblem)
	changed = warning != s.warning
	s.warning = warning
	if changed && warning != "" {
		s.set.Log.Warn("server source reports a problem; following its list", "service", s.service.Name, "source", s.decl.ID, "err", warning)
		s.set.Failed(s.service, s.decl.ID+": "+warning)
	}
	return changed
}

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
