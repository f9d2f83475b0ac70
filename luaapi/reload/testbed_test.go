package reload

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"

	"luavs/engine/control"
	"luavs/engine/control/request"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// service returns a policy for the virtual server 10.0.0.n:80, with one server of the given weight.
func service(n, weight int) string { return serviceWithWeight(n, strconv.Itoa(weight)) }

// serviceWithWeight is like service, but takes the weight as a Lua expression.
func serviceWithWeight(n int, weight string) string {
	return fmt.Sprintf("virtual_server '10.0.0.%d:80' { real_server '192.168.0.1:80' { weight = %s } }\n", n, weight)
}

const syntaxError = "x ="

var (
	// oneFile names a single policy file, and twoFiles names a directory.
	oneFile  = setup{files: files{"web.lua": service(1, 1)}, paths: []string{"web.lua"}}
	twoFiles = setup{files: files{"a.lua": service(1, 1), "b.lua": service(2, 1)}}
)

// A setup describes a testbed.
type setup struct {
	files files

	// paths are passed to the Set. The default is the directory with the files.
	paths []string

	// print receives the lines that policies print. They are logged by default.
	print func(line string)

	allow      host.Permissions
	savesState bool

	// configure may change each Set before it starts.
	configure func(*Set)
}

// with returns the setup with further or other files.
func (s setup) with(more files) setup {
	s.files = maps.Clone(s.files)
	maps.Copy(s.files, more)
	return s
}

// A testbed is a Set with a directory of its own and a kernel in memory.
type testbed struct {
	setup
	*folder
	stateDir    string
	isSimulated bool
	logged      servertest.LogText
	kernel      *ipvs.Memory

	// These fields are replaced at each start. cancel makes Run return, and does not wait for that.
	store   *store.Store
	engine  *control.Engine
	set     *Set
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// simulate starts a testbed in virtual time, and passes it to a test. The changes of files that the test makes between
// two waits arrive in one reload.
func (s setup) simulate(t *testing.T, test func(*testing.T, *testbed)) {
	synctest.Test(t, func(t *testing.T) {
		b := s.prepare(t)
		b.isSimulated = true
		b.start()
		test(t, b)
	})
}

// run starts a testbed in real time, for a test that needs inotify, sockets, credential files or the limits of a VM.
func (s setup) run(t testing.TB) *testbed {
	t.Helper()
	b := s.prepare(t)
	b.start()
	return b
}

// prepare returns a testbed that has not started.
func (s setup) prepare(t testing.TB) *testbed {
	t.Helper()
	if s.paths == nil {
		s.paths = []string{"."}
	}
	b := &testbed{
		setup:    s,
		folder:   newFolder(t, s.files),
		stateDir: t.TempDir(),
		kernel:   ipvs.NewMemory(),
		cancel:   func() {},
	}
	t.Cleanup(func() {
		b.stop()
		if t.Failed() {
			t.Log(b.logged.String())
		}
	})
	return b
}

func (b *testbed) start() {
	b.t.Helper()
	must(b.t, b.tryStart())
}

// tryStart starts the Set as the daemon does. If it returns an error, nothing runs.
func (b *testbed) tryStart() error {
	b.assemble()

	// The engine and the store outlive the policies.
	engineCtx, stopEngine := context.WithCancel(context.Background())
	storeCtx, stopStore := context.WithCancel(context.Background())
	b.running.Go(func() {
		defer stopStore()
		b.engine.Run(engineCtx)
	})
	b.running.Go(func() { b.store.Run(storeCtx) })

	// If Start panics, the cleanup of the test must not wait for the engine for ever.
	b.cancel = stopEngine
	if err := b.set.Start(engineCtx); err != nil {
		b.stop()
		return err
	}

	ctx, cancel := context.WithCancel(context.Background())
	b.cancel = cancel
	b.running.Go(func() {
		defer stopEngine()
		expectCancellation(b.t, "Run", b.set.Run(ctx))
	})

	if b.isSimulated {
		// Virtual time cannot use inotify, so the folder reports its changes itself.
		synctest.Wait()
		b.onChange = b.set.watcher.notify
	}
	return nil
}

// assemble creates the store, the engine and the Set.
func (b *testbed) assemble() {
	log := slog.New(slog.NewTextHandler(&b.logged, nil))
	b.store = store.Volatile()
	if b.savesState {
		store, err := store.Open(b.stateDir, log)
		must(b.t, err)
		b.store = store
	}
	b.engine = control.New(control.Options{Kernel: b.kernel, Log: log, Store: b.store, Simulated: b.isSimulated})

	options := policy.Options{Kernel: b.kernel, Log: log, Print: b.print, Store: b.store, Allow: b.allow}
	b.set = New(b.pathsOf(b.paths...), b.engine, options)
	if b.isSimulated {
		b.set.options.Mocks = &host.Mocks{}
	} else {
		// On a busy machine, any file can be slow.
		b.set.loads.patience = loadTimeout
	}
	if b.configure != nil {
		b.configure(b.set)
	}
}

// skipSlowFiles makes a Set in real time continue without a slow file, as the daemon does.
func skipSlowFiles(s *Set) { s.loads.patience = quickLoad }

// neverPoll leaves it to the watcher to notice changes.
func neverPoll(s *Set) { s.pollInterval = math.MaxInt64 }

func (b *testbed) stop() {
	b.cancel()
	b.running.Wait()
}

// reboot stops the daemon if it runs, and starts it with an empty IPVS table.
func (b *testbed) reboot() {
	b.t.Helper()
	b.stop()
	b.kernel = ipvs.NewMemory()
	b.start()
}

// reload requests a reload, which must succeed.
func (b *testbed) reload() {
	b.t.Helper()
	must(b.t, b.set.Reload(b.t.Context()))
}

// reloadChanged makes a reload that no operator has requested, and returns its errors.
func (b *testbed) reloadChanged() error {
	return b.set.do(b.t.Context(), func(ctx context.Context) error { return b.set.reload(ctx, changedFiles) })
}

// inRun calls f in the goroutine of Run, so that it may use all of the Set.
func (b *testbed) inRun(f func()) {
	b.t.Helper()
	err := b.set.do(b.t.Context(), func(context.Context) error {
		f()
		return nil
	})
	must(b.t, err)
}

// eval runs Lua code in a policy.
func (b *testbed) eval(file, code string) {
	b.t.Helper()
	result, err := b.engine.Eval(b.t.Context(), request.Eval{Policy: file, Code: code}, nil)
	must(b.t, err)
	expect(b.t, "error of "+code, result.Error, "")
}
