package discovery

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"

	"github.com/hashicorp/serf/client"

	"luavs/engine/model"
)

// listing returns the servers among the members of a cluster, and reports the first invalid one to Skipped.
func (o SerfOptions) listing(members []client.Member) model.Listing {
	// "alive" sorts before "failed", so of two members with one address, the one that is alive counts.
	slices.SortFunc(members, func(a, b client.Member) int {
		return cmp.Or(cmp.Compare(a.Status, b.Status), cmp.Compare(a.Name, b.Name))
	})
	var servers []model.DynamicServer
	var invalid Entries
	for _, m := range members {
		if !o.selects(m) {
			continue
		}
		server, err := o.server(m)
		if err != nil {
			invalid.Skip(fmt.Sprintf("member %.60q is left out", m.Name), err)
			continue
		}
		servers = append(servers, server)
	}

	o.Skipped(invalid.Strict())
	if len(servers) == 0 {
		// The engine keeps the last list if all entries were skipped.
		return model.Listing{Skipped: invalid.Skipped}
	}
	return model.Listing{Members: firstAtEachAddr(servers)}
}

// selects reports whether a member has the required tags, and has not left.
func (o SerfOptions) selects(m client.Member) bool {
	for name, value := range o.Tags {
		if m.Tags[name] != value {
			return false
		}
	}
	return m.Status == "alive" || m.Status == "failed"
}

// server converts a member, whose tags have its port, weight and state.
func (o SerfOptions) server(m client.Member) (model.DynamicServer, error) {
	ip, _ := netip.AddrFromSlice(m.Addr)
	ip = ip.Unmap()
	isAllowed := slices.ContainsFunc(o.From, func(network netip.Prefix) bool { return network.Contains(ip) })
	if !isAllowed {
		return model.DynamicServer{}, fmt.Errorf("%v is not in from", ip)
	}

	port, isPort := integerUpTo(math.MaxUint16, cmp.Or(m.Tags[fieldPort], "0"))
	weight, isWeight := integerUpTo(math.MaxInt32, cmp.Or(m.Tags[fieldWeight], "1"))
	if !isPort || !isWeight {
		return model.DynamicServer{}, fmt.Errorf("tags port and weight: want integers, got %.20q and %.20q",
			m.Tags[fieldPort], m.Tags[fieldWeight])
	}
	adminState := model.AdminKind(m.Tags[fieldState])
	if adminState != "" && adminState != model.AdminDrain && adminState != model.AdminMaintenance {
		return model.DynamicServer{}, fmt.Errorf("tag state: want drain, maintenance or no such tag, got %.20q", adminState)
	}

	values := map[string]any{}
	for name, value := range m.Tags {
		values[name] = value
	}
	tags, err := ParseTags(values)
	addr := netip.AddrPortFrom(ip, uint16(port))
	return model.DynamicServer{Name: m.Name, Addr: addr, Weight: weight, AdminState: adminState, Tags: tags}, err
}
