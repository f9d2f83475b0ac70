package policy

import (
	"net/netip"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/modules/alertlib"
	"luavs/luaapi/modules/halib"
	"luavs/luaapi/modules/joblib"
	"luavs/luaapi/modules/rolllib"
	"luavs/luaapi/modules/sourcelib"
)

// A runtime is the state that the functions of one policy share for as long as the policy exists. A feature that needs
// only the [callback.Env] belongs in a package of its own, as jobs and sources do.
type runtime struct {
	*callback.Env

	// Each of these fields holds the state of one feature, which its type describes.
	jobs           *joblib.Scheduler
	tasks          *joblib.Tasks
	alerts         *alertlib.Set
	sources        *sourcelib.Module
	rolls          *rolllib.Rolls
	storeReads     *host.StoreReads
	objects        objects
	remedies       *remedies
	following      Following
	raised         raisedProblems
	overload       overload
	resumeWarnings resumeWarnings

	// announcements has the calls of vs:decide() that are on their way to the other directors.
	announcements sync.WaitGroup

	// checkErrors holds the last errors of checks that are written in Lua. They are kept apart from the errors of other
	// functions, which become problems of the policy, because the results of the checks already show them.
	checkErrors callback.ErrorLog

	// tags holds the tables behind rs.tags for each virtual server. The VM lock guards it.
	tags map[ipvs.ServiceKey]*serviceTags

	// keeps has the field keep of each virtual server that sets it. It does not change once the policy has loaded.
	keeps map[ipvs.ServiceKey]model.Reserve

	// vips manages the virtual IP addresses of all policies. It is nil outside the daemon.
	vips *vrrp.Set

	// hasPeers is true if share or the flag --share connects the directors to each other directly, without etcd.
	hasPeers bool

	// forIPVS is [Options.ForIPVS].
	forIPVS bool

	// started is [Options.Started].
	started time.Time
}

// storedValues returns the policy's part of the store, which survives reloads and restarts.
func (rt *runtime) storedValues() *store.Values { return rt.Store.Values(rt.Name) }

// isCurrent reports whether this version of the policy has been neither replaced nor stopped.
func (rt *runtime) isCurrent() bool { return !rt.Handle.Over() && !rt.Work.IsReplaced() }

// objects holds the classes that expose Go values as Lua objects in one VM.
type objects struct {
	services *object.Class[*virtualServer]
	servers  *object.Class[*realServer]
	checks   *object.Class[*checkObject]
	windows  *object.Class[*window]
	handlers *object.Class[*handler]
	vips     *object.Class[halib.VIP]
	events   *object.Class[*eventObject]

	// These hold the objects that show the current state, of which each thing has only one.
	liveServices object.IdentityMap[ipvs.ServiceKey]
	liveServers  map[ipvs.ServiceKey]*object.IdentityMap[netip.AddrPort]
	liveVIPs     object.IdentityMap[string]

	// decidedOnRequest has the virtual servers on whose objects Lua has called decide.
	decidedOnRequest map[ipvs.ServiceKey]bool
}

// Package rolllib recognises these values by their methods.
var (
	_ rolllib.VirtualServer = (*virtualServer)(nil)
	_ rolllib.RealServer    = (*realServer)(nil)
)

// serversOf returns the objects for the real servers of a virtual server.
func (o *objects) serversOf(log *undo.Log, service ipvs.ServiceKey) *object.IdentityMap[netip.AddrPort] {
	if o.liveServers[service] == nil {
		undo.SaveEntry(log, o.liveServers, service)
		o.liveServers[service] = &object.IdentityMap[netip.AddrPort]{}
	}
	return o.liveServers[service]
}

// The tables of fields and methods of the large classes are built only once. Each VM gets a shallow copy of the class,
// because a class also caches its metatable, which belongs to one VM.
var (
	virtualServerTemplate = virtualServerClass()
	realServerTemplate    = realServerClass()
	eventTemplate         = eventClass()
)

func newObjects() objects {
	return objects{
		services: new(*virtualServerTemplate),
		servers:  new(*realServerTemplate),
		checks: &object.Class[*checkObject]{
			Name:  "check",
			Print: func(c *checkObject) string { return c.ID },
		},
		windows:  windowClass(),
		handlers: handlerClass(),
		vips:     halib.VIPClass(),
		events:   new(*eventTemplate),

		liveServers:      map[ipvs.ServiceKey]*object.IdentityMap[netip.AddrPort]{},
		decidedOnRequest: map[ipvs.ServiceKey]bool{},
	}
}

// addrFields adds the fields addr, ip and port to a class. The function addr returns the address of an object. If that
// is invalid, as for a virtual server with a firewall mark, ip and port are nil.
func addrFields[T any](fields map[string]func(*lua.LState, T) lua.LValue, addr func(T) netip.AddrPort) {
	fields["addr"] = func(_ *lua.LState, v T) lua.LValue { return object.AddrText(addr(v)) }
	fields["ip"] = func(_ *lua.LState, v T) lua.LValue {
		if a := addr(v); a.IsValid() {
			return lua.LString(a.Addr().String())
		}
		return lua.LNil
	}
	fields["port"] = func(_ *lua.LState, v T) lua.LValue {
		if a := addr(v); a.IsValid() {
			return lua.LNumber(a.Port())
		}
		return lua.LNil
	}
}

// useMocks prepares the VM of a policy that runs in a simulation.
func (rt *runtime) useMocks(L *lua.LState, mocks *host.Mocks) {
	host.MarkSimulated(L)
	if mocks.Witness == nil {
		return
	}

	// An error during the load is reported by the load. The tasks of a replaced policy run for a moment longer, and
	// most of their calls raise errors then.
	filtered := *mocks.Witness
	filtered.Bug = func(err error) {
		if !rt.Loading.Load() && !rt.Handle.Over() {
			mocks.Witness.Bug(err)
		}
	}
	host.AttachHooks(L, &filtered)
}
