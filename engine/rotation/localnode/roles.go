package localnode

import (
	"maps"
	"net/netip"

	"luavs/engine/ha/vrrp"
)

// A Role is what this director is for a VIP.
type Role uint8

const (
	Active  Role = iota // it is master, or no vrrp has the address
	Backup              // another director is master, or none
	Unknown             // the table stays as it is, so that a restart disturbs neither a master nor a backup
)

// Roles has the role for each VIP, and never changes. In a nil *Roles, all are unknown.
type Roles struct{ byVIP map[netip.Addr]Role }

// RolesOf returns the roles by the status of all vrrp and announce declarations. An announce elects no master.
func RolesOf(all []vrrp.Status) *Roles {
	r := &Roles{byVIP: map[netip.Addr]Role{}}
	for _, s := range all {
		if s.ID == 0 || s.Simulated {
			continue
		}
		for _, a := range s.Addresses {
			switch {
			case s.Uncertain:
				r.byVIP[a.Prefix.Addr()] = Unknown
			case s.State != vrrp.Master:
				r.byVIP[a.Prefix.Addr()] = Backup
			}
		}
	}
	return r
}

// Of returns the role for a VIP.
func (r *Roles) Of(vip netip.Addr) Role {
	if r == nil {
		return Unknown
	}
	return r.byVIP[vip]
}

// Equal reports whether other is known and has the same roles.
func (r *Roles) Equal(other *Roles) bool { return other != nil && maps.Equal(r.byVIP, other.byVIP) }
