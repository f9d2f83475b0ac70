// Package rolllib has the Go functions behind roll {...}, a rolling update that drains, updates and resumes the servers of
// a virtual server in turn. Its steps are in lib/roll.lua, the job around them is in lib/roll, and package rollout has
// its rules.
//
// A [Rolls] validates the rolls of one policy while that loads. It gives each run a lease, and access to the rules
// (rules.go). The lease is released however the run ends.
package rolllib

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/lua/vm"
)

// Rolls holds the roll jobs of one policy. The VM lock guards it.
type Rolls struct {
	env    *callback.Env
	policy Policy

	// scopes omits the rolls that leave other virtual servers alone on purpose.
	scopes []scope
}

// A Policy has what rolls need of their policy, besides its [callback.Env].
type Policy struct {
	// Elections finds out which director is in charge of a job.
	Elections func(L *lua.LState, job string) leadership.Results

	// Position returns argument n, which is the position of a call in the policy's text.
	Position func(L *lua.LState, n int) host.Position

	// Server returns the Lua object that shows the current state of a real server.
	Server func(*lua.LState, ipvs.ServiceKey, *model.ServerView) lua.LValue
}

// A VirtualServer is the Go value behind a virtual server object in Lua.
type VirtualServer interface {
	Key() ipvs.ServiceKey

	// Current raises a Lua error if the virtual server has no state.
	Current(*lua.LState) *model.ServiceView
}

// A RealServer is the Go value behind a real server object in Lua.
type RealServer interface {
	Service() ipvs.ServiceKey
	Addr() netip.AddrPort
}

// These classes only read arguments. The policy creates the objects.
var (
	virtualServers = object.Class[VirtualServer]{Name: "virtual server"}
	realServers    = object.Class[RealServer]{Name: "real server"}
)

// New returns the rolls of a policy that has not declared any yet.
func New(env *callback.Env, policy Policy) *Rolls { return &Rolls{env: env, policy: policy} }

// Functions returns the Go functions that the files in lib/roll call.
func (r *Rolls) Functions() map[string]lua.LGFunction {
	return map[string]lua.LGFunction{
		"check_roll":       r.declare,
		"director":         r.directorName,
		"backup_of":        r.backupOf,
		"drains_elsewhere": r.drainsElsewhere,
		"drain_doubt":      r.drainDoubt,
		"with_lease":       r.withLease,
		"interrupt":        r.interruptForStop,
		"expire_leftovers": r.expireLeftovers,
	}
}

// directorName implements director(), which returns the name of this director in its cluster, or nil without a cluster.
func (r *Rolls) directorName(L *lua.LState) int {
	group := r.env.Candidate.Group
	if !group.IsDeclared() {
		return 0
	}
	L.Push(lua.LString(group.Name))
	return 1
}

// backupOf implements backup_of(VS). If another director is in charge of the virtual server, it returns the name of the
// VIP or the cluster in which this director is a backup. Otherwise it returns nil.
func (r *Rolls) backupOf(L *lua.LState) int {
	vs := virtualServers.Argument(L, 1, "backup_of")
	results := r.policy.Elections(L, "rolls")
	L.Push(object.TextOrNil(results.BackupOf(vs.Key())))
	return 1
}

// drainsElsewhere implements drains_elsewhere(RS), which reports whether a server may still have connections through
// another director.
func (r *Rolls) drainsElsewhere(L *lua.LState) int {
	rs := realServers.Argument(L, 1, "drains_elsewhere")
	L.Push(lua.LBool(r.env.Candidate.Group.DrainsElsewhere(rs.Service().String(), rs.Addr().String())))
	return 1
}

// drainDoubt implements drain_doubt(RS), which says why it cannot be known whether a server has drained in the whole
// cluster. It returns nil if there is no such doubt, or no cluster.
func (r *Rolls) drainDoubt(L *lua.LState) int {
	rs := realServers.Argument(L, 1, "drain_doubt")
	group := r.env.Candidate.Group
	if !group.Elects() {
		return 0
	}
	progressOf := group.DrainProgress(rs.Service().String())
	progress := progressOf(rs.Addr().String())
	L.Push(object.TextOrNil(strings.Join(progress.Unknown, "; ")))
	return 1
}

// interruptForStop implements interrupt(ADVICE), with which a roll gives way to a stop.
func (r *Rolls) interruptForStop(L *lua.LState) int {
	r.env.Work.InterruptForStop(vm.Context(L), L.CheckString(1))
	return 0
}

// A scope has the virtual servers in which a roll job drains each machine.
type scope struct {
	at      host.Position
	service ipvs.ServiceKey
	also    []ipvs.ServiceKey
}

// declare implements check_roll(AT, SERVICE, ALSO, KEEP, SERVICE_ONLY), which validates the fields service, also
// and keep of the roll that is declared at AT. SERVICE_ONLY says that it leaves other virtual servers alone on purpose.
func (r *Rolls) declare(L *lua.LState) int {
	r.env.RequireLoading(L, "roll")
	at := r.policy.Position(L, 1)
	keyOf := func(field string, v lua.LValue) ipvs.ServiceKey {
		vs, ok := virtualServers.Value(v)
		if !ok {
			r.env.Note(at, []string{field}, "roll: field %q: want the result of virtual_server, got %s", field, args.Show(v))
			return ipvs.ServiceKey{}
		}
		return vs.Key()
	}
	declared := scope{at: at, service: keyOf("service", L.Get(2))}
	L.CheckTable(3).ForEach(func(_, v lua.LValue) { declared.also = append(declared.also, keyOf("also", v)) })
	isServiceOnly := L.ToBool(5)
	if !isServiceOnly {
		undo.Save(r.env.VM.Undo(), &r.scopes)
		r.scopes = append(r.scopes, declared)
	}

	keep := L.Get(4)
	if lua.LVIsFalse(keep) {
		return 0
	}
	if _, err := model.ParseReserve(keep.String()); err != nil {
		r.env.Note(at, []string{"keep"}, `roll: field "keep": %v, got %s`, err, args.Show(keep))
	}
	return 0
}

// Hints returns a warning for each roll job that would update a machine while it still gets clients.
func (r *Rolls) Hints(services []model.Service) []string {
	const format = "roll at %v: %v would still get clients from %s during its update; " +
		"list that virtual server in also, or set also = {} if the update affects no other"
	var hints []string
	for _, roll := range r.scopes {
		addr, service, found := roll.firstUndrained(services)
		if found {
			hints = append(hints, fmt.Sprintf(format, roll.at, addr, service))
		}
	}
	return hints
}

// firstUndrained returns a declared server that is on one of the roll's machines but outside its scope, and the name of
// its virtual server. A monitor does not count, because it has no clients.
func (s scope) firstUndrained(services []model.Service) (addr netip.AddrPort, name string, found bool) {
	machines := map[netip.Addr]bool{}
	var others []model.Service
	for _, service := range services {
		key := service.Spec.ServiceKey
		if key == s.service {
			for _, server := range service.Servers {
				machines[server.Destination.Addr.Addr()] = true
			}
		} else if !key.IsMonitor() && !slices.Contains(s.also, key) {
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
