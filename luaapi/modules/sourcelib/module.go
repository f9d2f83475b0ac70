// Package sourcelib implements the module source: it reads source.KIND {...} and the field servers_from, and runs the
// sources that are functions of the policy. Each kind has a file and a row in [kinds].
//
// An invalid entry does not invalidate its list, and no name lookup holds the VM lock.
package sourcelib

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/ipvs"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
)

// A kind is a kind of source that is written in Go.
type kind struct {
	read  func(env *callback.Env, f *args.Fields, s *spec)
	usage string // an example for messages
}

var kinds = map[string]kind{
	"file": {readFile, fileUsage},
	"dns":  {readDNS, dnsUsage},
	"http": {readHTTP, httpUsage},
	"etcd": {readEtcd, etcdUsage},
	"serf": {readSerf, serfUsage},
	"lua":  {readScript, scriptUsage},
}

// A spec is a source of servers as source.KIND {...} declares it.
type spec struct {
	what string // "source.dns"
	at   host.Position

	discovery model.Discovery
	newSource func() model.Source // one for each virtual server; nil after some mistakes
	services  []ipvs.ServiceKey   // that have it
	closer    io.Closer           // nil if it keeps nothing open
}

// A Module has the sources of one policy. The VM lock guards it.
type Module struct {
	env      *callback.Env
	class    *object.Class[*spec]
	declared []*spec // whether a virtual server has them or not
}

// New returns a module without sources.
func New(env *callback.Env) *Module {
	return &Module{env: env, class: &object.Class[*spec]{Name: "source", Print: func(s *spec) string { return s.discovery.ID }}}
}

// Table returns the Lua table with a function for each kind.
func (m *Module) Table(L *lua.LState) *lua.LTable {
	t := L.CreateTable(0, len(kinds))
	for name, k := range kinds {
		t.RawSetString(name, L.NewFunction(func(L *lua.LState) int { return m.declare(L, "source."+name, k) }))
	}
	return t
}

// declare implements source.KIND {...}.
func (m *Module) declare(L *lua.LState, what string, k kind) int {
	m.env.RequireLoading(L, what)
	t, ok := L.Get(1).(*lua.LTable)
	if !ok {
		return m.reject(L, fmt.Sprintf("%s: want its table, as in %s, got %s", what, k.usage, args.ShowType(L.Get(1))))
	}
	s, f := &spec{what: what, at: host.Here(L)}, args.Table(L, t, what)
	k.read(m.env, f, s)
	s.discovery.AllowEmpty = f.Bool("allow_empty", false)
	s.discovery.AtOnce = f.Bool("at_once", false)
	m.env.NoteAll(s.at, f)
	undo.Save(m.env.VM.Undo(), &m.declared)
	m.declared = append(m.declared, s)
	L.Push(m.class.Object(L, s))
	return 1
}

// Reject implements reject(TEXT), with which a kind that is written in Lua reports a mistake.
func (m *Module) Reject(L *lua.LState) int { return m.reject(L, L.CheckString(1)) }

// reject notes a wrong call, and returns a source object to Lua, so that the file continues to load.
func (m *Module) reject(L *lua.LState, mistake string) int {
	m.env.ReportMisuse(L, "%s", mistake)
	L.Push(m.class.Object(L, &spec{}))
	return 1
}

// readTiming reads the interval and the timeout of a source.
func (s *spec) readTiming(f *args.Fields, every, timeout time.Duration) {
	s.discovery.Every = f.Duration("every", every, time.Second)
	s.discovery.Timeout = f.Duration("timeout", timeout, time.Millisecond)
}

// ReadField reads the field servers_from of a virtual server: one source, or a list of them.
func (m *Module) ReadField(f *args.Fields, service *model.Service) {
	const name = "servers_from"
	v := f.Value(name)
	if s, ok := m.class.Value(v); ok {
		m.add(s, service, f, name)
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
		if s, ok := m.class.Value(item); ok {
			m.add(s, service, sub, place)
		} else if item != lua.LNil {
			sub.Mistake(place, `want a source such as source.dns { name = "web.example.org" }, got %s`, args.Show(item))
		}
	}
}

// add adds a source to a virtual server.
func (m *Module) add(s *spec, service *model.Service, f *args.Fields, field string) {
	undo.Save(m.env.VM.Undo(), &s.services)
	s.services = append(s.services, service.Spec.ServiceKey)
	decl := s.discovery
	if decl.ByPlace { // functions have no text to compare
		decl.ID += " " + strconv.Itoa(1+len(service.Sources))
	}
	if slices.ContainsFunc(service.Sources, func(other model.Discovery) bool { return other.ID == decl.ID }) {
		f.Mistake(field, "the virtual server already uses %s", decl.ID)
		return
	}
	if s.newSource != nil { // otherwise its mistakes are recorded
		decl.Source = s.newSource()
		service.Sources = append(service.Sources, decl)
	}
}

// NoteUnused notes sources that no virtual server uses.
func (m *Module) NoteUnused() {
	for _, s := range m.declared {
		if len(s.services) == 0 {
			m.env.Note(s.at, nil, "%s is not used: assign it to the field servers_from of a virtual server", s.what)
		}
	}
}

// Closers returns what must be closed when the policy ends.
func (m *Module) Closers() (all []io.Closer) {
	for _, s := range m.declared {
		if s.closer != nil {
			all = append(all, s.closer)
		}
	}
	return all
}
