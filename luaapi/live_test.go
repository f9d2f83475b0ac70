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
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/luaapi/scripttest"
	"luavs/luaapi/syntax"
	"luavs/luaapi/vm"
)

// shop is the virtual server that most test policies declare, spelled as the method members expects it.
const shop = "tcp 10.0.0.1:80"

// live is a test fixture: a policy (the user's Lua program) that runs in a real engine with an in-memory IPVS table.
type live struct {
	*testing.T
	kernel *ipvs.Memory
	engine *engine.Engine
	policy *Policy
	logged *logtest.Text
	store  *state.Store
}

// withActivePolicy loads the policy src into a new engine, and runs f in virtual time.
//
// The policy can use a mock health check named asked. That check runs every second, and passes unless the Lua table
// health has false under the server's address; see failChecks and passChecks. Each load starts with an empty table.
func withActivePolicy(t *testing.T, src string, f func(l *live)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &live{T: t, kernel: ipvs.NewMemory(), logged: &logtest.Text{}, store: state.Volatile()}
		handler := slog.NewTextHandler(l.logged, &slog.HandlerOptions{ReplaceAttr: dropLogTime})
		l.engine = engine.New(l.kernel, slog.New(handler))

		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			err := l.engine.Run(ctx)
			if !errors.Is(err, context.Canceled) {
				t.Errorf("the engine stopped with %v, want %v", err, context.Canceled)
			}
		})

		l.load(src)
		f(l)

		stop()
		running.Wait()
		err := l.policy.Close(context.Background())
		if err != nil {
			t.Errorf("closing the policy: %v", err)
		}
	})
}

// dropLogTime removes the time from log lines, so that tests can compare them.
func dropLogTime(_ []string, attr slog.Attr) slog.Attr {
	if attr.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return attr
}

// livePrelude begins every policy of the fixture. A VM gets only the modules that its policy names, so the prelude
// names _G to make all of them available to the method lua. The empty handler lets a test load a policy that declares
// nothing else, which would be an error.
const livePrelude = `health = {}
local all = _G
local function ask(rs)
  local answer = health[rs.addr]
  if answer == nil then return true end
  return answer, "told so"
end
on("start", function() end)
`

// mockCheckDeclaration is added only to the policies that mention the mock check, because an unused check is an error.
const mockCheckDeclaration = `local asked = check.lua { every = "1s", rise = 1, fall = 1, ask }
`

// load activates the policy src and closes the previous one, as a reload of the daemon does.
func (l *live) load(src string) {
	l.Helper()
	prelude := livePrelude
	if strings.Contains(src, "asked") {
		prelude += mockCheckDeclaration
	}
	// The prelude shares the first line with src, so that line numbers in messages are those of src.
	src = strings.ReplaceAll(prelude, "\n", " ") + src

	options := Options{
		Log:    slog.New(slog.NewTextHandler(l.logged, nil)),
		Kernel: l.kernel,
		Allow:  scripttest.Everything,
		Store:  l.store,
	}
	policy, err := Load(l.Context(), "policy.lua", []byte(src), options)
	if err != nil {
		l.Fatalf("loading the policy:\n%v", err)
	}
	err = l.engine.Load(l.Context(), policy.Config())
	if err != nil {
		l.Fatalf("activating the policy: %v", err)
	}

	if l.policy != nil {
		err = l.policy.Close(l.Context())
		if err != nil {
			l.Errorf("closing the previous policy: %v", err)
		}
	}
	l.policy = policy
}

// advance moves virtual time forward by d, and waits until all goroutines are idle.
func (l *live) advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// callLua runs code in the VM of the active policy, and returns its results separated by spaces.
func (l *live) callLua(code string) (string, error) {
	l.Helper()
	chunk, err := syntax.Parse("test", []byte(code))
	if err != nil {
		l.Fatal(err)
	}

	var texts []string
	err = l.policy.rt.VM.Do(l.Context(), func(L *lua.LState) error {
		results, err := vm.Call(L, L.NewFunctionFromProto(chunk.Proto()))
		for _, result := range results {
			texts = append(texts, L.ToStringMeta(result).String())
		}
		return err
	})
	return strings.Join(texts, " "), err
}

// lua runs code in the VM of the active policy. It returns the results separated by spaces, or the text of the error.
func (l *live) lua(code string) string {
	l.Helper()
	results, err := l.callLua(code)
	if err != nil {
		return err.Error()
	}
	return results
}

// run runs code in the VM of the active policy for its effect. A Lua error fails the test.
func (l *live) run(code string) {
	l.Helper()
	_, err := l.callLua(code)
	if err != nil {
		l.Errorf("running %s: %v", code, err)
	}
}

// failChecks makes the mock check fail for the servers with these addresses, from its next run on.
func (l *live) failChecks(servers ...string) {
	l.Helper()
	for _, server := range servers {
		l.run(fmt.Sprintf("health[%q] = false", server))
	}
}

// passChecks undoes failChecks.
func (l *live) passChecks(servers ...string) {
	l.Helper()
	for _, server := range servers {
		l.run(fmt.Sprintf("health[%q] = true", server))
	}
}

// order sends an operator's command, such as a drain, to the engine. An error ends the test.
func (l *live) order(o engine.Order) {
	l.Helper()
	_, err := l.engine.Order(l.Context(), o)
	if err != nil {
		l.Fatal(err)
	}
}

// members returns the real servers of a virtual server in the IPVS table, each with its weight after an asterisk:
// "192.168.0.1:80*3 192.168.0.2:80*1".
func (l *live) members(service string) string {
	l.Helper()
	table, err := l.kernel.Table()
	if err != nil {
		l.Fatal(err)
	}

	var members []string
	for _, entry := range table {
		if entry.ServiceKey.String() != service {
			continue
		}
		for _, dest := range entry.Destinations {
			members = append(members, fmt.Sprintf("%v*%d", dest.Addr, dest.Weight))
		}
	}
	return strings.Join(members, " ")
}

// currentStatus returns the data that "luavs status" would show.
func (l *live) currentStatus() status.Status {
	l.Helper()
	current, err := l.engine.Status(l.Context())
	if err != nil {
		l.Fatal(err)
	}
	return current
}

// policyStatus returns the status of the fixture's only policy.
func (l *live) policyStatus() status.PolicyStatus {
	l.Helper()
	return l.currentStatus().Policies[0]
}

// journalEntries returns the entries of one kind in the event history.
func (l *live) journalEntries(kind journal.Kind) []journal.Entry {
	var entries []journal.Entry
	for _, entry := range l.engine.Journal().Find(journal.Query{}).Entries {
		if entry.Kind == kind {
			entries = append(entries, entry)
		}
	}
	return entries
}

// expect reports an error if got is not want. Here and below, label names the value or the moment in the report.
func (l *live) expect(label, got, want string) {
	l.Helper()
	if got != want {
		l.Errorf("%s: got %q, want %q", label, got, want)
	}
}

// expectCount reports an error if got is not want.
func (l *live) expectCount(label string, got, want int) {
	l.Helper()
	if got != want {
		l.Errorf("%s: got %d, want %d", label, got, want)
	}
}

// expectNotIn reports an error if got contains unwanted.
func (l *live) expectNotIn(label, got, unwanted string) {
	l.Helper()
	if strings.Contains(got, unwanted) {
		l.Errorf("%s: got %.2000q, want no %q in it", label, got, unwanted)
	}
}

// expectLua runs code as the method lua does, and compares the results with want.
func (l *live) expectLua(label, code, want string) {
	l.Helper()
	l.expect(label, l.lua(code), want)
}

// expectMembers compares the members of the virtual server 10.0.0.1:80 with want.
func (l *live) expectMembers(label, want string) {
	l.Helper()
	l.expect("members "+label, l.members(shop), want)
}

// expectLogged reports an error unless the log contains text exactly the given number of times.
func (l *live) expectLogged(text string, times int) {
	l.Helper()
	log := l.logged.String()
	got := strings.Count(log, text)
	if got != times {
		l.Errorf("the log has %q %d times, want %d:\n%.4000s", text, got, times, log)
	}
}
