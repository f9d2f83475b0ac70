// Package alertlib implements the Lua function alert, which opens a problem once a condition of the user's has lasted,
// and the Lua module notify, which declares who is told of problems.
//
// An alert is inactive, pending or firing; see [status]. Its function moves it between these, on the one director whose
// [role] lets it decide. Its [records] in the store carry it across a restart, and to the other directors.
//
// The files notify*.go read the declaration of a [Notifier], and call its Lua functions. Package notify delivers.
package alertlib

import (
	"fmt"
	"slices"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/internal/textfmt"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/modules/joblib"
)

const defaultInterval = 10 * time.Second

// A Set has the alerts of one version of a policy. It changes only while the policy loads.
type Set struct {
	env      *callback.Env
	declared []*alert

	// election is the name under which a cluster without a vrrp elects the director that decides.
	election string
}

// NewSet returns a set without alerts.
func NewSet(env *callback.Env, election string) *Set { return &Set{env: env, election: election} }

// IsEmpty reports whether the policy declares no alert.
func (s *Set) IsEmpty() bool { return len(s.declared) == 0 }

// Declare reads the table of alert NAME { ... }.
func (s *Set) Declare(L *lua.LState, at host.Position, name string, f *args.Fields) lua.LValue {
	a := &alert{
		env:      s.env,
		election: s.election,
		name:     name,
		at:       at,
		function: readFunction(f),
		severity: problem.Warning,
		interval: f.Duration("every", defaultInterval, tickInterval),
		wait:     f.Duration("after", 0, 0),
	}
	if f.Bool("critical", false) {
		a.severity = problem.Critical
	}
	if first := s.find(name); first != nil {
		f.Mistake("", "an alert named %q was already declared in %s", name, first.at.In(at.File))
	}
	isValid := s.env.NoteAll(at, f)
	if !isValid {
		return lua.LNil
	}

	err := s.env.Limits.Timers.Take(1)
	if err != nil {
		L.RaiseError("alert: %v", err)
	}
	undo.Save(s.env.VM.Undo(), &s.declared)
	s.declared = append(s.declared, a)
	s.env.VM.Hold(a, a.function)
	s.env.DeclareHandler(callback.Handler{
		Name: a.String(), Trigger: a.String(), Func: a.function, CodeHash: callback.CodeHashOf(a.function),
	})
	s.env.DeclareJob(model.Job{
		Name: a.String(), Schedule: joblib.Aligned(tickInterval), Run: a.tick,
		AwaitsFirstDecision: true, AwaitsElections: true,
	})
	return lua.LNil
}

func readFunction(f *args.Fields) (function *lua.LFunction) {
	if len(f.List()) == 1 {
		function = f.FirstFunction()
	}
	if function == nil {
		f.Mistake("", `want one function, as in alert "farm" { function() return #web:up() < 2, "few servers" end }`)
	}
	return function
}

func (s *Set) find(name string) *alert {
	i := slices.IndexFunc(s.declared, func(a *alert) bool { return a.name == name })
	if i < 0 {
		return nil
	}
	return s.declared[i]
}

// Restore gives the alerts their saved statuses, and forgets those of deleted alerts. Call it when the policy becomes
// active, because only then has the store followed a renamed file.
func (s *Set) Restore() {
	for _, a := range s.declared {
		a.restore()
	}
	s.forgetDeleted()
}

// TakeOver continues the alerts of the version that this one replaces. Those change nothing afterwards. Only an edit of
// an alert's own function causes an extra run, because a function may measure the time since its last one.
func (s *Set) TakeOver(previous *Set) {
	for _, old := range previous.declared {
		last := old.retire()
		a := s.find(old.name)
		if a == nil {
			continue
		}
		if callback.HashOfCode(a.function) != callback.HashOfCode(old.function) {
			last.noteEdit()
		}
		a.resume(last)
	}
	// A deleted alert may have saved its status again since Restore.
	s.forgetDeleted()
}

// forgetDeleted keeps an alert that is declared again later from starting with an old status. If the director in charge
// still has the alert, it writes the shared record again.
func (s *Set) forgetDeleted() {
	values := s.env.Store.Values(s.env.Name)
	for _, name := range s.deletedNames(values, store.LocalAlertPrefix) {
		values.Delete(store.LocalAlertPrefix + name)
	}
	for _, name := range s.deletedNames(values, sharedPrefix) {
		err := recordsOf(values, name).withdrawal.announce()
		if err != nil {
			s.env.Log().Info("cannot announce that an alert was deleted, so a new master may resolve it", "alert", name, "err", err)
		}
		values.Delete(sharedPrefix + name)
	}
}

// deletedNames returns the alerts that have a record under a prefix, but are not declared.
func (s *Set) deletedNames(values *store.Values, prefix string) (names []string) {
	for _, key := range values.Names(prefix) {
		name := strings.TrimPrefix(key, prefix)
		if s.find(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// Problems returns a problem for each alert that is firing. It does not block.
func (s *Set) Problems() (all []problem.Problem) {
	for _, a := range s.declared {
		current, lastRun := a.current()
		if !current.IsFiring {
			continue
		}
		p := problem.New(problem.AlertFiring, current.Text).About(current.ID)
		p.Severity = a.severity
		p.ServiceName = a.name
		p.Since = current.Since
		p.EvaluatedAt = lastRun
		all = append(all, p)
	}
	return all
}

// maxNamed limits the alerts that a hint lists.
const maxNamed = 10

// Hints says why the alerts may be wrong about traffic on this director as it runs now. The vrrp and the share may be in
// other policy files, so loading one file cannot tell. Hints does not block.
func (s *Set) Hints() (hints []string) {
	masters := s.env.Elections().Masters()
	if s.IsEmpty() || len(masters) == 0 {
		return nil
	}
	if !s.env.Candidate.Group.IsDeclared() {
		const text = "without share, a failover can resolve an alert on traffic falsely or never (%s); declare share on all directors"
		hints = append(hints, fmt.Sprintf(text, s.names()))
	}
	first := masters[0]
	for _, other := range masters[1:] {
		if areOnDifferentDirectors(first, other) {
			const text = "alerts run on the master of %s, which sees no traffic of %s while that has another master (%s); " +
				"if they need that traffic, give both the same group"
			hints = append(hints, fmt.Sprintf(text, first.Election, other.Election, s.names()))
		}
	}
	return hints
}

// areOnDifferentDirectors reports whether this director is master of one vrrp, and hears the master of the other. Two
// remote masters cannot be compared, because a director has another address on each network.
func areOnDifferentDirectors(a, b leadership.Result) bool {
	areKnown := a.Location != leadership.Unknown && b.Location != leadership.Unknown
	return areKnown && a.Location != b.Location
}

func (s *Set) names() string {
	var names []string
	for _, a := range s.declared {
		names = append(names, a.String())
	}
	return textfmt.ShortList(names, maxNamed, ", ")
}
