package policy

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/vm"
)

// A declaredService is a virtual server or a monitor while the file loads.
type declaredService struct {
	at      host.Position
	service model.Service

	// servers[i] is the Lua object from which service.Servers[i] was built.
	servers []*realServer

	// isValid is true if the table of the declaration has no errors.
	isValid bool

	// slowStart is the default for its servers.
	slowStart time.Duration

	// checks are the default checks for its servers.
	checks []*checkObject

	// decisionInterval is how often its policy function is called even if nothing changes. Zero means never.
	decisionInterval time.Duration
}

// virtualServer implements virtual_server "ADDR" {...} and virtual_server { fwmark = N, ... }. For the first form it
// returns a function, which Lua then calls with the table.
func (ld *loader) virtualServer(L *lua.LState) int {
	ld.rt.RequireLoading(L, "virtual_server")
	at := ld.translation.here(L)
	if L.GetTop() > 1 {
		ld.reporter.errorf(at, `write virtual_server "ADDR:PORT" { ... }, without a comma or parentheses`)
	}

	switch v := L.Get(1).(type) {
	case lua.LString:
		L.Push(L.NewFunction(ld.expectServiceTable(at, string(v))))
	case *lua.LTable:
		const noAddress = ""
		vs := ld.declareService(L, at, v, noAddress)
		L.Push(vs)
	default:
		L.RaiseError(
			`virtual_server: want an address and port such as "10.0.0.1:80", or a table with a field fwmark, got %s`,
			args.Show(v))
	}
	return 1
}

// expectServiceTable returns the second half of virtual_server "ADDR" {...}, the function that takes the table.
func (ld *loader) expectServiceTable(at host.Position, addr string) lua.LGFunction {
	call := &expectedUse{at: at, text: fmt.Sprintf("virtual_server %q has no table: write virtual_server %[1]q { ... }", addr)}
	ld.serviceCalls = append(ld.serviceCalls, call)
	hasTable := false
	return func(L *lua.LState) int {
		ld.rt.RequireLoading(L, "virtual_server")
		t, ok := L.Get(1).(*lua.LTable)
		if !ok {
			L.RaiseError("virtual_server %q: want its table, got %s", addr, args.Show(L.Get(1)))
		}
		if hasTable {
			L.RaiseError("virtual_server %q: already has its table", addr)
		}

		undo.Save(ld.undo(), &hasTable)
		hasTable = true
		call.used.set()
		vs := ld.declareService(L, at, t, addr)
		L.Push(vs)
		return 1
	}
}

// declareService reads and validates the table of a virtual server, adds it to the draft, and returns its Lua object.
// The address is empty for a virtual server with a firewall mark.
func (ld *loader) declareService(L *lua.LState, at host.Position, t *lua.LTable, addr string) lua.LValue {
	f := args.Table(L, t, "virtual_server")
	d := &declaredService{at: at}

	spec := &d.service.Spec
	spec.ServiceKey = readServiceKey(ld.reporter, f, at, addr)
	spec.Scheduler = settings.DefaultScheduler
	settings.ReadScheduling(f, spec)
	if !f.Has("scheduler_flags") {
		spec.SchedFlags = settings.FallbackFlags(spec.Scheduler)
	}
	spec.ProxyProtocol = readProxyProtocol(f, spec.ServiceKey, ld.rt.forIPVS)
	spec.LogConnections = readLogConnections(f, at, ld.rt.forIPVS, ld.hints)

	d.service.Name = readName(f, spec.ServiceKey.String())
	base := ipvs.Destination{Weight: 1}
	settings.ReadForwarding(f, &base)
	d.service.RefuseExisting = readRefuseExisting(f)
	d.service.MaxChange = readMaxChange(f)
	d.service.Keep = readKeep(f)
	d.service.Observe = readObserve(f, *spec)
	d.service.PortProbe = portProbeOf(&d.service)
	readFile := func(path string) (text []byte, err error) {
		vm.Wait(L, func(context.Context) { text, err = ld.rt.Folder.ReadPath(path) })
		return text, err
	}
	d.service.SorryPage = settings.ReadSorryPage(f, *spec, readFile)

	ld.readMembership(f, d, base)
	d.service.Decider = ld.readPolicy(L, f, d, base)
	d.service.FailOpen = readFailOpen(f, &d.service)
	watchRoles(d)
	noticeStalls(&d.service)
	if !f.Has("scheduler") && d.needsExactShares() {
		spec.Scheduler = exactScheduler
	}
	ld.scheduleDecisions(spec.ServiceKey, d.decisionInterval)

	d.isValid = ld.reporter.finishTable(at, f)
	// An invalid address has already been reported, and the remaining validation depends on it.
	if settings.HasKey(*spec) {
		ld.claimKey(d)
		d.validateSpec(ld.reporter, ld.rt)
		d.validateDrain(ld.reporter)
		d.validateServers(ld.reporter)
		ld.hints.inspectProxyHeaders(d)
	}
	ld.services = append(ld.services, d)
	return ld.rt.serviceObject(L, spec.ServiceKey)
}

// exactScheduler divides new connections exactly by weight. The usual default goes by the connections that a server
// has, so it floods one that has just joined, however low its weight is.
const exactScheduler = "wrr"

// needsExactShares reports whether a virtual server has a canary or a slow start.
func (d *declaredService) needsExactShares() bool {
	startsSlowly := func(srv model.Server) bool { return srv.SlowStart > 0 }
	hasSlowStart := d.slowStart > 0 || slices.ContainsFunc(d.service.Servers, startsSlowly)
	return hasSlowStart || d.service.DeciderTraits.SetsShares
}

// readRefuseExisting reads the field existing, which says what to do with a service that is already in the kernel.
func readRefuseExisting(f *args.Fields) bool {
	const byDefault = "adopt"
	return f.Enum("existing", byDefault, "adopt", "refuse") == "refuse"
}

// claimKey registers a virtual server under its address or firewall mark, and reports an error if that is taken.
func (ld *loader) claimKey(d *declaredService) {
	key := d.service.Spec.ServiceKey
	if earlier := ld.byKey[key]; earlier != nil {
		ld.reporter.errorf(d.at, "virtual_server %v is already declared in %s", key, earlier.at.In(d.at.File))
		return
	}
	undo.SaveEntry(ld.undo(), ld.byKey, key)
	ld.byKey[key] = d
}

// declareMonitor implements monitor "NAME" {...}. The servers of a monitor are checked and displayed like those of a
// virtual server, but they get no traffic and are never added to the kernel.
func (ld *loader) declareMonitor(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	// A monitor has no address, so its key is a hash of its name, which is stable across reloads. A hash of zero
	// is replaced, because it is not a valid key.
	hash := crc32.ChecksumIEEE([]byte(name))
	key := ipvs.MonitorKey(max(1, hash))
	if earlier := ld.byKey[key]; earlier != nil {
		ld.reporter.errorf(at, "monitor %q is already declared in %s; choose another name",
			earlier.service.Name, earlier.at.In(at.File))
	}

	d := &declaredService{at: at}
	d.service.Name = name
	d.service.Spec.ServiceKey = key
	undo.SaveEntry(ld.undo(), ld.byKey, key)
	ld.byKey[key] = d

	ld.readMembership(f, d, ipvs.Destination{Weight: 1})
	d.service.Critical = f.Bool("critical", false)
	if f.Has("observe") {
		f.Mistake("observe", "a monitor has no client traffic to observe; set it in a virtual_server")
	}

	ld.reporter.finishTable(at, f)
	d.validateServers(ld.reporter)
	ld.services = append(ld.services, d)
	return ld.rt.serviceObject(L, key)
}

// readMembership reads the fields that virtual servers and monitors have in common: the real servers, their default
// checks and settings, the sources of further servers, and the event handlers. Servers inherit the settings of base.
func (ld *loader) readMembership(f *args.Fields, d *declaredService, base ipvs.Destination) {
	spec := d.service.Spec
	callee := "virtual_server"
	if spec.IsMonitor() {
		callee = "monitor"
	}
	d.checks = ld.checks.readField(f)
	ld.hints.inspectCheckLookups(d.at, callee, "check", f)

	rec := readRecovery(f, recovery{})
	d.slowStart = rec.slowStart
	d.service.Drain = rec.drain
	d.service.NoDrain = rec.noDrain
	defaults := newServerDefaults(spec.ServiceKey, base, d.checks, rec)
	const allServers = ""
	defaults.identities = ld.checks.identify(d.checks, spec.ServiceKey, allServers)

	ld.servers.readList(f, d, defaults)
	d.service.Silence = readSilence(f)
	d.service.DeclaredTags = declaredTags(d.servers)
	ld.rt.sources.ReadField(f, &d.service)
	d.service.Join = memberDeclarer(ld.rt, d, defaults)

	ld.hints.inspectRecovery(d.at, f)
	ld.hints.inspectSources(d, f)
	ld.handlers.readServiceField(f, d.at, spec.ServiceKey)
}

// readServiceKey returns what identifies a virtual server in the kernel: addr with the field protocol or, if addr is
// empty, the fields fwmark and family. After an error it may return the zero key.
func readServiceKey(r *errorReporter, f *args.Fields, at host.Position, addr string) ipvs.ServiceKey {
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
		r.errorf(at, "virtual_server: %v", err)
		return ipvs.ServiceKey{}
	}
	return ipvs.AddrKey(protocol, vip)
}

// view returns a snapshot of the virtual server for Lua code that runs while the file loads. It has the declared
// settings, but no state. The argument is the name of the policy.
func (d *declaredService) view(policy string) *model.ServiceView {
	view := &model.ServiceView{
		Policy:    policy,
		Name:      d.service.Name,
		Spec:      d.service.Spec,
		SorryPage: d.service.SorryPage != nil,
		Silence:   d.service.Silence,
	}
	for _, source := range d.service.Sources {
		view.Sources = append(view.Sources, model.SourceView{Name: source.ID})
	}
	for _, server := range d.service.Servers {
		sv := &model.ServerView{
			Service:     d.service.Spec.ServiceKey,
			Name:        server.Name,
			Destination: server.Destination,
			Configured:  server.Destination.Weight,
		}
		for _, c := range server.Checks {
			sv.Checks = append(sv.Checks, model.CheckView{ID: c.ID})
		}
		view.Servers = append(view.Servers, sv)
	}
	return view
}
