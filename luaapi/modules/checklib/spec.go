package checklib

import (
	"net/netip"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/checks/connect"
	"luavs/engine/model"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/settings"
)

// Every check other than a group is read into a Spec, which has its probe, its timing, its route and its optional function.

// A Spec is a check as a policy declares it, before it is given to a server.
type Spec struct {
	Timing
	Route
	ID    string // the kind and its settings: the same text is the same check after a reload
	Probe Probe  // nil if a Lua function does the work, or if the table has mistakes

	// Function evaluates the responses that Probe keeps. It is nil for most checks.
	Function *lua.LFunction

	onDemand bool // see [Kind]
}

// A Probe is a check whose text names the kind and all settings.
type Probe interface {
	check.Check
	String() string
}

// A Kind describes how to read the table of check.KIND.
type Kind struct {
	// Usage is an example, for messages.
	Usage string

	// TakesName is set if a name alone can replace the table, as in check.process "haproxy".
	TakesName bool

	// overTCP is set if the check has the fields that only checks over TCP have. It then needs no route.
	overTCP bool

	// isPatient is set if a check without overTCP has the same default timeout as those with it.
	isPatient bool

	// route reads where any other check connects; nil if it connects to nothing.
	route func(*args.Fields) Route

	// probe reads the other fields. It returns nil after it noted a mistake.
	probe func(*args.Fields, Route) Probe

	// oneResult is set if one result changes the verdict, unless the table sets rise or
	// fall: for checks that report an operator's decision, or a fact about the director.
	oneResult bool

	// onDemand is set if the check only asks a server whether it works, so that an extra run does no harm.
	onDemand bool

	// takesFunction is set if the table may have a function that evaluates the response.
	takesFunction bool
}

// Kinds returns the kinds of checks that need no Lua function, by name. Checks
// may start the programs, and show the files, that are allowed to h.
func Kinds(h *host.Host) map[string]Kind {
	exec := func(f *args.Fields, _ Route) Probe { return readExec(f, h.Allow.Programs) }
	file := func(f *args.Fields, _ Route) Probe { return readFile(f, h.OpenShown) }
	return map[string]Kind{
		"tcp":        {Usage: "check.tcp { port = 80 }", overTCP: true, probe: readTCP, onDemand: true, takesFunction: true},
		"tls":        {Usage: "check.tls { port = 993 }", overTCP: true, probe: readTLS, onDemand: true},
		"udp":        {Usage: `check.udp { send = "ping", expect = "pong" }`, route: readRoute, probe: readUDP, onDemand: true, takesFunction: true},
		"dns":        {Usage: `check.dns { name = "example.org", type = "A" }`, route: readRoute, probe: readDNS, onDemand: true},
		"icmp":       {Usage: "check.icmp { count = 3 }", route: readHostRoute, probe: readICMP, onDemand: true},
		"http":       {Usage: `check.http { path = "/" }`, overTCP: true, probe: readHTTP, onDemand: true, takesFunction: true},
		"https":      {Usage: `check.https { path = "/" }`, overTCP: true, probe: readHTTPS, onDemand: true, takesFunction: true},
		"grpc":       {Usage: `check.grpc { service = "shop" }`, overTCP: true, probe: readGRPC, onDemand: true},
		"mysql":      {Usage: `check.mysql { user = "health", password = "s3cret" }`, overTCP: true, probe: readMySQL, onDemand: true},
		"postgresql": {Usage: `check.postgresql { user = "health", database = "shop" }`, overTCP: true, probe: readPostgreSQL, onDemand: true},
		"agent":      {Usage: "check.agent { port = 9707 }", route: readRoute, probe: readAgent, oneResult: true, isPatient: true},
		"file":       {Usage: `check.file { path = "/run/maintenance", want = "absent" }`, probe: file, oneResult: true},
		"exec":       {Usage: `check.exec { "program", "argument" }`, probe: exec, isPatient: true},
		"process":    {Usage: `check.process { "haproxy", min = 2 }`, TakesName: true, probe: readProcess, oneResult: true},
		"interface":  {Usage: `check.interface { "eth0" }`, TakesName: true, probe: readInterface, oneResult: true},
		"ttl":        {Usage: `check.ttl { ttl = "30s" }`, probe: readTTL},
	}
}

// Read reads the table of check.NAME.
func (k Kind) Read(f *args.Fields, name string) Spec {
	s := Spec{Timing: ReadTiming(f, name), onDemand: k.onDemand}
	if k.oneResult {
		s.needOneResult(f)
	}
	if k.overTCP || k.isPatient {
		s.WaitForBusyServer()
	}
	switch {
	case k.overTCP:
		s.Route = ReadTCPRoute(f)
		s.ReadConnectTimeout(f)
	case k.route != nil:
		s.Route = k.route(f)
	}
	if k.takesFunction {
		s.Function = readFunction(f)
	}
	s.Probe = k.probe(f, s.Route)
	if s.Probe != nil {
		s.ID = s.Probe.String()
	}
	if dns, ok := s.Probe.(checks.DNS); ok && dns.TCP {
		s.WaitForBusyServer()
	}
	if ttl, ok := s.Probe.(checks.TTL); ok {
		s.waitForReports(ttl.Limit)
	}
	return s
}

// accepted returns a probe, or nil after it noted what is wrong with its settings.
func accepted(f *args.Fields, p Probe, err error) Probe {
	if settings.NoteSettings(f, err) {
		return nil
	}
	return p
}

// An addressProbe depends on nothing but the address it connects to, so that
// virtual servers with the same server can share its results.
type addressProbe interface {
	Asks(server netip.AddrPort) netip.AddrPort
}

// Check returns the check as the engine runs it.
func (s *Spec) Check() model.Check {
	_, needsOnlyAddress := s.Probe.(addressProbe)
	isShared := needsOnlyAddress && !s.ViaService && s.Function == nil
	return model.Check{
		ID: s.ID, Probe: s.Probe, BuiltIn: s.Probe != nil, ViaService: s.ViaService, Shared: isShared,
		Schedule: s.schedule, Fast: s.fast, Slow: s.slow, Jitter: s.jitter, Timeout: s.timeout, ConnectTimeout: s.ConnectTimeout,
		Limits: s.limits, Initial: s.initial, Degraded: s.degraded, Private: s.private,
		OnDemand: s.onDemand && s.HasInterval(), RisesOnPromotion: s.hasDefaultRise, FallsOnDemotion: s.hasDefaultFall,
		ReadsNoResponse: readsNoResponse(s.Probe), Rules: s.rules, RunsLua: s.Probe == nil || s.Function != nil,
		IsPatient: s.isPatient,
	}
}

// readsNoResponse reports whether a probe only connects to its server, or never contacts it.
func readsNoResponse(p Probe) bool {
	switch p := p.(type) {
	case checks.TCP:
		return len(p.Expect) == 0 && p.ExpectMatch == nil && len(p.Steps) == 0
	case checks.File, checks.TTL:
		return true
	}
	return false
}

// PortCheck returns check.tcp {}, which only connects to the server's own port. It has the short default timeout, because
// the server's kernel completes the handshake however busy the application is.
func PortCheck() model.Check { return portCheck() }

var portCheck = sync.OnceValue(func() model.Check {
	tcp := Kind{route: ReadTCPRoute, probe: readTCP, onDemand: true}
	spec := tcp.Read(args.Table(nil, nil, "check.tcp"), "check.tcp")
	return spec.Check()
})

// A Route is where a check connects, and how.
type Route struct {
	connect.Route

	// ViaService is set if the check connects to the virtual server's address, and
	// reaches its server through IPVS as clients do.
	ViaService bool
}

func readRoute(f *args.Fields) Route     { return Route{Route: settings.ReadRoute(f)} }
func readHostRoute(f *args.Fields) Route { return Route{Route: settings.ReadHostRoute(f)} }

// ReadTCPRoute reads the route of a check over TCP. Only these can have via =
// "service": IPVS remembers for minutes which server a UDP source port belongs
// to, so a datagram could reach another server than the one to be checked.
func ReadTCPRoute(f *args.Fields) Route {
	r := readRoute(f)
	r.ViaService = f.Enum("via", "server", "server", "service") == "service"
	if !r.ViaService {
		return r
	}
	if r.Mark != 0 {
		f.Mistake("mark", `cannot be combined with via = "service", for which LuaVS chooses the mark`)
	}
	if r.Interface != "" {
		f.Mistake("interface", `cannot be combined with via = "service", which uses the route of the service`)
	}
	return r
}

// ReadConnectTimeout reads connect_timeout, for a check over TCP whose timing and route have been read.
func (s *Spec) ReadConnectTimeout(f *args.Fields) {
	const name = "connect_timeout"
	s.ConnectTimeout = f.Duration(name, 0, time.Millisecond)
	if s.ConnectTimeout > 0 && s.ConnectTimeout >= s.timeout {
		f.Mistake(name, "%v is not shorter than timeout = %v, which limits the whole run; write timeout", s.ConnectTimeout, s.timeout)
	}
}

// readFunction reads the function that evaluates the response, or returns nil if the table has none.
func readFunction(f *args.Fields) *lua.LFunction {
	if !hasFunction(f) {
		return nil
	}
	if len(f.List()) > 1 {
		f.Mistake("2", "want only one function, and otherwise named fields")
	}
	return f.FirstFunction()
}

// hasFunction reports whether the table of a check has a function that evaluates the response.
func hasFunction(f *args.Fields) bool { return f.FirstFunction() != nil }
