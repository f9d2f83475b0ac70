package rotation

import (
	"luavs/ipvs"
)

// pinLocalServer gives all new connections of a VRRP backup to its own server, if the master reaches that with
// packets for the VIP. Its health does not matter: the master has already balanced them. See package standby.
func pinLocalServer(s Service, r Rotation) Rotation {
	if len(s.BackupAt) == 0 {
		return r
	}
	for _, srv := range s.Servers {
		d := srv.Configured()
		keepsVIP := d.Forward == ipvs.Direct || d.Forward == ipvs.Tunnel
		if host := d.Addr.Addr(); keepsVIP && s.BackupAt[host] && !host.IsLoopback() {
			r.Pin = d
			break
		}
	}
	return r
}

func explainPin(c outcome) string {
	if c.Addr != c.View.PinnedTo {
		return ""
	}
	return "gets all new connections, because this director is a VRRP backup"
}

// allowSorting says whether package hashorder may move destinations. The entry must be as desired, and a suspect
// keeps its place.
func allowSorting(s Service, r Rotation) Rotation {
	r.MaySort = !s.Leaving && !s.Rejected && len(s.Suspects()) == 0
	return r
}
