package luaapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine"
	"luavs/engine/journal"
	"luavs/engine/logtest"
	"luavs/engine/state"
	"luavs/ipvs"
	"luavs/luaapi/scripttest"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// live is an active policy with a kernel in memory, in virtual time.
type live struct {
	*testing.T
	kernel *ipvs.Memory
	engine *engine.Engine
	policy *Policy
	logged *logtest.Text
	store  *state.Store
}

// withActivePolicy runs f in virtual time with an active policy. The policy can use health: a table
// with the results of its checks, by server.
func withActivePolicy(t *testing.T, src string, f func(l *live)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &live{T: t, kernel: ipvs.NewMemory(), logged: &logtest.Text{}, store: state.Volatile()}
		plain := func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		}
		log := slog.New(slog.NewTextHandler(l.logged, &slog.HandlerOptions{ReplaceAttr: plain}))
		l.engine = engine.New(l.kernel, log)
		ctx, stop := context.WithCancel(t.Context())
		var run sync.WaitGroup
		run.Go(func() {
			if err := l.engine.Run(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("engine: %v", err)
			}
		})
		l.load(src)
		f(l)
		stop()
		run.Wait()
		if err := l.policy.Close(context.Background()); err != nil {
			t.Errorf("close: %v", err)
		}
	})
}

// prelude begins the policies of these tests. It names _G, because code of live.lua may use any
// library.
const prelude = `health = {}
local all = _G
local function ask(rs)
  local answer = health[rs.addr]
  if answer == nil then return true end
  return answer, "told so"
end
on("start", function() end)
`

// asking is the check of policies that declare virtual servers.
const asking = `local asked = check.lua { every = "1s", rise = 1, fall = 1, ask }
`

// load replaces the active policy.
func (l *live) load(src string) {
	l.Helper()
	log := slog.New(slog.NewTextHandler(l.logged, nil))
	before := prelude
	if strings.Contains(src, "asked") {
		before += asking
	}
	p, err := Load(l.Context(), "policy.lua", []byte(strings.ReplaceAll(before, "\n", " ")+src), Options{Log: log, Kernel: l.kernel, Allow: scripttest.Everything, Store: l.store})
	if err != nil {
		l.Fatalf("unexpected mistakes:\n%v", err)
	}
	if err := l.engine.Load(l.Context(), p.Config()); err != nil {
		l.Fatalf("load: %v", err)
	}
	if l.policy != nil {
		if err := l.policy.Close(l.Context()); err != nil {
			l.Errorf("close: %v", err)
		}
	}
	l.policy = p
}

// pass lets time pass.
func (l *live) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// lua runs Lua code in the policy and returns its result or its error as text.
func (l *live) lua(code string) string {
	l.Helper()
	chunk, err := syntax.Parse("test", []byte(code))
	if err != nil {
		l.Fatal(err)
	}
	var text []string
	err = l.policy.rt.VM.Do(l.Context(), func(L *lua.LState) error {
		results, err := vm.Call(L, L.NewFunctionFromProto(chunk.Proto()))
		for _, v := range results {
			text = append(text, L.ToStringMeta(v).String())
		}
		return err
	})
	if err != nil {
		return err.Error()
	}
	return strings.Join(text, " ")
}

// members returns the members of a service, as "192.168.0.1:80*3 192.168.0.2:80*1".
func (l *live) members(service string) string {
	l.Helper()
	table, err := l.kernel.Table()
	if err != nil {
		l.Fatal(err)
	}
	var text []string
	for _, e := range table {
		if e.ServiceKey.String() != service {
			continue
		}
		for _, d := range e.Destinations {
			text = append(text, fmt.Sprintf("%v*%d", d.Addr, d.Weight))
		}
	}
	return strings.Join(text, " ")
}

// expect compares two texts.
func (l *live) expect(what, got, want string) {
	l.Helper()
	if got != want {
		l.Errorf("%s: got %q, want %q", what, got, want)
	}
}

// history returns what the event history says of the remedies for a server.
func (l *live) history(server string) string {
	var lines []string
	for _, e := range l.engine.Journal().Find(journal.Query{Server: server}).Entries {
		if strings.HasPrefix(string(e.Kind), string(journal.Remedy)) {
			lines = append(lines, string(e.Kind)+": "+e.Reason)
		}
	}
	return strings.Join(lines, "\n")
}
