package luaapi

import (
	"io"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/dns"
	"luavs/checks/secret"
	"luavs/checks/tlsclient"
	"luavs/engine"
	"luavs/engine/source"
	"luavs/ipvs"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/object"
	"luavs/luaapi/settings"
)

// sourceSpec is a source of servers as source.KIND {...} declares it.
type sourceSpec struct {
	what string // "source.dns"
	at   host.Position
	used bool // a virtual server has it

	discovery engine.Discovery
	newSource func() engine.Source // one for each virtual server
	services  []ipvs.ServiceKey    // that have it
	closer    io.Closer            // nil if it keeps nothing open
}

// A sourceKind has the reader of one kind of source, and an example for messages.
type sourceKind struct {
	read  func(f *args.Fields, s *sourceSpec)
	usage string
}

// sourceModule returns the Lua module source.
func (ld *loader) sourceModule(L *lua.LState) *lua.LTable {
	functions := map[string]lua.LGFunction{}
	for kind, k := range map[string]sourceKind{
		"file": {func(f *args.Fields, s *sourceSpec) { readFileSource(f, s, ld.rt.OpenShown) }, `source.file { path = "/etc/luavs/web.yaml" }`},
		"dns":  {readDNSSource, `source.dns { name = "web.example.org" }`},
		"http": {readHTTPSource, `source.http { url = "http://127.0.0.1:8500/servers" }`},
		"etcd": {ld.readEtcdSource, etcdUsage},
		"serf": {ld.readSerfSource, serfUsage},
		"lua":  {func(f *args.Fields, s *sourceSpec) { readScriptSource(ld.rt, f, s) }, scriptSourceUsage},
	} {
		functions[kind] = func(L *lua.LState) int { return ld.source(L, "source."+kind, k) }
	}
	module := L.SetFuncs(L.CreateTable(0, len(functions)), functions)
	for _, kind := range libraryNames(librarySources) {
		module.RawSetString(kind, L.NewFunction(func(L *lua.LState) int { return ld.librarySource(L, kind) }))
	}
	return module
}

// librarySources begins the names of the sources that are written in Lua.
const librarySources = "source."

// librarySource implements source.KIND {...} for a kind in the library. The library also gets a function that notes
// a mistake, so that the file continues to load.
func (ld *loader) librarySource(L *lua.LState, kind string) int {
	ld.rt.RequireLoading(L, librarySources+kind)
	fields := L.Get(1)
	reject := L.NewFunction(func(L *lua.LState) int {
		ld.rt.ReportMisuse(L, "%s", L.CheckString(1))
		L.Push(ld.rt.objects.sources.Object(L, &sourceSpec{what: librarySources + kind}))
		return 1
	})
	L.Push(runLibrary(L, librarySources+kind)[0])
	L.Push(fields)
	L.Push(reject)
	L.Call(2, 1)
	return 1
}

// source implements source.KIND {...}.
func (ld *loader) source(L *lua.LState, what string, kind sourceKind) int {
	ld.rt.RequireLoading(L, what)
	s := &sourceSpec{what: what, at: host.Here(L)}
	t, ok := L.Get(1).(*lua.LTable)
	if !ok {
		ld.rt.ReportMisuse(L, "%s: want its table, as in %s, got %s", what, kind.usage, args.ShowType(L.Get(1)))
		s.used = true // one mistake is enough
	} else {
		f := args.Table(L, t, what)
		kind.read(f, s)
		s.discovery.AllowEmpty = f.Bool("allow_empty", false)
		s.discovery.AtOnce = f.Bool("at_once", false)
		ld.noteAll(s.at, f)
		ld.sources = append(ld.sources, s)
	}
	L.Push(ld.rt.objects.sources.Object(L, s))
	return 1
}

// readPauses reads the interval and the timeout of a source.
func (s *sourceSpec) readPauses(f *args.Fields, every, timeout time.Duration) {
	s.discovery.Every = f.Duration("every", every, time.Second)
	s.discovery.Timeout = f.Duration("timeout", timeout, time.Millisecond)
}

// readSources reads the field servers_from: one source, or a list of them.
func (ld *loader) readSources(f *args.Fields, d *declaredService) {
	const name = "servers_from"
	v := f.Value(name)
	if s, ok := ld.rt.objects.sources.Value(v); ok {
		ld.addSource(f, d, name, s)
		return
	}
	if _, ok := v.(*lua.LTable); !ok {
		if v != lua.LNil {
			f.Mistake(name, `want a source such as source.dns { name = "web.example.org" }, or a list of them, got %s`, args.Show(v))
		}
		return
	}
	sub := f.Sub(name)
	for i, item := range sub.List() {
		place := strconv.Itoa(i + 1)
		if s, ok := ld.rt.objects.sources.Value(item); ok {
			ld.addSource(sub, d, place, s)
		} else if item != lua.LNil {
			sub.Mistake(place, `want a source such as source.dns { name = "web.example.org" }, got %s`, args.Show(item))
		}
	}
}

// addSource adds a source to a virtual server.
func (ld *loader) addSource(f *args.Fields, d *declaredService, field string, s *sourceSpec) {
	s.used, s.services = true, append(s.services, d.service.Spec.ServiceKey)
	decl := s.discovery
	if decl.ByPlace { // functions have no text to compare
		decl.ID += " " + strconv.Itoa(1+len(d.service.Sources))
	}
	if slices.ContainsFunc(d.service.Sources, func(other engine.Discovery) bool { return other.ID == decl.ID }) {
		f.Mistake(field, "the virtual server already uses %s", decl.ID)
		return
	}
	if s.newSource != nil { // otherwise its mistakes are recorded
		decl.Source = s.newSource()
		d.service.Sources = append(d.service.Sources, decl)
	}
}

// noteUnusedSources notes sources that no virtual server uses.
func (ld *loader) noteUnusedSources() {
	for _, s := range ld.sources {
		if !s.used {
			ld.note(s.at, nil, "%s is not used: assign it to the field servers_from of a virtual server", s.what)
		}
	}
}

func readFileSource(f *args.Fields, s *sourceSpec, open func(path string) (*os.File, error)) {
	s.readPauses(f, 10*time.Second, 5*time.Second)
	path := settings.ReadPath(f, "path")
	kinds := []string{".json", ".yaml", ".yml", ".csv"}
	if !f.Has("path") || filepath.IsAbs(path) && !slices.Contains(kinds, strings.ToLower(filepath.Ext(path))) {
		f.Mistake("path", "want a file whose name ends in .json, .yaml, .yml or .csv, got %q", path)
	}
	file := source.PrivateFile{File: source.File{Path: path}, Open: open, Selection: readSelection(f), Names: readNames(f)}
	s.discovery.ID = "file " + path + file.Selection.String()
	s.newSource = func() engine.Source { return file }
}

func readDNSSource(f *args.Fields, s *sourceSpec) {
	s.readPauses(f, time.Minute, 5*time.Second)
	d := source.DNS{
		Name:     f.String("name", ""),
		Type:     f.Enum("type", "A", "A", "AAAA", "SRV"),
		Port:     uint16(f.Int("port", 0, 1, math.MaxUint16)),
		Family:   settings.ReadFamily(f), // of an SRV record's target
		Resolver: settings.ReadNameServer(f, "resolver"),
	}
	if _, err := dns.NewName(d.Name); err != nil {
		f.Mistake("name", `want the name of a domain such as "web.example.org", got %q`, d.Name)
	}
	if d.Type == "SRV" && f.Has("port") {
		f.Mistake("port", "is for A and AAAA; SRV records contain the port")
	}
	if d.Type != "SRV" && f.Has("family") {
		f.Mistake("family", "is for SRV, as the address family of its targets")
	}
	s.discovery.ID = "dns " + d.String()
	s.discovery.Lenient = true
	s.newSource = func() engine.Source { return d }
}

func readHTTPSource(f *args.Fields, s *sourceSpec) {
	s.readPauses(f, 30*time.Second, 5*time.Second)
	auth := settings.ReadAuth(f)
	o := source.HTTPOptions{
		URL: f.String("url", ""), Headers: f.StringMap("headers"), Proxy: settings.ReadProxy(f),
		User: auth.User, Password: auth.Password, PasswordFile: auth.PasswordFile, Bearer: auth.Bearer, BearerFile: auth.BearerFile,
		TLS: settings.ReadTrust(f), Insecure: f.Bool("insecure", false),
		Selection: readSelection(f), Names: readNames(f),
	}
	settings.NoteSettings(f, tlsclient.Mistakes(o.TLS))
	if err := settings.CheckURL(o.URL, "http://127.0.0.1:8500/servers", "http", "https"); err != nil {
		f.Mistake("url", "%v", err)
	} else if u, _ := url.Parse(o.URL); u.User != nil {
		f.Mistake("url", `has a password, which the status would show: write auth = { user = "...", password = "..." }`)
	}
	s.discovery.ID = secret.Source("http "+o.URL) + o.Selection.String()
	s.discovery.Lenient = true
	s.newSource = func() engine.Source { return source.NewHTTP(o) }
}

// sourceState is a source of a virtual server as Lua code sees it.
type sourceState struct {
	Name    string
	Servers int     // how many it lists
	Age     float64 // seconds since the last valid list; -1 before the first
	Problem string  // why the last list was not valid; empty if it was
}

// String is what tostring prints.
func (s sourceState) String() string { return s.Name }

// sourceList returns the value of vs.sources.
func sourceList(L *lua.LState, v *engine.ServiceView) lua.LValue {
	return object.List(L, v.Sources, func(s engine.SourceView) lua.LValue {
		age := -1.0
		if !s.At.IsZero() {
			age = time.Since(s.At).Seconds()
		}
		return object.View(L, "source", sourceState{Name: s.Name, Servers: s.Servers, Age: age, Problem: s.Problem})
	})
}
