package vrrp

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"
)

const (
	renewEvery = 500 * time.Millisecond
	probeSoon  = 2 * time.Second // after a take-over, and while another machine answers
	probeEvery = time.Minute
)

// upkeep watches the interfaces, renews the addresses and looks for another holder, until ctx ends.
func (in *instance) upkeep(ctx context.Context) {
	probeAt, turn := time.Now().Add(probeSoon), 0
	repeat(ctx, renewEvery, func() {
		before := in.read().links
		in.readLinks()
		in.hold()
		s := in.read()
		if !s.holds || s.Spec.ID == 0 {
			probeAt = time.Now().Add(probeSoon)
			in.report(rivalProblem, "")
			return
		}
		if slices.ContainsFunc(s.Spec.Addresses, func(a Address) bool { return !before[a.Interface].serves(a) && s.links[a.Interface].up }) && s.leads {
			in.announce(s.Spec.Addresses)
		}
		if s.leads && time.Now().After(probeAt) {
			if probeAt = time.Now().Add(probeSoon); !in.findRival(s, s.Spec.Addresses[turn%len(s.Spec.Addresses)]) {
				probeAt, turn = time.Now().Add(probeEvery), turn+1
			}
		}
	})
}

func (l link) serves(a Address) bool {
	_, has := l.renewed(a)
	return has && l.up
}

// findRival reports whether another machine answers for an address.
func (in *instance) findRival(s shared, a Address) bool {
	problem := ""
	if mac := in.net.probe(s.links[a.Interface], a.Prefix.Addr()); mac != nil {
		problem = fmt.Sprintf("%v answers for %v too, and sends no valid advert: does LuaVS run there, and is IP protocol 112 let through?", mac, a.Prefix.Addr())
	}
	if problem == "" {
		in.announce(s.Spec.Addresses) // to hosts that may have learnt another one
	}
	in.report(rivalProblem, problem)
	return problem != ""
}

// readLinks reads the interfaces of the instance. After an error, the last reading counts.
func (in *instance) readLinks() {
	s := in.read()
	names := []string{s.Spec.Interface}
	for _, a := range s.Spec.Addresses {
		names = append(names, a.Interface)
	}
	slices.Sort(names)
	links, down := maps.Clone(s.links), ""
	for _, name := range slices.Compact(names) {
		l, err := in.net.link(name)
		if err != nil {
			in.report(linkProblem, fmt.Sprintf("read interface %s: %v", name, err))
			return
		}
		if links[name] = l; l.index == 0 {
			down = "there is no interface " + name
		} else if !l.up {
			down = "interface " + name + " is down"
		}
	}
	var at endpoint
	if l := links[s.Spec.Interface]; l.up && s.Spec.ID != 0 {
		if at = (endpoint{s.Spec.Interface, l.index, s.Spec.source(l)}); !at.self.IsValid() {
			at, down = endpoint{}, "interface "+s.Spec.Interface+" has no address to send adverts from"
		}
	}
	in.report(linkProblem, "")
	in.change(func(s *shared) { s.links, s.linkDown, s.endpoint = links, down, at })
}

// source returns the director's own address on a link: the one in peers, or else the first that reaches them.
func (s Spec) source(l link) (found netip.Addr) {
	local := len(s.Peers) == 0 || s.Peers[0].IsLinkLocalUnicast()
	for _, a := range l.addrs {
		ip := a.prefix.Addr()
		if slices.Contains(s.Peers, ip) {
			return ip
		}
		if !found.IsValid() && !s.has(ip) && ip.Is6() == s.is6() && (ip.Is4() || ip.IsLinkLocalUnicast() == local) {
			found = ip
		}
	}
	return found
}
