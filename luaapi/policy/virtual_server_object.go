package policy

import (
	"cmp"
	"context"
	"net/netip"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/sourcelib"
)

// A virtualServer is the Go value behind a virtual server object in Lua. The state of the virtual server belongs to the
// engine, and is looked up through key.
type virtualServer struct {
	rt  *runtime
	key ipvs.ServiceKey

	// view is a fixed snapshot of the state, such as the one on which a policy function bases its decision. If it is
	// nil, the object shows the current state.
	view *model.ServiceView

	// servers holds the objects for the servers of that snapshot, so that each is one value within it.
	servers map[*model.ServerView]lua.LValue

	// failures describes the calls of vs:attempt that have failed during that decision.
	failures string
}

// serviceObject returns the Lua object that shows the current state of a virtual server.
func (rt *runtime) serviceObject(L *lua.LState, key ipvs.ServiceKey) lua.LValue {
	vs := &virtualServer{rt: rt, key: key}
	return vs.object(L)
}

// serverObject returns the Lua object that shows the current state of a real server.
func (rt *runtime) serverObject(L *lua.LState, key ipvs.ServiceKey, sv *model.ServerView) lua.LValue {
	vs := &virtualServer{rt: rt, key: key}
	return vs.server(L, sv)
}

// object returns the Lua object for vs. It is always the same one, unless vs shows a snapshot.
func (vs *virtualServer) object(L *lua.LState) lua.LValue {
	fresh := vs.rt.objects.services.Object(L, vs)
	if vs.view != nil {
		return fresh
	}
	return vs.rt.objects.liveServices.Intern(vs.rt.VM.Undo(), vs.key, fresh)
}

// stateUnknownWhileLoading is the error message for code that reads the state of a server too early.
const stateUnknownWhileLoading = "its state is unknown while the policy loads; " +
	"read it in a check, a policy function, a job or an event handler"

// Key implements [rolllib.VirtualServer].
func (vs *virtualServer) Key() ipvs.ServiceKey { return vs.key }

// Current returns the state that the object shows. Without a snapshot, it raises a Lua error while the policy loads,
// and if the virtual server no longer exists.
func (vs *virtualServer) Current(L *lua.LState) *model.ServiceView {
	v := vs.lookUp(L)
	scaleBudget(L, v)
	return v
}

// serversPerBudget is the number of servers for which a task gets its CPU budget once. The built-in policies need less
// than half of the default budget for that many.
const serversPerBudget = 500

// scaleBudget gives the running task a larger CPU budget if it works on a large virtual server.
func scaleBudget(L *lua.LState, v *model.ServiceView) {
	vm.ScaleBudget(L, len(v.Servers)/serversPerBudget)
}

// lookUp is [virtualServer.Current] without the effect on the budget.
func (vs *virtualServer) lookUp(L *lua.LState) *model.ServiceView {
	if vs.view != nil {
		return vs.view
	}
	if vs.rt.Loading.Load() {
		L.RaiseError("virtual_server %v: %s", vs.key, stateUnknownWhileLoading)
	}
	v, err := vs.rt.view(L, vs.key)
	if err != nil {
		L.RaiseError("virtual_server %v: %v", vs.key, err)
	}
	return v
}

// view returns the current state of a virtual server. If it has to wait for the engine to build a snapshot, it keeps
// the VM lock, so that no other task runs while Lua code merely reads a field. The wait does not count against the CPU
// budget of the task.
func (rt *runtime) view(L *lua.LState, key ipvs.ServiceKey) (v *model.ServiceView, err error) {
	// AtHand returns a snapshot only if the engine already has a current one.
	v = rt.Handle.AtHand(key)
	if v == nil {
		vm.Uncounted(L, func() { v, err = rt.Handle.View(key) })
	}
	if err == nil {
		model.NoteServiceRead(vm.Context(L), v)
		host.ReportTouch(L, v.Name)
	}
	return v, err
}

// findServer returns the current state of a virtual server and of one of its real servers. The real server is nil if
// either of them no longer exists.
func (rt *runtime) findServer(
	L *lua.LState, key ipvs.ServiceKey, addr netip.AddrPort,
) (*model.ServiceView, *model.ServerView) {
	service, err := rt.view(L, key)
	if err != nil {
		return nil, nil
	}
	return service, service.Server(addr)
}

// server returns the Lua object for one of the real servers of vs. If vs shows a fixed snapshot, so does that object.
func (vs *virtualServer) server(L *lua.LState, sv *model.ServerView) lua.LValue {
	if known := vs.servers[sv]; known != nil {
		return known
	}
	rs := vs.newServer(sv)
	if vs.view == nil {
		return rs.object(L)
	}

	rs.view = sv
	if vs.servers == nil {
		vs.servers = map[*model.ServerView]lua.LValue{}
	}
	vs.servers[sv] = rs.object(L)
	return vs.servers[sv]
}

func (vs *virtualServer) newServer(sv *model.ServerView) *realServer {
	return &realServer{
		rt:                   vs.rt,
		hasService:           true,
		service:              vs.key,
		name:                 sv.Name,
		dest:                 sv.Destination,
		listedTagsAtCreation: sv.Tags,
		originAtCreation:     originOf(sv),
		serviceView:          vs.view,
	}
}

// member returns the Lua object for an item of vs.members, which is a destination that the last decision has put in
// rotation. The object has the settings of that decision, which may differ from the declared ones.
func (vs *virtualServer) member(L *lua.LState, dest ipvs.Destination) lua.LValue {
	rs := &realServer{
		rt:          vs.rt,
		hasService:  true,
		service:     vs.key,
		name:        dest.Addr.String(),
		dest:        dest,
		isMember:    true,
		serviceView: vs.view,
	}
	if vs.view != nil {
		rs.view = vs.view.Server(dest.Addr)
		rs.isSnapshot = true
	}
	return rs.object(L)
}

// list returns a Lua list with the objects for some real servers of vs.
func (vs *virtualServer) list(L *lua.LState, servers []*model.ServerView) lua.LValue {
	return object.List(L, servers, func(sv *model.ServerView) lua.LValue { return vs.server(L, sv) })
}

func virtualServerClass() *object.Class[*virtualServer] {
	return &object.Class[*virtualServer]{
		Name:   "virtual server",
		Fields: virtualServerFields(),
		Methods: map[string]func(*lua.LState, *virtualServer) int{
			"up":      listUpServers,
			"down":    listDownServers,
			"find":    lookUpServer,
			"decide":  decideAgain,
			"attempt": attempt,
			"add":     addServer,
			"remove":  removeServer,
			"close":   closeService,
			"reopen":  reopenService,
		},
		Equal: func(a, b *virtualServer) bool { return a.key == b.key },
		Print: func(vs *virtualServer) string { return object.Titled("virtual_server", "", vs.key.String()) },
	}
}

func virtualServerFields() map[string]func(*lua.LState, *virtualServer) lua.LValue {
	fields := map[string]func(*lua.LState, *virtualServer) lua.LValue{
		"name":     func(L *lua.LState, vs *virtualServer) lua.LValue { return lua.LString(vs.Current(L).Name) },
		"protocol": func(_ *lua.LState, vs *virtualServer) lua.LValue { return object.ProtocolText(vs.key) },
		"servers":  func(L *lua.LState, vs *virtualServer) lua.LValue { return vs.list(L, vs.Current(L).Servers) },
		"sources":  func(L *lua.LState, vs *virtualServer) lua.LValue { return sourcelib.States(L, vs.Current(L)) },
		"settled":  func(L *lua.LState, vs *virtualServer) lua.LValue { return lua.LBool(vs.Current(L).Settled) },
		"problem":  func(L *lua.LState, vs *virtualServer) lua.LValue { return object.TextOrNil(vs.Current(L).Problem) },
		"members": func(L *lua.LState, vs *virtualServer) lua.LValue {
			members := vs.Current(L).Serving()
			return object.List(L, members, func(dest ipvs.Destination) lua.LValue { return vs.member(L, dest) })
		},
		"quorum": func(L *lua.LState, vs *virtualServer) lua.LValue {
			return object.TextOrNil(string(vs.Current(L).Quorum))
		},
		"has_quorum": func(L *lua.LState, vs *virtualServer) lua.LValue {
			quorum := vs.Current(L).Quorum
			if quorum == "" {
				return lua.LNil
			}
			return lua.LBool(quorum == model.QuorumGained)
		},
		"inherits_quorum": func(L *lua.LState, vs *virtualServer) lua.LValue {
			return lua.LBool(vs.Current(L).InheritsQuorum)
		},
		"failing_open": func(L *lua.LState, vs *virtualServer) lua.LValue {
			// A policy function must learn that its servers only appear to be up. Other code takes the field as a reason
			// to tolerate failed servers, which only the policy's own fail_open can give.
			v := vs.Current(L)
			isInPolicyFunction := vs.view != nil
			isShown := v.FailOpen == model.FailOpenAll || isInPolicyFunction
			return lua.LBool(v.FailingOpen && isShown)
		},
		"sorry_page": func(L *lua.LState, vs *virtualServer) lua.LValue {
			return lua.LBool(vs.Current(L).SorryPage)
		},
		"silence": func(L *lua.LState, vs *virtualServer) lua.LValue {
			return object.List(L, vs.Current(L).Silence, func(name problem.Name) lua.LValue { return lua.LString(name) })
		},
		"stats": func(L *lua.LState, vs *virtualServer) lua.LValue {
			vs.rt.awaitCounters(L, vs.key)
			return object.StatsView(L, vs.Current(L).Stats)
		},
		"in_charge": inCharge,
		"closed":    isClosed,
	}
	addrFields(fields, func(vs *virtualServer) netip.AddrPort { return vs.key.Addr })
	return fields
}

// listUpServers implements vs:up().
func listUpServers(L *lua.LState, vs *virtualServer) int {
	L.Push(vs.list(L, vs.Current(L).Up()))
	return 1
}

// listDownServers implements vs:down().
func listDownServers(L *lua.LState, vs *virtualServer) int {
	L.Push(vs.list(L, vs.Current(L).Down()))
	return 1
}

// lookUpServer implements vs:find(ADDR or NAME), which returns the first server that matches, or nil.
func lookUpServer(L *lua.LState, vs *virtualServer) int {
	view := vs.Current(L)
	found := lua.LValue(lua.LNil)
	if addrs := vs.addressesOf(L, "find"); len(addrs) > 0 {
		if sv := view.Server(addrs[0]); sv != nil {
			found = vs.server(L, sv)
		}
	}
	L.Push(found)
	return 1
}

// addressesOf returns the addresses to which the first argument of a Lua method refers. The argument is a server
// object, an address with a port, or else a name. A name can match no server, or several if vs:add was given a host
// name with several addresses.
func (vs *virtualServer) addressesOf(L *lua.LState, method string) []netip.AddrPort {
	text, isString := L.Get(2).(lua.LString)
	name := string(text)
	_, err := netip.ParseAddrPort(name)
	isName := isString && err != nil
	if !isName {
		return []netip.AddrPort{serverArgument(L, vs.rt, method)}
	}

	var addrs []netip.AddrPort
	for _, sv := range vs.Current(L).ServersNamed(name) {
		addrs = append(addrs, sv.Destination.Addr)
	}
	_, err = netip.ParseAddr(name)
	isBareIP := err == nil
	if len(addrs) == 0 && isBareIP {
		// The caller has probably forgotten the port, for which serverArgument raises a helpful error.
		return []netip.AddrPort{serverArgument(L, vs.rt, method)}
	}
	return addrs
}

// decideAgain implements vs:decide(), which makes the engine call the policy function of the virtual server again.
// With share, the other directors then repeat that decision too, if it is outdated.
func decideAgain(L *lua.LState, vs *virtualServer) int {
	vs.rt.RequireActive(L, "decide")
	vs.rt.objects.decidedOnRequest[vs.key] = true
	group := vs.rt.Candidate.Group
	// A decision that a policy function has asked for stays here, or two directors could call each other for ever.
	mayTravel := group.IsDeclared() && !work.IsOfPolicyFunction(vm.Context(L))
	isNews := mayTravel && vs.rt.storeReads.NoteDecide(vs.key)
	if isNews {
		vs.rt.announceDecision(vs.key)
	}
	var err error
	vm.Wait(L, func(ctx context.Context) { err = vs.rt.Handle.Decide(ctx, vs.key) })
	if err != nil {
		L.RaiseError("virtual_server %v: decide: %v", vs.key, err)
	}
	return 0
}

// Subject implements callback.HashSubject.
func (vs *virtualServer) Subject() string { return vs.key.String() }

// closeService implements vs:close(why [, options]) and vs:close { why = ..., duration = ... }. The Lua method returns
// true, or nil and an error message.
func closeService(L *lua.LState, vs *virtualServer) int {
	const method = "close"
	vs.rt.RequireActive(L, method)
	adminState := readReasonAndOptions(L, method, readReasonAndTimes)
	request := func(ctx context.Context) error {
		if err := vs.rt.Handle.Close(ctx, vs.key, adminState); err != nil {
			return err
		}
		needsReopening := adminState.Expires.IsZero()
		work.NoteServer(ctx, vs.describeAllServers(), needsReopening)
		return nil
	}
	return vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
}

// reopenService implements vs:reopen(), which ends only the closure of vs:close. The Lua method returns true, followed by
// a message if an operator or a window still closes the virtual server.
func reopenService(L *lua.LState, vs *virtualServer) int {
	const method = "reopen"
	vs.rt.RequireActive(L, method)
	var remaining *model.Closure
	request := func(ctx context.Context) (err error) {
		const needsReopening = false
		work.NoteServer(ctx, vs.describeAllServers(), needsReopening)
		remaining, err = vs.rt.Handle.Reopen(ctx, vs.key)
		return err
	}
	resultCount := vs.change(L, method, request, func() lua.LValue { return lua.LTrue })
	if remaining == nil {
		return resultCount
	}
	L.Push(lua.LString("still closed by " + cmp.Or(remaining.By, "an operator")))
	return resultCount + 1
}

// describeAllServers identifies a closure in the list of what a job or handler would leave out of rotation if it were
// cancelled; see [work.NoteServer].
func (vs *virtualServer) describeAllServers() string { return "every server in " + vs.key.String() }

// isClosed implements vs.closed. It stays true while the virtual server is reopening, so that code which stands aside
// for a closure does not take the wait for the first checks for an outage. Only a policy function sees the end
// immediately, because it has to select the servers that end that wait.
func isClosed(L *lua.LState, vs *virtualServer) lua.LValue {
	v := vs.Current(L)
	standsAside := v.Reopening && !work.IsOfPolicyFunction(vm.Context(L))
	return lua.LBool(v.Closure != nil || standsAside)
}
