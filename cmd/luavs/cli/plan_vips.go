package cli

import (
	"fmt"
	"slices"

	"luavs/engine/config"
	"luavs/engine/ha/vrrp"
)

// A plannedVIP is one address, or an election without addresses.
type plannedVIP struct {
	address string // such as "10.0.0.1/32 on eth0"; may be empty
	id      uint8  // zero for an announce
	of      string // such as "vrrp web"; a new name changes nothing
}

func plannedVIPs(of string, id uint8, addresses []vrrp.Address) (all []plannedVIP) {
	if len(addresses) == 0 {
		return []plannedVIP{{id: id, of: of}}
	}
	for _, a := range addresses {
		all = append(all, plannedVIP{address: a.String(), id: id, of: of})
	}
	return all
}

func (v plannedVIP) isSame(o plannedVIP) bool { return v.address == o.address && v.id == o.id }

func (v plannedVIP) String() string {
	switch {
	case v.id == 0:
		return fmt.Sprintf("%s: VIP %s", v.of, v.address)
	case v.address == "":
		return fmt.Sprintf("%s: id %d", v.of, v.id)
	}
	return fmt.Sprintf("%s: VIP %s, id %d", v.of, v.address, v.id)
}

// vipChanges returns a line for each VIP that configs would add to a daemon, and for each that would go with the policies
// that they replace.
func vipChanges(running []vrrp.Status, isReplaced func(policy string) bool, configs []config.Config) (lines []string) {
	var have, replaced, want []plannedVIP
	for _, s := range running {
		vips := plannedVIPs(s.String(), s.ID, s.Addresses)
		have = append(have, vips...)
		if isReplaced(s.Policy) {
			replaced = append(replaced, vips...)
		}
	}
	for _, c := range configs {
		for _, s := range c.VIPs {
			want = append(want, plannedVIPs(s.String(), s.ID, s.Addresses)...)
		}
	}
	for _, v := range want {
		if !slices.ContainsFunc(have, v.isSame) {
			lines = append(lines, "+ "+v.String())
		}
	}
	for _, v := range replaced {
		if !slices.ContainsFunc(want, v.isSame) {
			lines = append(lines, "- "+v.String())
		}
	}
	return lines
}
