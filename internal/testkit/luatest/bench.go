package luatest

import (
	"bytes"
	"context"
	"log/slog"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/store"
	"luavs/internal/metrics"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/ipvslib"
	"luavs/luaapi/modules/stdlib"
)

// A Bench runs scripts named test.lua.
type Bench struct {
	Host   *host.Host
	VM     *vm.VM
	Memory *ipvs.Memory // the kernel, unless a test replaces Host.Kernel
	Logged bytes.Buffer // without times

	mu      sync.Mutex
	printed []string
}

// Everything allows all programs, the files below the directory for temporary files, the
// variable LUAVS_TEST_VARIABLE, and VIPs in 203.0.113.0/24.
var Everything = host.Permissions{
	Programs: host.Programs{Allowed: true}, Folders: []string{os.TempDir()}, Env: []string{"LUAVS_TEST_VARIABLE"},
	Networks: []netip.Prefix{netip.MustParsePrefix("203.0.113.0/24")},
}

// New returns a Bench that is closed when the test ends.
func New(t testing.TB) *Bench {
	b := &Bench{Memory: ipvs.NewMemory()}
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	log := slog.New(slog.NewTextHandler(&b.Logged, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: withoutTime})).With("policy", "test.lua")
	b.Host = &host.Host{
		Name: "test.lua", Log: func() *slog.Logger { return log }, Kernel: b.Memory, Handle: &model.Handle{},
		Store: store.Volatile(), Limits: host.DefaultLimits(), Allow: Everything, Metrics: metrics.NewRegistry(),
	}
	b.VM = vm.New(vm.Options{Name: "test.lua", LoadBudget: time.Minute, Limits: vm.Limits{Budget: time.Minute}, Print: func(line string) {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.printed = append(b.printed, line)
	}})
	L := b.VM.State()
	modules := stdlib.Modules(b.Host, L, func(L *lua.LState) int {
		L.RaiseError("file.watch: needs a policy")
		return 0
	})
	modules["ipvs"] = func() *lua.LTable { return ipvslib.NewIPVS(b.Host, L) }
	for name, module := range modules {
		L.SetGlobal(name, module())
	}
	t.Cleanup(func() {
		if err := b.VM.Close(context.Background()); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return b
}

// Set sets a global variable to a string, such as the address of a server.
func (b *Bench) Set(name, value string) {
	b.VM.State().SetGlobal(name, lua.LString(value))
}

// Run runs a script and returns what it printed. Several goroutines may call it only if
// none of them uses the output.
func (b *Bench) Run(t testing.TB, ctx context.Context, script string) (string, error) {
	t.Helper()
	chunk, err := compile.Parse("test.lua", []byte(script))
	if err != nil {
		t.Fatalf("the script of the test: %v", err)
	}
	err = b.VM.Do(ctx, func(L *lua.LState) error {
		return L.CallByParam(lua.P{Fn: L.NewFunctionFromProto(chunk.Proto()), Protect: true})
	})
	b.mu.Lock()
	defer b.mu.Unlock()
	printed := strings.Join(b.printed, "\n")
	b.printed = nil
	return printed, err
}

// Must runs a script that must not fail, and returns what it printed.
func (b *Bench) Must(t testing.TB, script string) string {
	t.Helper()
	printed, err := b.Run(t, t.Context(), script)
	if err != nil {
		t.Fatalf("script: %v\nafter it printed:\n%s", err, printed)
	}
	return printed
}

// A Case is a script with its expected output, or with a part of the error that ends it.
type Case struct {
	Name, Script, Want string
	Err                string
}

// Run runs each script on a new Bench. Prepare may be nil.
func Run(t *testing.T, prepare func(*Bench), cases []Case) {
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			b := New(t)
			if prepare != nil {
				prepare(b)
			}
			got, err := b.Run(t, t.Context(), c.Script)
			hasWantedError := err != nil && strings.Contains(err.Error(), c.Err)
			switch {
			case c.Err == "" && err != nil:
				t.Fatalf("unexpected error: %v", err)
			case c.Err != "" && !hasWantedError:
				t.Fatalf("error %v\nwant one with %s", err, c.Err)
			case got != c.Want:
				t.Errorf("printed\n%s\nwant\n%s", got, c.Want)
			}
		})
	}
}

// Pause returns a Lua function that closes begun, and then waits for goOn.
func Pause(L *lua.LState, begun chan<- struct{}, goOn <-chan struct{}) *lua.LFunction {
	return L.NewFunction(func(L *lua.LState) int {
		vm.Wait(L, func(ctx context.Context) {
			close(begun)
			select {
			case <-goOn:
			case <-ctx.Done():
			}
		})
		return 0
	})
}
