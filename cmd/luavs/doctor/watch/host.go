package watch

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/ipvs"
)

// A Host is the machine of a director. See [doctor.Examiner] for its first three methods.
type Host interface {
	Examine(context.Context, doctor.Site) []doctor.Finding
	FollowUp(context.Context, time.Time) (again bool)
	Observations() []doctor.Observation
	Addresses() ([]netip.Prefix, error)
}

// LocalHost is this machine.
type LocalHost struct{ doctor.Examiner }

// Addresses returns the addresses of all interfaces.
func (*LocalHost) Addresses() (all []netip.Prefix, err error) {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("list the addresses of this host: %w", err)
	}
	for _, addr := range addrs {
		if p, err := netip.ParsePrefix(addr.String()); err == nil {
			all = append(all, p)
		}
	}
	return all, nil
}

// hostFindings are the findings about the host. A problem counts once two examinations in a row have found it,
// because the facts are not read at one instant, and a VIP may move in between.
type hostFindings struct {
	pace      pace
	found     []doctor.Finding
	confirmed []doctor.Finding
	followsUp bool // the host is confirming a fault that is not among the findings yet
}

func (h *hostFindings) update(ctx context.Context, host Host, site doctor.Site, now time.Time) {
	h.pace.run(now, func() {
		before := problemNames(h.found)
		examined := slices.DeleteFunc(host.Examine(ctx, site), func(f doctor.Finding) bool { return f.Severity == doctor.Unexamined })
		h.found = bounded(examined)
		h.confirmed = slices.DeleteFunc(slices.Clone(h.found), func(f doctor.Finding) bool {
			return f.IsProblem() && !slices.Contains(before, f.Name)
		})
	})
	h.followsUp = host.FollowUp(ctx, now) // it mostly waits, so it must not count for the pace
}

func (h *hostFindings) isUnconfirmed() bool { return h.followsUp || len(h.confirmed) < len(h.found) }

// loadMeters has a meter for each virtual server.
type loadMeters map[ipvs.ServiceKey]*doctor.LoadMeter

// forServices returns the meters of some virtual servers. Those that had one keep it.
func (meters loadMeters) forServices(services []control.Forwarding) loadMeters {
	next := make(loadMeters, len(services))
	for _, s := range services {
		key := s.Spec.ServiceKey
		next[key] = meters[key]
		if next[key] == nil {
			next[key] = &doctor.LoadMeter{}
		}
	}
	return next
}

func siteOf(services []control.Forwarding, vips []vrrp.Status, meters loadMeters) doctor.Site {
	site := doctor.Site{Services: make([]doctor.Service, 0, len(services)), Floating: map[netip.Addr]bool{}}
	site.Elected = map[netip.Addr]bool{}
	for _, s := range services {
		load := meters[s.Spec.ServiceKey].Measure(s.Kernel, s.ReadAt)
		site.Services = append(site.Services, doctor.Service{Name: s.Name, Service: s.Spec, Servers: s.Servers, Load: load, Silence: s.Silence})
	}
	for _, vip := range vips {
		for _, a := range vip.Addresses {
			site.Floating[a.Prefix.Addr()] = vip.State == vrrp.Master && !vip.Uncertain
			site.Elected[a.Prefix.Addr()] = vip.ID != 0
		}
	}
	return site
}

// replaceAmbiguousNames names virtual servers by their keys if they share a name.
func replaceAmbiguousNames(services []control.Forwarding) {
	uses := make(map[string]int, len(services))
	for _, s := range services {
		uses[s.Name]++
	}
	for i, s := range services {
		if uses[s.Name] > 1 {
			services[i].Name = s.Spec.ServiceKey.String()
		}
	}
}
