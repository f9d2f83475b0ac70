package api

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/textfmt"
)

// A Key says what the holder of a secret may do. Its lists are behind pointers, so that it is comparable.
type Key struct {
	Name    string    `json:"name"`               // in the event history; chosen by whoever creates the key
	SeeOnly bool      `json:"see_only,omitempty"` // on the dashboard; set for every role but [RoleOperate]
	Until   time.Time `json:"until"`

	Role     Role            `json:"role,omitempty"`     // empty: the key opens only the dashboard
	Services *[]string       `json:"services,omitempty"` // names or addresses of virtual servers; nil: all
	Networks *[]netip.Prefix `json:"networks,omitempty"` // in which it may add servers, and remove added ones; nil: none
}

// Within returns the virtual servers to which the key limits a command or a report, or nil if it has no such limit.
func (k Key) Within() []string {
	if k.Services == nil {
		return nil
	}
	// The result is never nil, so that an empty list allows nothing.
	return append([]string{}, *k.Services...)
}

// roles are those of keys. Each includes the ones before it.
var roles = []Role{RoleRead, RoleReport, RoleOperate}

// includes reports whether a role may do what another one may.
func (r Role) includes(other Role) bool {
	return slices.Contains(roles, other) && slices.Index(roles, r) >= slices.Index(roles, other)
}

// validate returns what is wrong with a new key.
func (k Key) validate() error {
	isRestricted := k.Services != nil || k.Networks != nil
	switch {
	case k.Name == "":
		return errors.New("a key needs a name: luavs dashboard --as NAME, or luavs key create NAME")
	case k.Role == "" && isRestricted:
		return errors.New("a key with services or networks needs a role: read, report or operate")
	case k.Role != "" && !slices.Contains(roles, k.Role):
		return fmt.Errorf("role %q: want read, report or operate", textfmt.OneLine(string(k.Role)))
	case k.SeeOnly && k.Role == RoleOperate:
		return errors.New("a key with the role operate cannot be see_only")
	case k.Services != nil && !isFilledIn(*k.Services):
		return errors.New("services: want names or addresses of virtual servers; omit the list to allow all")
	case k.Networks != nil && !isFilledIn(*k.Networks):
		return errors.New("networks: want networks such as 192.168.0.0/24; omit the list to allow none")
	}
	return nil
}

// isFilledIn reports whether a list has items, and none of them is empty.
func isFilledIn[T comparable](list []T) bool {
	var empty T
	return len(list) > 0 && !slices.Contains(list, empty)
}

// A forbidden error says why a valid key may not send a request.
type forbidden string

func (f forbidden) Error() string { return string(f) }

func (k Key) forbid(format string, args ...any) error {
	return forbidden(fmt.Sprintf("the key %q ", k.Name) + fmt.Sprintf(format, args...))
}

// permitRoute returns an error unless the key may send some requests of a route.
func (k Key) permitRoute(r Route) error {
	switch {
	case k.Role == "":
		return k.forbid("opens only the dashboard; create one for the API with luavs key create")
	case r.Needs == SocketOnly:
		return k.forbid("may not use %s: no key may reload, run a job or manage keys; use the admin socket on the director", r.Path)
	case r.Path == commandPath && k.Networks != nil:
		return nil // permitCommand decides
	}
	return k.permitRole(r.Needs)
}

func (k Key) permitRole(needed Role) error {
	if !k.Role.includes(needed) {
		return k.forbid("has the role %s, and this needs the role %s", k.Role, needed)
	}
	return nil
}

// permitCommand returns an error unless the key may give a command. The engine keeps it within the key's services.
func (k Key) permitCommand(cmd request.Command) error {
	switch {
	case cmd.Do == request.DoAdd, cmd.Do == request.DoRemove:
		return k.permitAddress(cmd)
	case cmd.Do == request.DoYield && k.Services != nil:
		return k.forbid("is limited to some virtual servers, and a yield affects the whole director")
	}
	return k.permitRole(RoleOperate)
}

// permitAddress returns an error unless a command names one address, in the key's networks.
func (k Key) permitAddress(cmd request.Command) error {
	if k.Networks == nil {
		return k.forbid("may not add or remove servers; create one with --add NETWORK")
	}
	ip, _ := netip.ParseAddr(cmd.Server)
	if withPort, err := netip.ParseAddrPort(cmd.Server); err == nil {
		ip = withPort.Addr()
	}
	inside := slices.ContainsFunc(*k.Networks, func(n netip.Prefix) bool { return n.Contains(ip.Unmap()) })
	if !inside || cmd.Servers != nil || cmd.Tags != nil {
		return k.forbid("may add or remove only one server at a time, by its address in %s", k.networksText())
	}
	return nil
}

func (k Key) networksText() string {
	return textfmt.ShortList(*k.Networks, len(*k.Networks), ", ")
}

// Permissions says in words what the key may do.
func (k Key) Permissions() string {
	switch {
	case k.Role == "" && k.SeeOnly:
		return "is read-only"
	case k.Role == "":
		return "may change servers"
	}
	text := "may " + string(k.Role)
	if k.Networks != nil {
		text += " and add servers of " + k.networksText()
	}
	if k.Services != nil {
		text += " in " + strings.Join(*k.Services, ", ")
	}
	return text
}
