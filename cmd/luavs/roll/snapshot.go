package roll

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"luavs/cmd/luavs/await"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// A snapshot is one reading of the status.
type snapshot struct {
	service  *status.ServiceStatus // the virtual server that is rolled
	services []*status.ServiceStatus
	reading  await.Reading
	group    *cluster.Status
}

// snapshotOf finds the virtual server with a name or an address.
func snapshotOf(current status.Status, name string) (snapshot, error) {
	group := current.Share
	if isPairWithoutPeer(current) {
		current.Share = nil
	}
	snap := snapshot{reading: await.NewReading(current), services: current.AllServices(), group: group}
	var matches []string
	for _, s := range snap.services {
		if (history.Subject{Service: s.Service, Name: s.Name}).IsService(name) {
			snap.service = s
			matches = append(matches, fmt.Sprintf("%q", s.Service))
		}
	}
	switch {
	case len(matches) == 0:
		return snap, fmt.Errorf("unknown virtual server %q; luavs status lists them", name)
	case len(matches) > 1:
		return snap, fmt.Errorf("%q matches several virtual servers; name one of %s", name, strings.Join(matches, ", "))
	}
	return snap, nil
}

// isPairWithoutPeer reports whether commands do not reach a peer, and VRRP says which director has the clients. A roll
// then works as it does without share.
func isPairWithoutPeer(current status.Status) bool {
	isAway := func(p cluster.Peer) bool { return p.State != cluster.PeerAgrees && p.State != cluster.PeerBehind }
	isElected := func(vip vrrp.Status) bool { return vip.ID != 0 }
	lacksPeer := current.Share != nil && slices.ContainsFunc(current.Share.Peers, isAway)
	return lacksPeer && slices.ContainsFunc(current.VIPs, isElected)
}

// drainable returns the rolled virtual server, followed by the others in which the roll may drain.
func (snap snapshot) drainable(o Options) []*status.ServiceStatus {
	all := []*status.ServiceStatus{snap.service}
	for _, s := range snap.services {
		if s != snap.service && !o.ServiceOnly {
			all = append(all, s)
		}
	}
	return all
}

// targets looks up machines that the rules have found in this reading.
func (snap snapshot) targets(machines ...[]history.Subject) (all []target) {
	for _, machine := range machines {
		t := target{Server: Server{snap.reading.Servers[status.KeyOf(machine[0])]}}
		for _, s := range machine[1:] {
			t.elsewhere = append(t.elsewhere, Server{snap.reading.Servers[status.KeyOf(s)]})
		}
		all = append(all, t)
	}
	return all
}

// owners returns who keeps each server out of rotation, including the servers that their source has dropped.
func (snap snapshot) owners() map[status.ServerKey][]model.Owner {
	all := map[status.ServerKey][]model.Owner{}
	for key, s := range snap.reading.Servers {
		if s.AdminState != nil {
			all[key] = Server{s}.owners()
		}
	}
	for _, service := range snap.services {
		for _, a := range service.Absent {
			key := status.ServerKey{Service: service.Service, Addr: a.Addr.String()}
			all[key] = append(all[key], a.AdminState.Owner)
		}
	}
	return all
}

// checkNoneLost returns an error if a roll has stopped at a server that cannot be tried again. Going on would spread
// the release that may have removed it, and its address may be another machine's by now.
func (snap snapshot) checkNoneLost() error {
	for _, a := range snap.service.Absent {
		if a.AdminState.Owner == ownerNamed(Stopped) {
			return fmt.Errorf("the last roll stopped at %s, which its source no longer lists; "+
				"repair it, or to continue without it, run: %s", a.Name, resumeLine(Stopped, a.Addr.Addr().String()))
		}
	}
	return nil
}

// checkHasClients returns an error if the drains of this director would not protect the clients of some virtual
// servers. In a cluster, they apply to all directors.
func (snap snapshot) checkHasClients(services map[string]bool) error {
	for _, s := range snap.services {
		if s.BackupOf != "" && services[s.Service] && !snap.reading.InCluster {
			return fmt.Errorf("this director is a backup of %s, "+
				"so another one has the clients of %s and would not drain its servers\n"+
				"run the roll on the master, connect the directors with share, or pass --local to roll here anyway",
				s.BackupOf, cmp.Or(s.Name, s.Service))
		}
	}
	return nil
}
