package luatest

import (
	"fmt"
	"testing"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
)

// This file has a fake policy for the tests of features that work with a [callback.Env].

// A Policy records what a feature declares. It has the standard modules, and no engine.
type Policy struct {
	*Bench
	Env *callback.Env

	Jobs     []model.Job
	Mistakes []string // as in "test.lua:1: TEXT"
}

// NewPolicy returns a policy that is loading.
func NewPolicy(t testing.TB) *Policy {
	p := &Policy{Bench: New(t)}
	p.Env = &callback.Env{Host: p.Host, VM: p.VM, DeclareJob: p.declareJob, Note: p.note, NoteAll: p.noteAll, Hint: func(host.Position, string) {}}
	p.Env.DeclareHandler = func(callback.Handler) {}
	p.Host.Loading.Store(true)
	return p
}

// Activate ends the load.
func (p *Policy) Activate() { p.Host.Loading.Store(false) }

// Define defines global functions.
func (p *Policy) Define(functions map[string]lua.LGFunction) {
	L := p.VM.State()
	L.SetFuncs(L.G.Global, functions)
}

// Failures returns the errors of the functions that failed when they last ran.
func (p *Policy) Failures() []string {
	return problem.FailuresOf(p.Env.Errors.Problems())
}

func (p *Policy) declareJob(j model.Job) { p.Jobs = append(p.Jobs, j) }

func (p *Policy) note(at host.Position, _ []string, format string, values ...any) {
	p.Mistakes = append(p.Mistakes, at.String()+": "+fmt.Sprintf(format, values...))
}

func (p *Policy) noteAll(at host.Position, f *args.Fields) bool {
	mistakes := f.Done()
	for _, m := range mistakes {
		p.note(at, m.Path, "%s", m.Text)
	}
	return len(mistakes) == 0
}
