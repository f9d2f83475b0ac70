package localnode

import (
	"net/netip"
	"testing"

	"luavs/engine/ha/vrrp"
)

var vip = netip.MustParseAddr("10.0.0.1")

func rolesFor(s vrrp.Status) *Roles {
	s.Addresses = []vrrp.Address{{Prefix: netip.MustParsePrefix("10.0.0.9/24")}, {Prefix: netip.PrefixFrom(vip, 24)}}
	return RolesOf([]vrrp.Status{{}, s})
}

func TestRoles(t *testing.T) {
	for name, c := range map[string]struct {
		roles *Roles
		want  Role
	}{
		"master":           {rolesFor(vrrp.Status{ID: 1, State: vrrp.Master}), Active},
		"backup":           {rolesFor(vrrp.Status{ID: 1, State: vrrp.Backup}), Backup},
		"not started":      {rolesFor(vrrp.Status{ID: 1}), Backup},
		"uncertain master": {rolesFor(vrrp.Status{ID: 1, State: vrrp.Master, Uncertain: true}), Unknown},
		"uncertain backup": {rolesFor(vrrp.Status{ID: 1, State: vrrp.Backup, Uncertain: true}), Unknown},
		"announce":         {rolesFor(vrrp.Status{State: vrrp.Backup}), Active},
		"simulated":        {rolesFor(vrrp.Status{ID: 1, State: vrrp.Backup, Simulated: true}), Active},
		"no vrrp":          {RolesOf(nil), Active},
		"not known yet":    {nil, Unknown},
	} {
		if got := c.roles.Of(vip); got != c.want {
			t.Errorf("%s: got role %d, want %d", name, got, c.want)
		}
		if got, want := RolesOf(nil).Equal(c.roles), c.want == Active; got != want {
			t.Errorf("%s: equal to a director without vrrp: %v", name, got)
		}
	}
}
