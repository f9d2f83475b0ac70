package luaapi

import (
	"context"
	"hash/crc32"
	"net/netip"
	"strconv"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/undo"
	"luavs/luaapi/settings"
	"luavs/luaapi/vm"
)

// virtualServer implements virtual_server ADDR {...} and virtual_server { fwmark = N }.
func (ld *loader) virtualServer(L *lua.LState) int {
	ld.rt.RequireLoading(L, "virtual_server")
	at := ld.translation.here(L)
	if L.GetTop() > 1 {
		ld.note(at, nil, `write virtual_server "ADDR:PORT" { ... }, without a comma or parentheses`)
	}
	switch v := L.Get(1).(type) {
	case lua.LString:
		u := &unfinished{at: at, addr: string(v)}
		ld.unfinished = append(ld.unfinished, u)
		L.Push(L.NewFunction(func(L *lua.LState) int { return ld.finishVirtualServer(L, u) }))
	case *lua.LTable:
		L.Push(ld.declare(L, at, v, ""))
	default:
		L.RaiseError(`virtual_server: want an address and port such as "10.0.0.1:80", or a table with a field fwmark, got %s`, args.Show(v))
	}
	return 1
}

// finishVirtualServer implements the table after virtual_server ADDR.
func (ld *loader) finishVirtualServer(L *lua.LState, u *unfinished) int {
	ld.rt.RequireLoading(L, "virtual_server")
	t, ok := L.Get(1).(*lua.LTable)
	if !ok {
		L.RaiseError("virtual_server %q: want its table, got %s", u.addr, args.Show(L.Get(1)))
	}
	if u.done {
		L.RaiseError("virtual_server %q: already has its table", u.addr)
	}
	undo.Save(ld.undo(), &u.done)
	u.done, u.used = true, true
	L.Push(ld.declare(L, u.at, t, u.addr))
	return 1
}

// declare reads the table of a virtual server and returns its object.
func (ld *loader) declare(L *lua.LState, at host.Position, t *lua.LTable, addr string) lua.LValue {
	f := args.Table(L, t, "virtual_server")
	d := &declaredService{at: at}
	spec := &d.service.Spec
	spec.ServiceKey = ld.readServiceKey(f, at, addr)
	spec.Scheduler = settings.DefaultScheduler
	settings.ReadScheduling(f, spec)
	if !f.Has("scheduler_flags") {
		spec.SchedFlags = settings.FallbackFlags(spec.Scheduler)
	}
	d.service.Name = readName(f, spec.ServiceKey.String())
	base := ipvs.Destination{Weight: 1}
	settings.ReadForwarding(f, &base)
	d.service.RefuseExisting = f.Enum("existing", "adopt", "adopt", "refuse") == "refuse"
	d.service.MaxChange = readMaxChange(f)
	d.service.Keep = readKeep(f)
	d.service.Observe = readObserve(f, spec.ServiceKey)
	d.service.SorryPage = settings.ReadSorryPage(f, *spec, func(path string) (text []byte, err error) {
		vm.Wait(L, func(context.Context) { text, err = ld.rt.Folder.ReadPath(path) })
		return text, err
	})
	ld.readMembership(f, d, base)
	d.service.Decider = ld.readPolicy(L, f, d, base)
	ld.watchRoles(d)
	ld.scheduleDecisions(spec.ServiceKey, d.every)
	d.clean = ld.noteAll(at, f)
	ld.validate(d)
	ld.services = append(ld.services, d)
	return ld.rt.objects.services.Object(L, &virtualServer{rt: ld.rt, key: spec.ServiceKey})
}

// declareMonitor implements monitor NAME {...}: servers that are checked and shown like those of a virtual server,
// and that the kernel knows nothing of.
func (ld *loader) declareMonitor(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	key := ipvs.MonitorKey(max(1, crc32.ChecksumIEEE([]byte(name))))
	if twin := ld.byKey[key]; twin != nil {
		ld.note(at, nil, "monitor %q is already declared in %s; choose another name", twin.service.Name, twin.at.In(at.File))
	}
	d := &declaredService{at: at}
	d.service.Name, d.service.Spec.ServiceKey = name, key
	undo.SaveEntry(ld.undo(), ld.byKey, key)
	ld.byKey[key] = d
	ld.readMembership(f, d, ipvs.Destination{Weight: 1})
	if f.Has("observe") {
		f.Mistake("observe", "a monitor has no client traffic to observe; set it in a virtual_server")
	}
	ld.noteAll(at, f)
	ld.validateServers(d)
	ld.services = append(ld.services, d)
	return ld.rt.objects.services.Object(L, &virtualServer{rt: ld.rt, key: key})
}

// readMembership reads the servers with their checks, sources and event handlers.
func (ld *loader) readMembership(f *args.Fields, d *declaredService, base ipvs.Destination) {
	spec := d.service.Spec
	d.checks = ld.readChecks(f)
	callee := "virtual_server"
	if spec.IsMonitor() {
		callee = "monitor"
	}
	ld.hints.atMissingChecks(d.at, callee, "check", f)
	defaults := newServerDefaults(spec.ServiceKey, base, d.checks, readRecovery(f, recovery{}))
	d.service.Drain = defaults.recovery.drain
	d.service.NoDrain = defaults.recovery.noDrain
	ld.readServers(f, d, defaults)
	d.service.Silence = readSilence(f)
	d.service.DeclaredTags = declaredTags(d.servers)
	ld.rt.sources.ReadField(f, &d.service)
	ld.hints.atRecovery(d.at, f)
	ld.hints.atUncheckedSources(d, f)
	d.service.Join = ld.memberDeclarer(spec, defaults)
	ld.readHandlers(f, d.at, spec.ServiceKey)
}

// readServiceKey reads what identifies the virtual server: the address before its
// table, or the fields fwmark and family.
func (ld *loader) readServiceKey(f *args.Fields, at host.Position, addr string) ipvs.ServiceKey {
	if addr == "" {
		if !f.Has("fwmark") {
			f.Mistake("", `want an address, as in virtual_server "10.0.0.1:80" { ... }, or a field fwmark`)
			return ipvs.ServiceKey{}
		}
		return settings.ReadKey(f)
	}
	for _, name := range []string{"fwmark", "family"} {
		if f.Has(name) {
			f.Mistake(name, "is for a virtual server without an address: virtual_server { fwmark = 7, ... }")
		}
	}
	protocol := settings.ReadProtocol(f, "tcp")
	vip, err := settings.ParseServer(addr)
	if err != nil {
		ld.note(at, nil, "virtual_server: %v", err)
		return ipvs.ServiceKey{}
	}
	return ipvs.AddrKey(protocol, vip)
}

// readServers reads the real servers in the list part of the table.
func (ld *loader) readServers(f *args.Fields, d *declaredService, defaults serverDefaults) {
	items := f.List()
	d.servers, d.service.Servers = make([]*realServer, 0, len(items)), make([]engine.Server, 0, len(items))
	for i, item := range items {
		rs, ok := ld.rt.objects.servers.Value(nativeServer(f.State(), item))
		switch {
		case item == lua.LNil:
		case !ok:
			ld.noteNotServer(f, i+1, item)
		case rs.adopted:
			f.Mistake(strconv.Itoa(i+1), "real_server %s is already in a virtual server (%s); write real_server %q { ... } again", rs.dest.Addr, rs.at.In(d.at.File), rs.dest.Addr)
		default:
			rs.used = true
			undo.Save(ld.undo(), rs) // the file may have made it for an item
			rs.adopted, rs.service = true, d.service.Spec.ServiceKey
			d.servers = append(d.servers, rs)
			d.service.Servers = append(d.service.Servers, ld.readServer(f.State(), rs, defaults))
		}
	}
}

// validate notes settings of a virtual server and its servers that contradict each other.
func (ld *loader) validate(d *declaredService) {
	key := d.service.Spec.ServiceKey
	if !settings.HasKey(d.service.Spec) {
		return
	}
	if twin := ld.byKey[key]; twin != nil {
		ld.note(d.at, nil, "virtual_server %v is already declared in %s", key, twin.at.In(d.at.File))
	} else {
		undo.SaveEntry(ld.undo(), ld.byKey, key)
		ld.byKey[key] = d
	}
	ld.validateService(d)
	ld.validateDrain(d)
	ld.validateServers(d)
}

func (ld *loader) validateServers(d *declaredService) {
	first := make(map[netip.AddrPort]*realServer, len(d.servers))
	for _, rs := range d.servers {
		if !rs.dest.Addr.IsValid() {
			continue // this mistake has been recorded
		}
		if twin := first[rs.dest.Addr]; twin != nil {
			ld.note(rs.at, nil, "real_server %s is already in this virtual server, in %s", rs.dest.Addr, twin.at.In(rs.at.File))
			continue
		}
		first[rs.dest.Addr] = rs
		ld.validateServer(rs, d.service.Spec)
	}
	ld.validatePorts(d)
	ld.validateVia(d)
}

// view returns the virtual server as its policy sees it while the file loads: with its
// declaration and without any state.
func (d *declaredService) view(policy string) *engine.ServiceView {
	v := &engine.ServiceView{Policy: policy, Name: d.service.Name, Spec: d.service.Spec, SorryPage: d.service.SorryPage != nil}
	for _, s := range d.service.Sources {
		v.Sources = append(v.Sources, engine.SourceView{Name: s.ID})
	}
	for _, s := range d.service.Servers {
		sv := &engine.ServerView{Service: d.service.Spec.ServiceKey, Name: s.Name, Destination: s.Destination, Configured: s.Destination.Weight}
		for _, c := range s.Checks {
			sv.Checks = append(sv.Checks, engine.CheckView{ID: c.ID})
		}
		v.Servers = append(v.Servers, sv)
	}
	return v
}
