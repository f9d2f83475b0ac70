package policy

import (
	"strconv"
	"time"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/settings"
)

// A real server is declared separately, but its table is read only when a virtual server lists it and provides the defaults.

// A serverCollector implements the Lua function real_server, and reads the servers that a virtual server lists. It is
// part of the [draft].
type serverCollector struct {
	loadEnv
	checks *checkCollector

	// created lists all servers of the policy, including those that no virtual server has listed yet.
	created []*realServer

	// limitError is set once the policy has exceeded its limit of servers and checks, so that this is reported only
	// once.
	limitError error
}

// declare implements the first half of real_server "ADDR" { ... }. It returns the server object, which Lua then
// calls with the optional table; see [serverCollector.setTable].
func (sc *serverCollector) declare(L *lua.LState) int {
	sc.rt.RequireLoading(L, "real_server")
	text, ok := L.Get(1).(lua.LString)
	if !ok {
		L.RaiseError(`real_server: want an address and port such as "192.168.0.1:80", got %s`, args.Show(L.Get(1)))
	}
	if err := sc.rt.Limits.Servers.Take(1); err != nil {
		L.RaiseError("real_server: %v", err)
	}

	rs := &realServer{rt: sc.rt, at: sc.translation.here(L)}
	if L.GetTop() > 1 {
		sc.reporter.errorf(rs.at, `write real_server "ADDR:PORT" { ... }, without a comma`)
	}
	addr, err := settings.ParseServer(string(text))
	if err != nil {
		sc.reporter.errorf(rs.at, "real_server: %v%s", err, settings.SourceHint(string(text)))
	}
	rs.dest.Addr = addr

	sc.created = append(sc.created, rs)
	L.Push(sc.rt.objects.servers.Object(L, rs))
	return 1
}

// setTable implements the second half of real_server "ADDR" { ... }, and returns the server object. It only
// stores the table. The table is read when a virtual server lists the server, because the defaults come from there.
func (sc *serverCollector) setTable(L *lua.LState) int {
	sc.rt.RequireLoading(L, "real_server")
	rs := sc.rt.objects.servers.Argument(L, 1, "real_server")
	t, ok := L.Get(2).(*lua.LTable)
	switch {
	case !ok:
		L.RaiseError("real_server %q: want its table, got %s", rs.dest.Addr, args.Show(L.Get(2)))
	case rs.fields != nil:
		L.RaiseError("real_server %q: already has its table", rs.dest.Addr)
	case rs.hasService:
		L.RaiseError(
			"real_server %q: its virtual server is already declared; write the table where you create the server",
			rs.dest.Addr)
	}
	undo.Save(sc.undo(), &rs.fields)
	rs.fields = t
	L.Push(L.Get(1))
	return 1
}

// serverDefaults are the settings that a virtual server gives to its real servers. A real server can override them.
type serverDefaults struct {
	// dest holds the weight and the forwarding settings. Its address is not set.
	dest     ipvs.Destination
	checks   []*checkObject
	recovery recovery

	// identities belong to checks.
	identities checkIdentities

	// checkSet is built from checks once for all servers. It is nil if each server needs a set of its own.
	checkSet *checkSet
}

// newServerDefaults returns the defaults of a virtual server whose servers have the checks in list.
func newServerDefaults(
	service ipvs.ServiceKey, dest ipvs.Destination, list []*checkObject, rec recovery,
) serverDefaults {
	defaults := serverDefaults{dest: dest, checks: list, recovery: rec}
	// Checks without Lua code hardly depend on the server, so a set that is built for a stand-in can be shared.
	set := newCheckSet(&realServer{service: service}, list)
	if !set.isScripted {
		defaults.checkSet = set
	}
	return defaults
}

// server returns the engine's declaration of rs, with the checks and the recovery settings of d.
func (d *serverDefaults) server(rs *realServer) model.Server {
	set := d.checkSet
	if set == nil || !set.suits(rs) {
		set = newCheckSet(rs, d.checks)
		d.identities.applyTo(set)
	}
	return model.Server{
		Name:        rs.name,
		Destination: rs.dest,
		Checks:      set.checks,
		Rule:        set.rule,
		Combiner:    set.combiner,
		HoldDown:    d.recovery.holdDown,
		SlowStart:   d.recovery.slowStart,
		Drain:       d.recovery.drain,
		NoDrain:     d.recovery.noDrain,
	}
}

// readList reads the real servers, which are the unnamed items in the table of a virtual server.
func (sc *serverCollector) readList(f *args.Fields, d *declaredService, defaults serverDefaults) {
	L := f.State()
	items := f.List()
	d.servers = make([]*realServer, 0, len(items))
	d.service.Servers = make([]model.Server, 0, len(items))
	for i, item := range items {
		if item == lua.LNil {
			continue
		}
		native := nativeServer(L, item)
		rs, isServer := sc.rt.objects.servers.Value(native)
		if !isServer {
			reportNotServer(f, strconv.Itoa(i+1), item)
			continue
		}
		if rs.hasService {
			f.Mistake(strconv.Itoa(i+1),
				"real_server %s is already in a virtual server (%s); write real_server %q { ... } again",
				rs.dest.Addr, rs.at.In(d.at.File), rs.dest.Addr)
			continue
		}

		// An item of data.follow may list a server that was created before it, and a rollback must restore that server.
		// Only its useMark is meant to survive, so it is set first.
		rs.used.set()
		undo.Save(sc.undo(), rs)
		rs.hasService = true
		rs.service = d.service.Spec.ServiceKey
		sc.rt.objects.serversOf(sc.undo(), rs.service).Set(sc.undo(), rs.dest.Addr, native.(*lua.LUserData))

		server := sc.read(L, rs, defaults)
		d.servers = append(d.servers, rs)
		d.service.Servers = append(d.service.Servers, server)
	}
}

// read completes rs from its table and the defaults, and returns the engine's declaration of it. Once the policy
// has exceeded its limit of servers and checks, the declaration is empty, because the load fails anyway.
func (sc *serverCollector) read(L *lua.LState, rs *realServer, defaults serverDefaults) model.Server {
	effective := defaults
	effective.dest.Addr = rs.dest.Addr
	rs.name = rs.dest.Addr.String()
	rs.isValid = true
	if rs.fields != nil {
		sc.readFields(L, rs, &effective)
	}
	rs.dest = settings.ForwardLocally(effective.dest, rs.service)
	rs.checks = effective.checks
	if sc.limitError != nil {
		return model.Server{}
	}

	server := effective.server(rs)
	sc.limitError = sc.rt.Limits.Servers.Take(len(server.Checks))
	if sc.limitError != nil {
		sc.reporter.errorf(rs.at, "%v", sc.limitError)
	}
	return server
}

// readFields reads the table of a real server. It sets the name and the tags of rs, and overrides the other
// settings in effective.
func (sc *serverCollector) readFields(L *lua.LState, rs *realServer, effective *serverDefaults) {
	f := args.Table(L, rs.fields, "real_server")
	settings.ReadDestination(f, &effective.dest)

	rs.name = readName(f, rs.name)
	// The cached Lua value may hold the previous name.
	rs.nameValue = nil

	sc.hints.inspectCheckLookups(rs.at, "real_server", "check", f)
	if f.Has("check") {
		effective.checks = sc.checks.readField(f)
		effective.identities = sc.checks.identify(effective.checks, rs.service, rs.dest.Addr.String())
		effective.checkSet = nil
	}

	effective.recovery = readRecovery(f, effective.recovery)
	sc.hints.inspectRecovery(rs.at, f)

	if tags := f.Sub("tags"); tags != nil {
		rs.tags = tags.All()
		sc.rt.setTags(rs, rs.tags)
	}
	rs.isValid = sc.reporter.finishTable(rs.at, f)
}

// reportUnattached reports those of the given servers that no virtual server has listed.
func (sc *serverCollector) reportUnattached(servers []*realServer) {
	for _, rs := range servers {
		// An invalid address has already been reported.
		if rs.used.isSet || !rs.dest.Addr.IsValid() {
			continue
		}
		sc.reporter.errorf(rs.at, "real_server %s does not belong to a virtual server", rs.dest.Addr)
		// A server's table is normally read by its virtual server. It is read here so that its errors are reported too.
		sc.read(sc.rt.VM.State(), rs, serverDefaults{dest: ipvs.Destination{Weight: 1}})
	}
}

// readName reads the field name, which appears in logs and in the status. It returns def if the field is not set.
func readName(f *args.Fields, def string) string {
	name := f.String("name", def)
	if !utf8.ValidString(name) {
		f.Mistake("name", "%q is not UTF-8, but perhaps Latin-1 or Windows-1252: save the file as UTF-8", name)
	} else if !isOneLineName(name) {
		f.Mistake("name", "want a short string on one line, got %s", args.Show(lua.LString(name)))
	}
	return name
}

// reportNotServer records that the item at an index of a virtual server's table is not a real server.
func reportNotServer(f *args.Fields, index string, item lua.LValue) {
	shown := args.Show(item)
	if item.Type() == lua.LTString {
		f.Mistake(index, "want a real_server, got %s: write real_server %s", shown, shown)
		return
	}
	f.Mistake(index, `want a real_server, as in real_server "192.168.0.1:80" { weight = 1 }, got %s`, shown)
}

// These are the defaults of hold_down, which keeps a flapping server out of rotation for longer after each failure.
const (
	// defaultHoldMax is the longest time for which a server is held down.
	defaultHoldMax = 5 * time.Minute

	// defaultHoldForget is how long a server must stay up for one of its failures to be forgotten.
	defaultHoldForget = 5 * time.Minute
)

// recovery holds the settings for how a server leaves the rotation and returns to it.
type recovery struct {
	slowStart time.Duration
	holdDown  model.HoldDown
	drain     time.Duration

	// noDrain distinguishes an explicit drain = 0 from a field that is not set.
	noDrain bool
}

// readRecovery reads the fields slow_start, drain and hold_down. Those that are not set keep their values from
// defaults.
func readRecovery(f *args.Fields, defaults recovery) recovery {
	r := defaults
	r.slowStart = f.Duration("slow_start", defaults.slowStart, 0)
	r.drain = readDrain(f, defaults.drain)
	if f.Has("drain") {
		r.noDrain = r.drain == 0
	}

	const field = "hold_down"
	switch f.Value(field).(type) {
	case *lua.LNilType:
	case *lua.LTable:
		r.holdDown = readHoldDown(f.Sub(field))
	default:
		r.holdDown = newHoldDown(f.Duration(field, 0, 0))
	}
	return r
}

// newHoldDown returns the settings for the short form hold_down = "10s", in which max and forget have their defaults.
func newHoldDown(base time.Duration) model.HoldDown {
	return model.HoldDown{Base: base, Max: max(base, defaultHoldMax), Forget: defaultHoldForget}
}

// readHoldDown reads hold_down = { "10s", max = "5m", forget = "5m" }.
func readHoldDown(f *args.Fields) model.HoldDown {
	items := f.List()
	if len(items) != 1 {
		f.Mistake("",
			`want a time and optionally max and forget, as in hold_down = { "10s", max = "5m", forget = "5m" }`)
		return model.HoldDown{}
	}
	base, err := args.Duration(items[0])
	if err != nil {
		f.Mistake("1", "%v", err)
	}

	hold := newHoldDown(base)
	hold.Max = f.Duration("max", hold.Max, 0)
	hold.Forget = f.Duration("forget", hold.Forget, time.Second)
	if hold.Max < hold.Base {
		f.Mistake("max", "%v is shorter than the first time, %v", hold.Max, hold.Base)
	}
	return hold
}
