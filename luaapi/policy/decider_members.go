package policy

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/settings"
)

// readMembers converts the list of servers that a policy function has returned. An address may appear only once.
func (d *decider) readMembers(L *lua.LState, list lua.LValue, v *model.ServiceView) ([]ipvs.Destination, error) {
	t, ok := list.(*lua.LTable)
	if !ok {
		return nil, fmt.Errorf("a policy function returned %s; "+
			"want a list of servers, such as vs:up(), or {} for none", args.Show(list))
	}

	f := args.Table(L, t, "policy")
	members := []ipvs.Destination{}
	indexes := map[netip.AddrPort]int{}
	for i, item := range f.List() {
		if item == lua.LNil {
			continue
		}
		index := i + 1
		dest, err := readDestination(d.rt, item, v, d.base)
		firstIndex, isRepeated := indexes[dest.Addr]
		switch {
		case err != nil:
			f.Mistake(strconv.Itoa(index), "%v", err)
		case isRepeated:
			f.Mistake(strconv.Itoa(index), "%s repeats item %d", dest.Addr, firstIndex)
		default:
			indexes[dest.Addr] = index
			members = append(members, dest)
		}
	}
	return members, callback.InvalidList(f.Done())
}

// readDestinations reads a list of servers with [readDestination]. It records invalid items in f, and skips them.
func readDestinations(rt *runtime, f *args.Fields, view *model.ServiceView, base ipvs.Destination) []ipvs.Destination {
	var dests []ipvs.Destination
	for i, item := range f.List() {
		if item == lua.LNil {
			continue
		}
		dest, err := readDestination(rt, item, view, base)
		if err != nil {
			f.Mistake(strconv.Itoa(i+1), "%v", err)
			continue
		}
		dests = append(dests, dest)
	}
	return dests
}

// readDestination converts and validates one item of a list of servers. The item is a real server object, an address,
// or a table with one of these and settings that override the declared ones.
func readDestination(
	rt *runtime, item lua.LValue, v *model.ServiceView, base ipvs.Destination,
) (dest ipvs.Destination, err error) {
	if t, isTable := item.(*lua.LTable); isTable {
		dest, err = readDestinationTable(rt, t, v, base)
	} else {
		dest, err = readPlainDestination(rt, item, v, base)
	}
	// If the address of the virtual server is itself invalid, there is nothing to validate the item against.
	if err != nil || !settings.HasKey(v.Spec) {
		return dest, err
	}

	isUndeclared := v.Server(dest.Addr) == nil
	if isUndeclared && !rt.usesProxy() {
		dest = settings.ForwardToDirector(dest, v.Spec.ServiceKey)
	}
	return dest, rt.validateDestination(dest, v.Spec)
}

// readPlainDestination converts a real server object or an address. A server of the virtual server gets its current
// settings, except that an item of vs.members keeps those of the last decision. An unknown address gets those of base.
func readPlainDestination(
	rt *runtime, item lua.LValue, v *model.ServiceView, base ipvs.Destination,
) (ipvs.Destination, error) {
	if rs, ok := rt.objects.servers.Value(item); ok {
		sv := v.Server(rs.dest.Addr)
		if sv == nil || rs.isMember {
			return rs.forwardedLike(base, v.Spec.ServiceKey), nil
		}
		return sv.Destination, nil
	}

	text, ok := item.(lua.LString)
	if !ok {
		return base, fmt.Errorf(`want a server, or an address and port such as "192.168.0.1:80", got %s`,
			args.Show(item))
	}
	addr, err := settings.ParseServer(string(text))
	if err != nil {
		return base, err
	}
	if sv := v.Server(addr); sv != nil {
		return sv.Destination, nil
	}
	base.Addr = addr
	return base, nil
}

// forwardedLike returns the settings of a server for a virtual server that does not declare it. A monitor has no
// forwarding method, so its servers get that of base in place of NAT. Only NAT can reach another port.
func (rs *realServer) forwardedLike(base ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	dest := rs.dest
	keepsPort := of.Addr.Port() == 0 || of.Addr.Port() == dest.Addr.Port()
	if rs.service.IsMonitor() && dest.Forward == ipvs.NAT && keepsPort {
		dest.Forward, dest.Encapsulation = base.Forward, base.Encapsulation
	}
	return dest
}

// readDestinationTable converts a table such as { "192.168.0.1:80", weight = 2 } or { rs, weight = 2 }.
func readDestinationTable(
	rt *runtime, t *lua.LTable, v *model.ServiceView, base ipvs.Destination,
) (ipvs.Destination, error) {
	f := args.Table(nil, withRoundedWeight(t), "policy")
	items := f.List()
	if len(items) != 1 {
		return base, fmt.Errorf("want one server or address in the table, "+
			`as in { "192.168.0.1:80", weight = 2 }, got %d`, len(items))
	}
	dest, err := readPlainDestination(rt, items[0], v, base)
	if err != nil {
		return dest, err
	}

	settings.ReadDestination(f, &dest)
	mistakes := f.Done()
	if len(mistakes) > 0 {
		return dest, errors.New(mistakes[0].Text)
	}
	return dest, nil
}
