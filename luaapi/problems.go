package luaapi

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks"
	"luavs/engine/model"
	"luavs/luaapi/args"
	"luavs/luaapi/notify"
)

// problems returns what is wrong with the policy's code, and what the library has raised.
func (p *Policy) problems() []model.Problem {
	all := p.rt.Errors.Problems(p.problemOf)
	for _, fl := range p.followers {
		for _, text := range fl.problems {
			all = append(all, model.NewProblem(model.ProblemDataStale, fl.String()+": "+text).About(fl.name))
		}
	}
	return append(all, p.rt.raised.all()...)
}

// failures returns the failed functions and items of the policy as text.
func (p *Policy) failures() []string { return model.FailuresOf(p.problems()) }

// problemOf returns the kind of problem that an error of a function is.
func (p *Policy) problemOf(function string) model.ProblemName {
	switch {
	case slices.ContainsFunc(p.events.notifiers, func(n *notify.Notifier) bool { return n.String() == function }):
		return model.ProblemNotifierFailed
	case slices.ContainsFunc(p.followers, func(fl *follower) bool { return fl.String() == function }):
		return model.ProblemDataStale
	}
	return model.ProblemFunctionFailed
}

// raisedProblems are the problems that Lua code of the library has raised. Any goroutine may use them.
type raisedProblems struct {
	mu    sync.Mutex
	byKey map[model.ProblemKey]model.Problem
}

// set raises a problem, or clears it if it has no evidence.
func (r *raisedProblems) set(p model.Problem) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.Evidence == "" {
		delete(r.byKey, p.Key())
		return
	}
	if r.byKey == nil {
		r.byKey = map[model.ProblemKey]model.Problem{}
	}
	r.byKey[p.Key()] = p
}

func (r *raisedProblems) all() []model.Problem {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.byKey), func(a, b model.Problem) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Service, b.Service), cmp.Compare(a.Addr, b.Addr), cmp.Compare(a.Part, b.Part))
	})
}

// setProblem implements problem(NAME, SUBJECT, EVIDENCE, PART), which raises a problem, or clears it if EVIDENCE is
// nil. NAME has a row in engine/model/problem_kinds.go. SUBJECT is a real server, a virtual server, or nil for the
// policy. The optional PART tells apart several problems of one subject.
//
// A problem is hidden while its server is removed, and is forgotten with this version of the policy. If the next
// version raises it again soon, nobody is told twice.
func (rt *runtime) setProblem(L *lua.LState) int {
	name := model.ProblemName(L.CheckString(1))
	if name.Kind().IsFinding {
		L.RaiseError("problem: unknown name %q", name)
	}
	p := model.NewProblem(name, checks.OneLine(L.OptString(3, ""))).About(L.OptString(4, ""))
	subject := L.Get(2)
	rs, isServer := rt.objects.servers.Value(subject)
	vs, isService := rt.objects.services.Value(subject)
	switch {
	case isServer:
		p.Service, p.Addr = rs.service.String(), rs.dest.Addr.String()
	case isService:
		p.Service = vs.key.String()
	case subject != lua.LNil:
		L.RaiseError("problem: want a real server, a virtual server or nil, got %s", args.Show(subject))
	}
	rt.raised.set(p)
	return 0
}
