package halib

import (
	"cmp"
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/leadership"
	"luavs/engine/model"
	"luavs/internal/textfmt"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// retryPause is the pause before a declared job runs again after an error.
const retryPause = 10 * time.Second

// Leader is the module leader of one policy.
type Leader struct {
	Host    *host.Host
	VM      *vm.VM
	Declare func(model.Job)
	Ended   func(what func() string, err error) // of a declared job

	HasPeers func() bool // the policy or a flag declares peers, which also counts in a test; it may be nil
}

// isAmongPeers also looks at the daemon, because another policy may have called share.
func (l Leader) isAmongPeers() bool {
	g := l.Host.Candidate.Group
	if l.HasPeers != nil && l.HasPeers() {
		return true
	}
	return g.IsDeclared() && !g.Elects()
}

// Module returns the Lua table.
func (l Leader) Module(L *lua.LState) *lua.LTable {
	return L.SetFuncs(L.NewTable(), map[string]lua.LGFunction{"run": l.Run})
}

// Run implements leader.run(NAME, f).
func (l Leader) Run(L *lua.LState) int {
	const what = "leader.run"
	l.Host.RequireDaemon(L, what)
	text, _ := L.Get(1).(lua.LString)
	f, ok := L.Get(2).(*lua.LFunction)
	name := string(text)
	if !ok || name == "" || name != textfmt.OneLine(name) {
		L.RaiseError(`%s: want a short name and a function, as in %[1]s("dns", function(token) ... end), got %s and %s`, what, args.Show(L.Get(1)), args.Show(L.Get(2)))
	}
	if !l.Host.Loading.Load() {
		l.Host.RequireActive(L, what)
		if l.isAmongPeers() {
			L.RaiseError("%s: %v", what, leadership.ErrNoLeader)
		}
		return l.runNow(L, name, f)
	}
	if err := l.Host.Limits.Timers.Take(1); err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	title := fmt.Sprintf("%s %q at %s", what, name, host.Here(L))
	listedAs := work.At(model.WorkTask, host.Here(L), what+" "+name)
	l.VM.Hold(f, f)
	l.Declare(model.Job{Name: title, Schedule: &settings.Delay{}, Run: func(ctx context.Context) {
		l.runInEachTerm(ctx, name, f, listedAs, func(err error) { l.Ended(func() string { return title }, err) })
	}})
	return 0
}

// runNow returns true and the results of f to Lua, or false and why f has not run to its end.
func (l Leader) runNow(L *lua.LState, name string, f *lua.LFunction) int {
	var results []lua.LValue
	var notRun, failure error
	readsResults := misuse.ResultsOfCall(L)
	vm.Wait(L, func(ctx context.Context) {
		var term *cluster.Term
		term, notRun = l.Host.Candidate.Term(ctx, name)
		if notRun == nil {
			results, failure = l.call(misuse.NestDropped(ctx, readsResults), term, f)
			if failure != nil && term.Err() != nil {
				notRun = fmt.Errorf("this director has stopped leading %s", name)
			}
		}
	})
	if notRun != nil {
		results = []lua.LValue{lua.LString(notRun.Error())}
	} else if failure != nil {
		L.Error(lua.LString(failure.Error()), 0)
	}
	L.Push(lua.LBool(notRun == nil))
	for _, v := range results {
		L.Push(v)
	}
	return 1 + len(results)
}

func (l Leader) runInEachTerm(ctx context.Context, name string, f *lua.LFunction, listedAs model.Work, ended func(error)) {
	for ctx.Err() == nil {
		if l.isAmongPeers() {
			ended(leadership.ErrNoLeader)
			pause(ctx, retryPause)
			continue
		}
		term, err := l.Host.Candidate.AwaitTerm(ctx, name)
		if term == nil {
			ended(err)
			return
		}
		var retry <-chan time.Time
		run, item := l.Host.Work.Start(ctx, listedAs)
		run = misuse.ReportDropped(run, misuse.ResultsIgnored, ended)
		_, err = l.call(run, term, f)
		item.End()
		if err != nil {
			retry = time.After(retryPause)
		}
		ended(cmp.Or(err, misuse.LastDropped(run)))
		select {
		case <-retry:
		case <-term.Done():
		case <-ctx.Done():
		}
	}
}

func pause(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

// inTerm is the context key of the tasks that leader.run starts.
type inTerm struct{}

// IsLeading reports whether ctx is that of a function that leader.run has called.
func IsLeading(ctx context.Context) bool { return ctx.Value(inTerm{}) != nil }

// call runs f in a task that ends with the term.
func (l Leader) call(ctx context.Context, term *cluster.Term, f *lua.LFunction) (results []lua.LValue, err error) {
	ctx, cancel := context.WithCancel(context.WithValue(ctx, inTerm{}, true))
	defer cancel()
	defer context.AfterFunc(term, cancel)()
	err = l.VM.Do(ctx, func(L *lua.LState) (err error) {
		results, err = vm.Call(L, f, lua.LNumber(term.Token))
		return err
	})
	return results, err
}
