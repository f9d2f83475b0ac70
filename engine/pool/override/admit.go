package override

import (
	"fmt"
	"net/netip"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// maxOwners limits the admin states on a server, because a policy can make up names of owners.
const maxOwners = 32

// Admit returns an error if a server must not get a drain or maintenance. It calls group only for a roll.
func (sc *Service) Admit(server netip.AddrPort, m model.AdminState, group func() *cluster.Status) error {
	k := Key{server, AdminStates, m.Owner}
	owners := len(sc.adminStateRecords(server))
	if sc.Get(k) == nil && m.Owner.Name() != "" && owners >= maxOwners {
		return fmt.Errorf("%v already has %d owners; resume some of them first", server, owners)
	}
	if IsOfRoll(m) {
		return sc.checkLease(k, group())
	}
	return nil
}
