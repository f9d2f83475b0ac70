package policy

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A decider implements [model.Decider] with a policy function: a Lua function that receives a virtual server and
// returns its members, the real servers that are to get clients.
type decider struct {
	rt *runtime
	f  *lua.LFunction

	// base holds the default weight and forwarding settings. They apply if the function returns an address that is not
	// among the servers of the virtual server.
	base ipvs.Destination

	// isPeriodic is true if the policy has the field every.
	isPeriodic bool

	// missingRole is the result of [missingRole]. Only policy.primary gets it, as a second argument, because Lua cannot
	// read the settings of a check.
	missingRole string
}

// readPolicy reads the field policy of a virtual server, and returns nil if there is none. The field is either the
// policy function itself, or a table with these fields:
//
//   - decide is the policy function.
//   - check validates the virtual server while the file loads.
//   - adds lists the undeclared servers that decide may return.
//   - on holds event handlers.
//   - every is an interval at which decide is called even if nothing has changed.
//   - early allows decide to be called before every check has a result.
//   - sets_weights, sets_shares and selects_one describe the function; see [model.DeciderTraits].
func (ld *loader) readPolicy(L *lua.LState, f *args.Fields, d *declaredService, base ipvs.Destination) model.Decider {
	switch v := f.Value("policy").(type) {
	case *lua.LNilType:
		return nil
	case *lua.LFunction:
		// A function of the built-in library, such as policy.standard, is a constructor that the user forgot to call.
		if name, ok := libraryFileOf(v); ok {
			f.Mistake("policy", "%s is a function to call: policy = %[1]s {}", name)
		}
		return newDecider(ld.rt, v, base)
	case *lua.LTable:
		return ld.readPolicyTable(L, f.Sub("policy"), d, base)
	default:
		f.Mistake("policy", "want a function, such as policy.standard {} returns, got %s", args.Show(v))
		return nil
	}
}

// readPolicyTable reads the table that [loader.readPolicy] describes.
func (ld *loader) readPolicyTable(
	L *lua.LState, f *args.Fields, d *declaredService, base ipvs.Destination,
) model.Decider {
	decide := f.Func("decide")
	check := f.Func("check")
	if decide == nil {
		f.Mistake("decide", "is missing: the function that selects the servers")
	}

	view := d.view(ld.rt.Name)
	ld.handlers.readServiceField(f, d.at, view.Spec.ServiceKey)
	d.service.DecidesEarly = f.Bool("early", false)
	d.service.DeciderTraits.SetsWeights = f.Bool("sets_weights", false)
	d.service.DeciderTraits.SetsShares = f.Bool("sets_shares", false)
	d.service.DeciderTraits.SelectsOne = f.Bool("selects_one", false)
	f.Bool("keeps_late", false) // Policies may set it, but late servers stay under any policy.
	d.decisionInterval = f.Duration("every", 0, settings.MinInterval)
	if adds := f.Sub("adds"); adds != nil {
		d.service.SorryServers = readDestinations(ld.rt, adds, view, base)
	}

	// An invalid address has already been reported, and would only cause more errors in check.
	hasInvalidAddr := func(rs *realServer) bool { return !rs.dest.Addr.IsValid() }
	if check != nil && !slices.ContainsFunc(d.servers, hasInvalidAddr) {
		callPolicyValidator(L, ld.rt, f, check, view)
	}
	result := newDecider(ld.rt, decide, base)
	result.isPeriodic = d.decisionInterval > 0
	if isShipped(decide, "policy.primary") {
		result.missingRole = missingRole(d)
	}
	// This is no field of the table, where it would remain after a user has replaced the function.
	d.service.DeciderTraits.IsPure = isShipped(decide, "policy.standard")
	d.service.DeciderTraits.PromotesStandbys = d.service.DeciderTraits.IsPure || isShipped(decide, "policy.primary")
	return result
}

// isShipped reports whether a policy function, which may be nil, is that of a policy in the library.
func isShipped(decide *lua.LFunction, policy string) bool {
	if decide == nil {
		return false
	}
	file, isInLibrary := libraryFileOf(decide)
	return isInLibrary && file == policy
}

// newDecider returns the decider for a policy function, and counts that function towards the memory limit.
func newDecider(rt *runtime, f *lua.LFunction, base ipvs.Destination) *decider {
	d := &decider{rt: rt, f: f, base: base}
	rt.VM.Hold(d, f)
	return d
}

// callPolicyValidator calls the function check of a policy table. That function returns nothing if the virtual server
// suits the policy, and otherwise a message, which is recorded as an error in f.
func callPolicyValidator(L *lua.LState, rt *runtime, f *args.Fields, check *lua.LFunction, view *model.ServiceView) {
	vs := &virtualServer{rt: rt, key: view.Spec.ServiceKey, view: view}
	results, err := vm.Call(L, check, vs.object(L))
	switch {
	case err != nil:
		f.Mistake("check", "%v", err)
	case len(results) > 0 && results[0] != lua.LNil:
		f.Mistake("", "%s", results[0].String())
	}
}

// scheduleDecisions adds a job that requests a decision for a virtual server at an interval, unless the interval is 0.
// A policy function needs this if it depends on something that the engine does not watch, such as the time of day.
func (ld *loader) scheduleDecisions(key ipvs.ServiceKey, interval time.Duration) {
	if interval == 0 {
		return
	}
	name := "policy of " + key.String()
	ld.declareJob(model.Job{
		Name:     name,
		Schedule: settings.NewGrid(interval, ld.rt.PhaseName()+name),
		Run:      func(ctx context.Context) { ld.rt.Handle.Decide(ctx, key) },
	})
}

// Decide implements [model.Decider].
func (d *decider) Decide(ctx context.Context, v *model.ServiceView) (model.Decision, error) {
	vs := &virtualServer{rt: d.rt, key: v.Spec.ServiceKey, view: v}
	arguments := func(L *lua.LState) []lua.LValue {
		if d.missingRole != "" {
			return []lua.LValue{vs.object(L), lua.LString(d.missingRole)}
		}
		return []lua.LValue{vs.object(L)}
	}

	ctx = d.rt.storeReads.Begin(work.WithinPolicyFunction(ctx), vs.key)
	ctx, reads := misuse.RecordUnwatched(ctx)
	var decision model.Decision
	readResults := func(L *lua.LState, results []lua.LValue) (err error) {
		decision, err = d.readDecision(L, results, v)
		decision.Problem = joinProblems(decision.Problem, vs.failures)
		if !d.isPeriodic && !d.rt.objects.decidedOnRequest[vs.key] {
			decision.Hint = reads.Hint()
		}
		return err
	}

	if err := d.rt.Call(ctx, d.f, arguments, readResults); err != nil {
		return model.Decision{}, callback.WithCallPath(err)
	}
	return decision, nil
}

// readAddrs returns the addresses in a list of servers, which may be nil.
func (d *decider) readAddrs(list *args.Fields, v *model.ServiceView) (addrs []netip.AddrPort) {
	if list == nil {
		return nil
	}
	for _, dest := range readDestinations(d.rt, list, v, d.base) {
		addrs = append(addrs, dest.Addr)
	}
	return addrs
}

// readDecision converts the results of a policy function. The first is the list of members, and the second is an
// optional table with the other fields of the [model.Decision].
func (d *decider) readDecision(L *lua.LState, results []lua.LValue, v *model.ServiceView) (model.Decision, error) {
	// As in Lua, missing results count as nil.
	results = append(results, lua.LNil, lua.LNil)
	list, details := results[0], results[1]

	members, err := d.readMembers(L, list, v)
	decision := model.Decision{Members: members}
	if err != nil || details == lua.LNil {
		return decision, err
	}

	t, ok := details.(*lua.LTable)
	if !ok {
		return model.Decision{}, fmt.Errorf("a policy function returned %s as its second value; "+
			`want nothing, or a table such as { quorum = "lost" }`, args.Show(details))
	}
	f := args.Table(L, t, "policy")
	decision.Quorum = model.Quorum(f.Enum("quorum", "", string(model.QuorumLost), string(model.QuorumGained)))
	decision.Problem = f.String("problem", "")
	decision.Reason = f.String("reason", "")
	decision.Exclusive = f.Bool("exclusive", false)
	decision.Floor.Servers = f.Int("keep", 0, 0, math.MaxInt)
	decision.Floor.Weight = f.Int("keep_weight", 0, 0, math.MaxInt)
	decision.Floor.FullWeights = f.Bool("full_weights", false)
	decision.Standby = d.readAddrs(f.Sub("standby"), v)
	decision.Primaries = d.readAddrs(f.Sub("primaries"), v)

	mistakes := f.Done()
	if len(mistakes) > 0 {
		return model.Decision{}, fmt.Errorf("a policy function returned an invalid second table: %s", mistakes[0].Text)
	}
	return decision, nil
}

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
