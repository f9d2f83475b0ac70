package override

import (
	"fmt"
	"net/netip"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// maxOwners limits the marks on a server, because a policy can make up names of owners.
const maxOwners = 32

// Admit returns an error if a server must not get a drain or maintenance. It calls group only for a roll.
func (sc *ServiceCommands) Admit(server netip.AddrPort, m model.Mark, group func() *cluster.Status) error {
	k := Key{server, Marks, m.Owner}
	owners := len(sc.markRecords(server))
	if sc.Get(k) == nil && m.Owner.Name() != "" && owners >= maxOwners {
		return fmt.Errorf("%v already has %d owners; resume some of them first", server, owners)
	}
	if IsOfRoll(m) {
		return sc.checkLease(k, group())
	}
	return nil
}
