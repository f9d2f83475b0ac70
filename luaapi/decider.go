package luaapi

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/script"
	"luavs/luaapi/internal/surplus"
	"luavs/luaapi/settings"
	"luavs/luaapi/vm"
)

// decider calls a policy function, which selects the members of a virtual server.
type decider struct {
	rt   *runtime
	f    *lua.LFunction
	base ipvs.Destination // settings for addresses that are not declared
}

// readPolicy reads the field policy. It is the policy function itself, or a table:
//
//   - decide: the policy function;
//   - check: a function that runs while the file loads, and may report a mistake;
//   - adds: servers that decide may return without being declared;
//   - on: event handlers;
//   - every: an interval for decisions;
//   - early: decide may be called before each check has a result.
//
// It returns nil if there is no policy.
func (ld *loader) readPolicy(L *lua.LState, f *args.Fields, d *declaredService, base ipvs.Destination) engine.Decider {
	switch v := f.Value("policy").(type) {
	case *lua.LNilType:
		return nil
	case *lua.LFunction:
		if code := surplus.CodeOf(v); code != nil && strings.HasPrefix(code.SourceName, host.LibraryPrefix) {
			f.Mistake("policy", "%s is a function to call: policy = %[1]s {}", strings.Trim(code.SourceName, "[]"))
		}
		return ld.decider(v, base)
	case *lua.LTable:
		return ld.readPolicyTable(L, f.Sub("policy"), d, base)
	default:
		f.Mistake("policy", "want a function, such as policy.standard {} returns, got %s", args.Show(v))
		return nil
	}
}

func (ld *loader) readPolicyTable(L *lua.LState, f *args.Fields, d *declaredService, base ipvs.Destination) engine.Decider {
	decide, check := f.Func("decide"), f.Func("check")
	if decide == nil {
		f.Mistake("decide", "is missing: the function that selects the servers")
	}
	view := d.view(ld.rt.Name)
	ld.readHandlers(f, d.at, view.Spec.ServiceKey)
	d.service.DecidesEarly = f.Bool("early", false)
	d.service.DeciderTraits.SetsWeights = f.Bool("sets_weights", false)
	d.service.DeciderTraits.SelectsOne = f.Bool("selects_one", false)
	d.every = f.Duration("every", 0, settings.MinInterval)
	if adds := f.Sub("adds"); adds != nil {
		d.service.Adds = readDestinations(ld.rt, adds, view, base)
	}
	if check != nil && !slices.ContainsFunc(d.servers, func(rs *realServer) bool { return !rs.dest.Addr.IsValid() }) {
		ld.checkPolicy(L, f, check, view)
	}
	return ld.decider(decide, base)
}

func (ld *loader) decider(f *lua.LFunction, base ipvs.Destination) *decider {
	d := &decider{rt: ld.rt, f: f, base: base}
	ld.rt.VM.Hold(d, f)
	return d
}

// readDestinations returns the servers of a list, and notes mistakes in them.
func readDestinations(rt *runtime, f *args.Fields, view *engine.ServiceView, base ipvs.Destination) (all []ipvs.Destination) {
	for i, item := range f.List() {
		if item == lua.LNil {
			continue
		}
		dest, err := destination(rt, item, view, base)
		if err != nil {
			f.Mistake(strconv.Itoa(i+1), "%v", err)
			continue
		}
		all = append(all, dest)
	}
	return all
}

// checkPolicy calls the policy's function check, which returns nothing, or what is
// wrong with the virtual server.
func (ld *loader) checkPolicy(L *lua.LState, f *args.Fields, check *lua.LFunction, view *engine.ServiceView) {
	vs := &virtualServer{rt: ld.rt, key: view.Spec.ServiceKey, view: view}
	results, err := vm.Call(L, check, ld.rt.objects.services.Object(L, vs))
	switch {
	case err != nil:
		f.Mistake("check", "%v", err)
	case len(results) > 0 && results[0] != lua.LNil:
		f.Mistake("", "%s", results[0].String())
	}
}

// scheduleDecisions schedules decisions at an interval, for policies that depend on more than
// their virtual server.
func (ld *loader) scheduleDecisions(key ipvs.ServiceKey, pause time.Duration) {
	if pause == 0 {
		return
	}
	name := "policy of " + key.String()
	ld.jobs = append(ld.jobs, engine.Job{
		Name: name, Schedule: settings.NewGrid(pause, ld.rt.Name+name),
		Run: func(ctx context.Context) { ld.rt.Handle.Decide(ctx, key) },
	})
}

// Decide implements [engine.Decider].
func (d *decider) Decide(ctx context.Context, v *engine.ServiceView) (decision engine.Decision, err error) {
	vs := &virtualServer{rt: d.rt, key: v.Spec.ServiceKey, view: v}
	err = d.rt.Call(ctx, d.f, func(L *lua.LState) []lua.LValue {
		return []lua.LValue{d.rt.objects.services.Object(L, vs)}
	}, func(L *lua.LState, results []lua.LValue) (err error) {
		decision, err = d.read(L, results, v)
		decision.Problem = joinProblems(decision.Problem, vs.failures)
		return err
	})
	if err != nil {
		return engine.Decision{}, script.WithCallPath(err)
	}
	return decision, nil
}

// read reads what a policy function returned: a list of members, and optionally a
// table with the state of the quorum, a problem, standbys and what must stay in rotation.
func (d *decider) read(L *lua.LState, results []lua.LValue, v *engine.ServiceView) (engine.Decision, error) {
	results = append(results, lua.LNil, lua.LNil)
	members, err := d.members(L, results[0], v)
	if err != nil || results[1] == lua.LNil {
		return engine.Decision{Members: members}, err
	}
	t, ok := results[1].(*lua.LTable)
	if !ok {
		return engine.Decision{}, fmt.Errorf(`a policy function returned %s as its second value; want nothing, or a table such as { quorum = "lost" }`, args.Show(results[1]))
	}
	f := args.Table(L, t, "policy")
	quorum := f.Enum("quorum", "", string(engine.QuorumLost), string(engine.QuorumGained))
	decision := engine.Decision{Members: members, Quorum: engine.Quorum(quorum), Problem: f.String("problem", "")}
	decision.Exclusive = f.Bool("exclusive", false)
	decision.Floor = model.Floor{Servers: f.Int("keep", 0, 0, math.MaxInt), Weight: f.Int("keep_weight", 0, 0, math.MaxInt)}
	if standby := f.Sub("standby"); standby != nil {
		for _, dest := range readDestinations(d.rt, standby, v, d.base) {
			decision.Standby = append(decision.Standby, dest.Addr)
		}
	}
	if mistakes := f.Done(); len(mistakes) > 0 {
		return engine.Decision{}, fmt.Errorf("a policy function returned an invalid second table: %s", mistakes[0].Text)
	}
	return decision, nil
}

// members reads the list that a policy function returned.
func (d *decider) members(L *lua.LState, list lua.LValue, v *engine.ServiceView) ([]ipvs.Destination, error) {
	t, ok := list.(*lua.LTable)
	if !ok {
		return nil, fmt.Errorf("a policy function returned %s; want a list of servers, such as vs:up(), or {} for none", args.Show(list))
	}
	f := args.Table(L, t, "policy")
	members := []ipvs.Destination{}
	place := map[netip.AddrPort]int{}
	for i, item := range f.List() {
		dest, err := destination(d.rt, item, v, d.base)
		first := place[dest.Addr]
		switch {
		case item == lua.LNil:
		case err != nil:
			f.Mistake(strconv.Itoa(i+1), "%v", err)
		case first > 0:
			f.Mistake(strconv.Itoa(i+1), "%s repeats item %d", dest.Addr, first)
		default:
			place[dest.Addr] = i + 1
			members = append(members, dest)
		}
	}
	return members, script.InvalidList(f.Done())
}

// destination reads one member: a server object, an address, or a table with either
// of them and settings that replace the declared ones.
func destination(rt *runtime, item lua.LValue, v *engine.ServiceView, base ipvs.Destination) (ipvs.Destination, error) {
	dest, err := plainDestination(rt, item, v, base)
	if t, ok := item.(*lua.LTable); ok {
		dest, err = destinationTable(rt, t, v, base)
	}
	if err != nil || !settings.HasKey(v.Spec) {
		return dest, err
	}
	if v.Server(dest.Addr) == nil && !rt.proxied() {
		dest = settings.ForwardToDirector(dest, v.Spec.ServiceKey)
	}
	return dest, rt.checkDestination(dest, v.Spec)
}

func plainDestination(rt *runtime, item lua.LValue, v *engine.ServiceView, base ipvs.Destination) (ipvs.Destination, error) {
	if rs, ok := rt.objects.servers.Value(item); ok {
		if sv := v.Server(rs.dest.Addr); sv != nil && !rs.member {
			return sv.Destination, nil
		}
		return rs.dest, nil
	}
	text, ok := item.(lua.LString)
	if !ok {
		return base, fmt.Errorf(`want a server, or an address and port such as "192.168.0.1:80", got %s`, args.Show(item))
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

// destinationTable reads { "ADDR:PORT" or server, weight = ..., ... }.
func destinationTable(rt *runtime, t *lua.LTable, v *engine.ServiceView, base ipvs.Destination) (ipvs.Destination, error) {
	f := args.Table(nil, withRoundedWeight(t), "policy")
	items := f.List()
	if len(items) != 1 {
		return base, fmt.Errorf(`want one server or address in the table, as in { "192.168.0.1:80", weight = 2 }, got %d`, len(items))
	}
	dest, err := plainDestination(rt, items[0], v, base)
	if err != nil {
		return dest, err
	}
	settings.ReadDestination(f, &dest)
	if mistakes := f.Done(); len(mistakes) > 0 {
		return dest, fmt.Errorf("%s", mistakes[0].Text)
	}
	return dest, nil
}
