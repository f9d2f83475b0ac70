package policy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// directorName implements director(), which returns the name of this director in its cluster, or nil without a cluster.
func (rt *runtime) directorName(L *lua.LState) int {
	group := rt.Candidate.Group
	if !group.IsDeclared() {
		return 0
	}
	L.Push(lua.LString(group.Name))
	return 1
}

// backupOf implements backup_of(VS). If another director is in charge of the virtual server, it returns the name of the
// VIP or the cluster in which this director is a backup. Otherwise it returns nil.
func (rt *runtime) backupOf(L *lua.LState) int {
	vs := rt.objects.services.Argument(L, 1, "backup_of")
	results := rt.elections(L, "rolls")
	L.Push(textOrNil(results.BackupOf(vs.key)))
	return 1
}

// drainsElsewhere implements drains_elsewhere(RS), which reports whether a server may still have connections through
// another director.
func (rt *runtime) drainsElsewhere(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "drains_elsewhere")
	L.Push(lua.LBool(rt.Candidate.Group.DrainsElsewhere(rs.service.String(), rs.dest.Addr.String())))
	return 1
}

// drainDoubt implements drain_doubt(RS), which says why it cannot be known whether a server has drained in the whole
// cluster. It returns nil if there is no such doubt, or no cluster.
func (rt *runtime) drainDoubt(L *lua.LState) int {
	rs := rt.objects.servers.Argument(L, 1, "drain_doubt")
	group := rt.Candidate.Group
	if !group.Elects() {
		return 0
	}
	progressOf := group.DrainProgress(rs.service.String())
	progress := progressOf(rs.dest.Addr.String())
	L.Push(textOrNil(strings.Join(progress.Unknown, "; ")))
	return 1
}

// validateRoll implements check_roll(AT, SERVICE, ALSO, KEEP, SERVICE_ONLY), which validates the fields service, also
// and keep of the roll that is declared at AT. SERVICE_ONLY says that it leaves other virtual servers alone on purpose.
func (ld *loader) validateRoll(L *lua.LState) int {
	ld.rt.RequireLoading(L, "roll")
	at := argPosition(L, 1)
	keyOf := func(field string, v lua.LValue) ipvs.ServiceKey {
		vs, ok := ld.rt.objects.services.Value(v)
		if !ok {
			ld.reporter.fieldErrorf(at, field,
				"roll: field %q: want the result of virtual_server, got %s", field, args.Show(v))
			return ipvs.ServiceKey{}
		}
		return vs.key
	}
	scope := rollScope{at: at, service: keyOf("service", L.Get(2))}
	L.CheckTable(3).ForEach(func(_, v lua.LValue) { scope.also = append(scope.also, keyOf("also", v)) })
	isServiceOnly := L.ToBool(5)
	if !isServiceOnly {
		ld.rollScopes = append(ld.rollScopes, scope)
	}

	keep := L.Get(4)
	if lua.LVIsFalse(keep) {
		return 0
	}
	if _, err := model.ParseReserve(keep.String()); err != nil {
		ld.reporter.fieldErrorf(at, "keep", `roll: field "keep": %v, got %s`, err, args.Show(keep))
	}
	return 0
}

// A rollScope has the virtual servers in which a roll job drains each machine.
type rollScope struct {
	at      host.Position
	service ipvs.ServiceKey
	also    []ipvs.ServiceKey
}

// undrainedPortHints returns a warning for each roll job that would update a machine while it still gets clients.
func undrainedPortHints(rolls []rollScope, services []model.Service) []string {
	const format = "roll at %v: %v would still get clients from %s during its update; " +
		"list that virtual server in also, or set also = {} if the update affects no other"
	var hints []string
	for _, roll := range rolls {
		addr, service, found := roll.firstUndrained(services)
		if found {
			hints = append(hints, fmt.Sprintf(format, roll.at, addr, service))
		}
	}
	return hints
}

// firstUndrained returns a declared server that is on one of the roll's machines but outside its scope, and the name of
// its virtual server. A monitor does not count, because it has no clients.
func (r rollScope) firstUndrained(services []model.Service) (addr netip.AddrPort, name string, found bool) {
	machines := map[netip.Addr]bool{}
	var others []model.Service
	for _, service := range services {
		key := service.Spec.ServiceKey
		if key == r.service {
			for _, server := range service.Servers {
				machines[server.Destination.Addr.Addr()] = true
			}
		} else if !key.IsMonitor() && !slices.Contains(r.also, key) {
			others = append(others, service)
		}
	}

	for _, service := range others {
		for _, server := range service.Servers {
			if machines[server.Destination.Addr.Addr()] {
				return server.Destination.Addr, service.Name, true
			}
		}
	}
	return netip.AddrPort{}, "", false
}
