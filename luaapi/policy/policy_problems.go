package policy

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/clock/pausable"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
)

// A policy reports the problems of its own code, and those that built-in Lua code raises.

// problems returns the current problems of the policy's own code: an overload, functions whose last run failed, items of
// data.follow that were not applied, lists that are too long, firing alerts, and those that built-in Lua code has raised.
func (p *Policy) problems() []problem.Problem {
	p.rt.overload.noteBacklog(p.rt.VM.Backlog())
	problems := append(p.rt.overload.problems(), p.rt.Errors.Problems()...)
	for _, fl := range p.followers {
		for _, text := range fl.problems {
			problem := problem.New(problem.DataStale, fl.String()+": "+text)
			problems = append(problems, problem.About(fl.name))
		}
	}
	problems = append(problems, problem.If(problem.ListFull, p.rt.VM.Usage().FullLists)...)
	problems = append(problems, p.rt.alerts.Problems()...)
	return append(problems, p.rt.raised.all()...)
}

// CurrentHints gives the engine the hints that depend on the state of the director. It does not block.
func (d *dispatcher) CurrentHints() []string { return d.rt.alerts.Hints() }

// raisedProblems holds the problems that built-in Lua code has raised with [runtime.setProblem]. It is safe for
// concurrent use.
type raisedProblems struct {
	mu    sync.Mutex
	byKey map[problem.Key]problem.Problem
}

// set raises or updates a problem. If the Evidence of p is empty, set clears the problem instead.
func (r *raisedProblems) set(p problem.Problem) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.Evidence == "" {
		delete(r.byKey, p.Key())
		return
	}
	if r.byKey == nil {
		r.byKey = map[problem.Key]problem.Problem{}
	}
	r.byKey[p.Key()] = p
}

// all returns the problems in a stable order.
func (r *raisedProblems) all() []problem.Problem {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.SortedFunc(maps.Values(r.byKey), func(a, b problem.Problem) int {
		return cmp.Or(
			cmp.Compare(a.Name, b.Name),
			cmp.Compare(a.Service, b.Service),
			cmp.Compare(a.Addr, b.Addr),
			cmp.Compare(a.Part, b.Part),
		)
	})
}

// setProblem implements problem(NAME, SUBJECT, EVIDENCE, PART, ADVICE) for built-in Lua code. It raises a problem, or
// clears it if EVIDENCE is nil. NAME must be listed in engine/model/problem/kinds.go. SUBJECT is a real server, a virtual
// server, or nil for the policy. The optional PART distinguishes several problems with the same name and subject, and
// the optional ADVICE replaces that of the kind.
//
// A problem is hidden while its server is removed, and is forgotten at a reload. If the new version of the policy
// raises it again soon afterwards, notifiers do not report it a second time.
func (rt *runtime) setProblem(L *lua.LState) int {
	name := problem.Name(L.CheckString(1))
	// Lua code may raise neither a finding of luavs doctor nor an unlisted name. Kind treats an unlisted name as a
	// finding, so this one test rejects both.
	if name.Kind().IsFinding {
		L.RaiseError("problem: unknown name %q", name)
	}
	subject := L.Get(2)
	evidence := textfmt.OneLine(L.OptString(3, ""))
	part := L.OptString(4, "")

	problem := problem.New(name, evidence).About(part)
	problem.Advice = L.OptString(5, problem.Advice)
	rs, isServer := rt.objects.servers.Value(subject)
	vs, isService := rt.objects.services.Value(subject)
	switch {
	case isServer:
		problem.Service = rs.service.String()
		problem.Addr = rs.dest.Addr.String()
	case isService:
		problem.Service = vs.key.String()
	case subject != lua.LNil:
		L.RaiseError("problem: want a real server, a virtual server or nil, got %s", args.Show(subject))
	}
	rt.raised.set(problem)
	return 0
}

const (
	// maxBacklog is how long one run of a check, or all tasks, may have long waits before that is more than a burst.
	// The runs of a cron schedule are such a burst.
	maxBacklog = 5 * time.Second

	// overloadRecovery is how long the problem outlasts the last sign of overload, so that it does not flap.
	overloadRecovery = 30 * time.Second
)

// overload notices that a policy has more Lua to run than one core can. It is safe for concurrent use.
type overload struct {
	lastSeen atomic.Pointer[time.Time]
}

// noteCheck takes note of how long a run of a check has waited for other tasks. Ordinary waits count only if they
// may have spoiled the run, because the engine then discards its result and reports nothing itself.
func (o *overload) noteCheck(clock *pausable.Clock, result check.Result) {
	isSpoiled := model.IsSpoiled(result.Cause, clock.Waited())
	if isSpoiled || clock.Delayed() >= maxBacklog {
		o.lastSeen.Store(new(time.Now()))
	}
}

// noteBacklog takes note of the backlog of the VM, which shows an overload even if no check finishes.
func (o *overload) noteBacklog(backlog time.Duration) {
	if backlog >= maxBacklog {
		o.lastSeen.Store(new(time.Now()))
	}
}

func (o *overload) problems() []problem.Problem {
	lastSeen := o.lastSeen.Load()
	if lastSeen == nil || time.Since(*lastSeen) >= overloadRecovery {
		return nil
	}
	const evidence = "its Lua needs more than one CPU core, so Lua checks run late and failed servers are noticed late"
	return []problem.Problem{problem.New(problem.PolicyOverloaded, evidence)}
}
