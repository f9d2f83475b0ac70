package daemon

import (
	"net"

	"luavs/engine/admin"
)

// A groupSocket is a restricted admin socket. It serves one part of the routes, such as the status, to the members of a
// Unix group.
type groupSocket struct {
	part     admin.Part
	listener net.Listener
}

// listenGroups opens a socket for each configured group, in the directory of the admin socket.
func listenGroups(c Config) ([]groupSocket, error) {
	var all []groupSocket
	groups := map[admin.Part]string{admin.StatusPart: c.StatusGroup, admin.ReportPart: c.ReportGroup}
	for part, group := range groups {
		if group == "" {
			continue
		}
		l, err := admin.ListenGroup(c.Socket, part, group)
		if err != nil {
			return nil, err
		}
		all = append(all, groupSocket{part: part, listener: l})
	}
	return all, nil
}
