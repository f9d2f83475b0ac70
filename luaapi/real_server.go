package luaapi

import (
	"strconv"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/settings"
)

// realServerCall implements real_server ADDR. Its table is read when a virtual server
// lists it, because the virtual server has the defaults.
func (ld *loader) realServerCall(L *lua.LState) int {
	ld.rt.RequireLoading(L, "real_server")
	text, ok := L.Get(1).(lua.LString)
	if !ok {
		L.RaiseError(`real_server: want an address and port such as "192.168.0.1:80", got %s`, args.Show(L.Get(1)))
	}
	if err := ld.rt.Limits.Servers.Take(1); err != nil {
		L.RaiseError("real_server: %v", err)
	}
	rs := &realServer{rt: ld.rt, at: ld.translation.here(L)}
	if L.GetTop() > 1 {
		ld.note(rs.at, nil, `write real_server "ADDR:PORT" { ... }, without a comma`)
	}
	addr, err := settings.ParseServer(string(text))
	if err != nil {
		ld.note(rs.at, nil, "real_server: %v%s", err, settings.SourceHint(string(text)))
	}
	rs.dest.Addr = addr
	ld.servers = append(ld.servers, rs)
	L.Push(ld.rt.objects.servers.Object(L, rs))
	return 1
}

// realServerTable implements the table after real_server ADDR.
func (ld *loader) realServerTable(L *lua.LState) int {
	ld.rt.RequireLoading(L, "real_server")
	rs := ld.rt.objects.servers.Argument(L, 1, "real_server")
	t, ok := L.Get(2).(*lua.LTable)
	switch {
	case !ok:
		L.RaiseError("real_server %q: want its table, got %s", rs.dest.Addr, args.Show(L.Get(2)))
	case rs.fields != nil:
		L.RaiseError("real_server %q: already has its table", rs.dest.Addr)
	case rs.adopted:
		L.RaiseError("real_server %q: its virtual server is already declared; write the table where you create the server", rs.dest.Addr)
	}
	undo.Save(ld.undo(), &rs.fields)
	rs.fields = t
	L.Push(L.Get(1))
	return 1
}

// serverDefaults are a virtual server's settings for its servers, which can replace them.
type serverDefaults struct {
	dest     ipvs.Destination // without an address
	checks   []*checkObject
	recovery recovery
	checkSet *checkSet // made of checks, if all servers can share it
}

func newServerDefaults(service ipvs.ServiceKey, dest ipvs.Destination, checks []*checkObject, rec recovery) serverDefaults {
	defaults := serverDefaults{dest: dest, checks: checks, recovery: rec}
	if set := newCheckSet(&realServer{service: service}, checks); !set.scripted {
		defaults.checkSet = set
	}
	return defaults
}

// server returns the declaration of a server with these defaults.
func (d *serverDefaults) server(rs *realServer) engine.Server {
	set := d.checkSet
	if set == nil {
		set = newCheckSet(rs, d.checks)
	}
	return engine.Server{
		Name: rs.name, Destination: rs.dest, Checks: set.checks, Rule: set.rule, Combiner: set.combiner,
		HoldDown: d.recovery.holdDown, SlowStart: d.recovery.slowStart, Drain: d.recovery.drain, NoDrain: d.recovery.noDrain,
	}
}

// readServer returns the declaration of a real server: its own settings, and the
// defaults for the others.
func (ld *loader) readServer(L *lua.LState, rs *realServer, defaults serverDefaults) engine.Server {
	defaults.dest.Addr = rs.dest.Addr
	rs.name, rs.clean = rs.dest.Addr.String(), true
	if rs.fields != nil {
		ld.readServerFields(L, rs, &defaults)
	}
	defaults.dest = settings.ForwardLocally(defaults.dest, rs.service)
	rs.dest, rs.checks = defaults.dest, defaults.checks
	if ld.limitError != nil {
		return engine.Server{}
	}
	server := defaults.server(rs)
	ld.limitError = ld.rt.Limits.Servers.Take(len(server.Checks))
	if ld.limitError != nil {
		ld.note(rs.at, nil, "%v", ld.limitError)
	}
	return server
}

// readServerFields reads the table of a real server into a copy of the defaults.
func (ld *loader) readServerFields(L *lua.LState, rs *realServer, defaults *serverDefaults) {
	f := args.Table(L, rs.fields, "real_server")
	settings.ReadDestination(f, &defaults.dest)
	if defaults.dest.Forward != ipvs.Tunnel {
		defaults.dest.Encapsulation = ipvs.Encapsulation{} // drops the virtual server's default
	}
	rs.name, rs.title = readName(f, rs.name), nil
	ld.hints.atMissingChecks(rs.at, "real_server", "check", f)
	if f.Has("check") {
		defaults.checks, defaults.checkSet = ld.readChecks(f), nil
	}
	defaults.recovery = readRecovery(f, defaults.recovery)
	ld.hints.atRecovery(rs.at, f)
	if tags := f.Sub("tags"); tags != nil {
		rs.tags = tags.All()
		ld.rt.setTags(rs, rs.tags)
	}
	rs.clean = ld.noteAll(rs.at, f)
}

// readName reads the name that logs and status show.
func readName(f *args.Fields, def string) string {
	name := f.String("name", def)
	if !utf8.ValidString(name) {
		f.Mistake("name", "%q is not UTF-8, but perhaps Latin-1 or Windows-1252: save the file as UTF-8", name)
	} else if name == "" || name != checks.OneLine(name) {
		f.Mistake("name", "want a short string on one line, got %s", args.Show(lua.LString(name)))
	}
	return name
}

// noteNotServer notes an item of a virtual server's list that is not a real server.
func (ld *loader) noteNotServer(f *args.Fields, n int, item lua.LValue) {
	switch v := item.(type) {
	case lua.LString:
		f.Mistake(strconv.Itoa(n), "want a real_server, got %s: write real_server %s", args.Show(v), args.Show(v))
	default:
		f.Mistake(strconv.Itoa(n), `want a real_server, as in real_server "192.168.0.1:80" { weight = 1 }, got %s`, args.Show(v))
	}
}
