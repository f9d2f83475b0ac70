package api

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/user"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// A Part is a part of the requests. The members of a group may send those of one part, on a socket of its
// own beside the admin socket.
type Part string

// The parts.
const (
	StatusPart Part = "status" // reads the status, the journal and the metrics
	ReportPart Part = "report" // reports the health of servers
)

// parts has the requests that belong to a part, by their paths. No group may send any other.
var parts = map[string]Part{
	"/v1/status": StatusPart, "/v1/outlook": StatusPart, "/v1/journal": StatusPart, "/metrics": StatusPart, "/v1/report": ReportPart,
}

// socket returns the path of the part's socket, such as /run/luavs/luavs-status.sock for
// /run/luavs/luavs.sock.
func (p Part) socket(admin string) string {
	return strings.TrimSuffix(admin, ".sock") + "-" + string(p) + ".sock"
}

// Sockets returns the paths of all sockets that a daemon with this admin socket may open.
func Sockets(admin string) []string {
	return []string{admin, StatusPart.socket(admin), ReportPart.socket(admin)}
}

// ListenGroup opens the socket of a part beside the admin socket. Only its owner and the members of the
// group may use it.
func ListenGroup(admin string, part Part, group string) (net.Listener, error) {
	found, err := user.LookupGroup(group)
	if err != nil {
		return nil, fmt.Errorf("%s socket: %w; create it with groupadd, or choose another with --%s-group", part, err, part)
	}
	path := part.socket(admin)
	l, err := Listen(path)
	if err != nil {
		return nil, err
	}
	if err := allowGroup(path, found.Gid); err != nil {
		return nil, errors.Join(fmt.Errorf("%s socket: let the group %s use %s: %w; choose with --listen a file system that has access control lists", part, group, path, err), l.Close())
	}
	return l, nil
}

// allowGroup adds a group to the access control list of a socket (acl(5)). To make the socket belong to
// the group, LuaVS would have to be a member, and the programs that it starts would be members, too.
func allowGroup(path, gid string) error {
	id, err := strconv.ParseUint(gid, 10, 32)
	if err != nil {
		return err
	}
	const (
		version         = 2
		readWrite, none = 6, 0
		nobody          = 1<<32 - 1 // where an entry names no user or group
	)
	list := binary.LittleEndian.AppendUint32(nil, version)
	for _, entry := range []struct {
		tag, rights uint16
		id          uint32
	}{
		{0x01, readWrite, nobody},     // the owner
		{0x04, none, nobody},          // the group of the file
		{0x08, readWrite, uint32(id)}, // this group
		{0x10, readWrite, nobody},     // the most that a group can have
		{0x20, none, nobody},          // others
	} {
		list = binary.LittleEndian.AppendUint16(list, entry.tag)
		list = binary.LittleEndian.AppendUint16(list, entry.rights)
		list = binary.LittleEndian.AppendUint32(list, entry.id)
	}
	return unix.Setxattr(path, "system.posix_acl_access", list, 0)
}

// ServeGroup answers the requests of one part on l, and refuses all others, until ctx ends.
func (s *Server) ServeGroup(ctx context.Context, l net.Listener, part Part) error {
	all := s.handler()
	return ServeHTTP(ctx, l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if parts[r.URL.Path] != part {
			http.Error(w, "refused: this socket is for requests of "+string(part)+" only", http.StatusForbidden)
			return
		}
		all.ServeHTTP(w, r)
	}), string(part)+" socket")
}

// socketFor returns the socket for a request: that of its part, if this process may use it and not the
// admin socket.
func (c *Client) socketFor(request string) string {
	part, ok := parts[request]
	if ok && errors.Is(unix.Access(c.path, unix.W_OK), unix.EACCES) && unix.Access(part.socket(c.path), unix.W_OK) == nil {
		return part.socket(c.path)
	}
	return c.path
}
