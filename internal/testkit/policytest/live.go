package policytest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/internal/testkit/luatest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/policy"
)

// Service is the virtual server that most test policies declare, spelled as [Live.Members] expects it.
const Service = "tcp 10.0.0.1:80"

// Live is a policy (the user's Lua program) that runs in a real engine with an in-memory IPVS table.
type Live struct {
	*testing.T

	// Engine runs the policy, and keeps the IPVS table in Kernel.
	Engine *control.Engine
	Kernel *ipvs.Memory

	// Policy is the active version, which [Live.Load] replaces.
	Policy *policy.Policy

	// Logged collects the log messages of all versions.
	Logged *servertest.LogText

	// Adjust changes the config of each later [Live.Load] before the engine gets it, unless it is nil.
	Adjust func(*config.Config)

	store *store.Store

	isVirtual bool
}

// newLive returns a fixture that still lacks its engine and its policy.
func newLive(t *testing.T) *Live {
	return &Live{T: t, Kernel: ipvs.NewMemory(), Logged: &servertest.LogText{}, store: store.Volatile()}
}

// WithActivePolicy loads the policy src into a new engine, and runs f in virtual time.
//
// The policy can use a mock health check named asked. That check runs every second, and passes unless the Lua table
// health has false under the server's address; see FailChecks and PassChecks. Each load starts with an empty table.
func WithActivePolicy(t *testing.T, src string, f func(l *Live)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := newLive(t)
		l.isVirtual = true
		handler := slog.NewTextHandler(l.Logged, &slog.HandlerOptions{ReplaceAttr: dropLogTime})
		l.Engine = control.New(control.Options{Kernel: l.Kernel, Log: slog.New(handler)})

		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			err := l.Engine.Run(ctx)
			if !errors.Is(err, context.Canceled) {
				t.Errorf("the engine stopped with %v, want %v", err, context.Canceled)
			}
		})

		l.Load(src)
		f(l)

		stop()
		running.Wait()
		err := l.Policy.Close(context.Background())
		if err != nil {
			t.Errorf("closing the policy: %v", err)
		}
	})
}

// StartInRealTime is like [WithActivePolicy], for a policy that checks real servers. It runs until the test ends, and
// the engine logs to the test's output. [Live.Load] and [Live.Advance] need virtual time; wait with servertest.Await.
func StartInRealTime(t *testing.T, src string) *Live {
	t.Helper()
	l := newLive(t)
	l.Engine = control.New(control.Options{Kernel: l.Kernel, Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
	var running sync.WaitGroup
	running.Go(func() { l.Engine.Run(t.Context()) })
	t.Cleanup(running.Wait)

	l.activate(src)
	t.Cleanup(func() { l.Policy.Close(context.Background()) })
	return l
}

// dropLogTime removes the time from log lines, so that tests can compare them.
func dropLogTime(_ []string, attr slog.Attr) slog.Attr {
	if attr.Key == slog.TimeKey {
		return slog.Attr{}
	}
	return attr
}

// livePrelude begins every policy of the fixture. A VM gets only the modules that its policy names, so the prelude
// names _G to make all of them available to [Live.Lua]. The empty handler lets a test load a policy that declares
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

// Load activates the policy src and closes the previous one, as a reload of the daemon does. No virtual time passes,
// but whatever the load starts, such as the handlers for start, has finished or is waiting when Load returns. The next
// step of a test therefore cannot race with it.
func (l *Live) Load(src string) {
	l.Helper()
	l.activate(src)
	synctest.Wait()
}

// activate is [Live.Load] without the wait, which is possible only in virtual time.
func (l *Live) activate(src string) {
	l.Helper()
	prelude := livePrelude
	if strings.Contains(src, "asked") {
		prelude += mockCheckDeclaration
	}
	// The prelude shares the first line with src, so that line numbers in messages are those of src.
	src = strings.ReplaceAll(prelude, "\n", " ") + src

	options := policy.Options{
		Log:     slog.New(slog.NewTextHandler(l.Logged, nil)),
		Kernel:  l.Kernel,
		ForIPVS: true,
		Allow:   luatest.Everything,
		Store:   l.store,
	}
	policy, err := policy.Load(l.Context(), "policy.lua", []byte(src), options)
	if err != nil {
		l.Fatalf("loading the policy:\n%v", err)
	}
	config := policy.Config()
	if l.isVirtual {
		config = WithOpenPorts(config)
	}
	if l.Adjust != nil {
		l.Adjust(&config)
	}
	err = l.Engine.Load(l.Context(), config)
	if err != nil {
		l.Fatalf("activating the policy: %v", err)
	}

	if l.Policy != nil {
		err = l.Policy.Close(l.Context())
		if err != nil {
			l.Errorf("closing the previous policy: %v", err)
		}
	}
	l.Policy = policy
}

// Env returns the [Env] of the active policy.
func (l *Live) Env() *callback.Env { return Env(l.Policy) }

// Advance moves virtual time forward by d, and waits until all goroutines are idle.
func (l *Live) Advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// callLua runs code in the VM of the active policy, and returns its results separated by spaces.
func (l *Live) callLua(code string) (string, error) {
	l.Helper()
	chunk, err := compile.Parse("test", []byte(code))
	if err != nil {
		l.Fatal(err)
	}

	var texts []string
	err = l.Env().VM.Do(l.Context(), func(L *lua.LState) error {
		results, err := vm.Call(L, L.NewFunctionFromProto(chunk.Proto()))
		for _, result := range results {
			texts = append(texts, L.ToStringMeta(result).String())
		}
		return err
	})
	return strings.Join(texts, " "), err
}

// Lua runs code in the VM of the active policy. It returns the results separated by spaces, or the text of the error.
func (l *Live) Lua(code string) string {
	l.Helper()
	results, err := l.callLua(code)
	if err != nil {
		return err.Error()
	}
	return results
}

// RunLua runs code in the VM of the active policy for its effect. A Lua error fails the test.
func (l *Live) RunLua(code string) {
	l.Helper()
	_, err := l.callLua(code)
	if err != nil {
		l.Errorf("running %s: %v", code, err)
	}
}

// FailChecks makes the mock check fail for the servers with these addresses, from its next run on.
func (l *Live) FailChecks(servers ...string) {
	l.Helper()
	for _, server := range servers {
		l.RunLua(fmt.Sprintf("health[%q] = false", server))
	}
}

// PassChecks undoes FailChecks.
func (l *Live) PassChecks(servers ...string) {
	l.Helper()
	for _, server := range servers {
		l.RunLua(fmt.Sprintf("health[%q] = true", server))
	}
}

// Order sends an operator's command, such as a drain, to the engine. An error ends the test.
func (l *Live) Order(o request.Command) {
	l.Helper()
	l.Submit(request.Submission{Command: o})
}

// Submit is [Live.Order] for a command with a sender.
func (l *Live) Submit(o request.Submission) {
	l.Helper()
	_, err := l.Engine.Command(l.Context(), o)
	if err != nil {
		l.Fatal(err)
	}
}

// SetConnections sets the number of active connections that the kernel reports for a server of 10.0.0.1:80, and waits
// until the engine has read it.
func (l *Live) SetConnections(server string, active uint32) {
	l.Helper()
	const inactive = 0
	service := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	if err := l.Kernel.SetConnections(service, netip.MustParseAddrPort(server), active, inactive); err != nil {
		l.Fatal(err)
	}
	l.Advance(5 * time.Second)
}

// CancelWork cancels the named work as the operator maria, and returns it. An error ends the test.
func (l *Live) CancelWork(name string) model.Work {
	l.Helper()
	work, err := l.Engine.CancelWork(l.Context(), request.Job{Name: name, By: "maria"})
	if err != nil {
		l.Fatalf("cancelling %s: %v", name, err)
	}
	return work
}

// WithOpenPorts replaces the probes that fail_open, a force and observe add, which would connect to the servers' addresses.
func WithOpenPorts(c config.Config) config.Config {
	connects := check.Func(func(context.Context, check.Target) check.Result {
		return check.Result{Outcome: check.Pass, Reason: "connected"}
	})
	for _, s := range c.Services {
		probes := []*model.Check{s.PortProbe}
		if s.Observe != nil {
			probes = append(probes, s.Observe.Port, s.Observe.Handshake)
		}
		for _, probe := range probes {
			if probe != nil {
				probe.Probe = connects
			}
		}
	}
	return c
}
