package rotation

import (
	"luavs/ipvs"
)

// This file has the rules of the Arrange stage, which runs after the IPVS table has been updated.

// pinLocalServer handles a VRRP backup director that is also a real server. With direct routing or a tunnel, the
// packets that the master forwards to it are still addressed to the virtual IP (VIP), so the local IPVS would balance
// them a second time. The rule therefore selects the local server for all new connections, and package localnode
// enforces that. The server's health does not matter, because the master has already chosen it.
func pinLocalServer(s Service, r Rotation) Rotation {
	if len(s.BackupAt) == 0 {
		return r
	}

	for _, srv := range s.Servers {
		d := srv.Configured()
		host := d.Addr.Addr()

		// Every director has the loopback addresses, so the master never forwards to this host through one.
		isThisHost := s.BackupAt[host] && !host.IsLoopback()
		keepsVIP := d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel
		if isThisHost && keepsVIP {
			r.Pin = d
			break
		}
	}
	return r
}

// explainPin describes the effect of pinLocalServer for luavs why.
func explainPin(o outcome) string {
	if o.Addr != o.View.PinnedTo {
		return ""
	}
	return "gets all new connections, because this director is a VRRP backup"
}

// allowSorting determines whether package hashorder may reorder the destinations, which it does by deleting and adding
// them again. It has to wait until the kernel holds the desired entry. It also waits while passive health checks have
// suspended a server, so that the server keeps its position in the scheduler's hash table.
func allowSorting(s Service, r Rotation) Rotation {
	r.MaySort = !s.Leaving && !s.Rejected && len(s.Suspects()) == 0
	return r
}
