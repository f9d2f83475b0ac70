package roll

import (
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
)

// Stopped is the name of the owner that has the servers that a roll has left out of rotation.
const Stopped = model.StoppedRoll

func ownerNamed(name string) model.Owner { return model.OwnerOperator.Named(name) }

// A Server is a real server in one virtual server.
type Server struct{ status.IndexedServer }

func (s Server) String() string { return labelOf(s.Subject()) }

func labelOf(s history.Subject) string {
	if s.Server == s.Addr {
		return s.Addr
	}
	return s.Server + " (" + s.Addr + ")"
}

// owners returns who keeps the server out of rotation.
func (s Server) owners() (all []model.Owner) {
	for _, m := range s.AdminStates() {
		all = append(all, m.Owner)
	}
	return all
}

// A target is what one run of the command updates.
type target struct {
	Server
	elsewhere []Server // the same machine in other virtual servers
}

func (t target) servers() []Server { return append([]Server{t.Server}, t.elsewhere...) }

// hasPrimary reports whether the target is the primary of a database in any of its virtual servers.
func (t target) hasPrimary(snap snapshot) bool {
	return slices.ContainsFunc(t.servers(), func(s Server) bool {
		now := snap.reading.Servers[s.Key()]
		return now.IsListed() && now.Primary
	})
}

// forUpdate returns the server that [Options.Update] gets. Its role is the present one, because a drain can take long.
func (t target) forUpdate(snap snapshot) Server {
	s := t.Server
	s.ServerStatus = new(*s.ServerStatus)
	s.Primary = t.hasPrimary(snap)
	return s
}

func resumeLine(owner string, addrs ...string) string {
	return "luavs resume --owner " + owner + " " + strings.Join(addrs, " ")
}

func serversOf(batch []target) (all []Server) {
	for _, t := range batch {
		all = append(all, t.servers()...)
	}
	return all
}

// byService groups servers by their virtual servers, in the order of their first appearance.
func byService(servers []Server) (groups [][]Server) {
	for _, s := range servers {
		i := slices.IndexFunc(groups, func(group []Server) bool { return group[0].Service == s.Service })
		if i < 0 {
			groups = append(groups, []Server{s})
		} else {
			groups[i] = append(groups[i], s)
		}
	}
	return groups
}

func keysOf(servers []Server) (keys []status.ServerKey) {
	for _, s := range servers {
		keys = append(keys, s.Key())
	}
	return keys
}

func addrsOf(servers []Server) (addrs []string) {
	for _, s := range servers {
		addrs = append(addrs, s.Addr)
	}
	slices.Sort(addrs)
	return slices.Compact(addrs)
}

func namesOf(batch []target) string {
	var names []string
	for _, t := range batch {
		names = append(names, t.String())
	}
	return strings.Join(names, ", ")
}
