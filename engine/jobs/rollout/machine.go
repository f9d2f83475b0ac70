package rollout

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/model/history"
)

// A machine is what one update acts on.
type machine struct {
	// server is the one in the rolled virtual server, and elsewhere has those that are drained with it.
	server
	elsewhere []server
	rank      rank
}

func (m machine) servers() []server { return append([]server{m.server}, m.elsewhere...) }

func (m machine) subjects() (all []history.Subject) {
	for _, s := range m.servers() {
		all = append(all, s.Subject())
	}
	return all
}

// machines returns the machines of the selected servers, in the order of their updates.
func (r *Roll) machines() []machine {
	own := serversIn(r.snapshot.rolled)
	ports := map[netip.Addr]int{}
	for _, s := range own {
		ports[s.ip()]++
	}
	elsewhere := r.snapshot.otherServersByIP()
	sole := r.snapshot.soleServers()

	all := make([]machine, 0, len(own))
	for _, s := range own {
		if !s.hasTags(r.Tags) {
			continue
		}
		m := machine{server: s, elsewhere: slices.Clone(elsewhere[s.ip()])}
		// "luavs roll" treats the ports of one IP as separate instances. A job drains the IP wherever its field also
		// says.
		if ports[s.ip()] > 1 && !r.isJob() {
			m.elsewhere = slices.DeleteFunc(m.elsewhere, func(other server) bool { return other.Addr != s.Addr })
		}
		m.rank = r.rankOf(m, sole)
		all = append(all, m)
	}
	slices.SortStableFunc(all, func(a, b machine) int { return cmp.Compare(a.rank, b.rank) })
	return all
}

func (snap snapshot) otherServersByIP() map[netip.Addr][]server {
	all := map[netip.Addr][]server{}
	for _, service := range snap.others {
		for _, s := range serversIn(service) {
			all[s.ip()] = append(all[s.ip()], s)
		}
	}
	return all
}

func serversOf(machines []machine) (all []server) {
	for _, m := range machines {
		all = append(all, m.servers()...)
	}
	return all
}

func subjectsOf(machines []machine) (all [][]history.Subject) {
	for _, m := range machines {
		all = append(all, m.subjects())
	}
	return all
}

// servicesOf returns the addresses of the virtual servers that use some machines, sorted.
func servicesOf(machines []machine) (all []string) {
	for _, s := range serversOf(machines) {
		all = append(all, s.Service.Service)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
