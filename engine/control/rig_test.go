package control

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/control/mirror"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/engine/health/passive"
	"luavs/engine/health/server"
	"luavs/engine/status"
	"luavs/internal/clock/stall"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// This file has the helpers that most tests of the package share. Servers and services are numbered as in package
// tabletest: service 1 is tcp 10.0.0.1:80, and server 1 is 192.168.0.1:80.

// discardLog is for tests that do not read the log.
var discardLog = slog.New(slog.DiscardHandler)

// must ends the test if err is not nil.
func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// errorText returns the message of an error, or "" for nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// advance lets virtual time pass, and returns when all goroutines have done the work that was due by then.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// cancelledContext returns a context that is already cancelled.
func cancelledContext(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

// startEngine runs an engine until the test ends or calls stop, which waits for Run to return.
func startEngine(t testing.TB, e *Engine) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()

	stop = sync.OnceFunc(func() {
		cancel()
		err := <-ended
		if !errors.Is(err, context.Canceled) {
			t.Errorf("Run: got %v, want context.Canceled", err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// withEngine runs f with a running engine in virtual time. The test fails if a goroutine of the engine outlives Run.
func withEngine(t *testing.T, k plan.Kernel, f func(t *testing.T, e *Engine)) {
	synctest.Test(t, func(t *testing.T) {
		e := New(Options{Kernel: k, Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
		startEngine(t, e)
		f(t, e)
	})
}

// mustLoad activates configs together, and ends the test if that fails.
func mustLoad(t testing.TB, e *Engine, configs ...config.Config) {
	t.Helper()
	must(t, e.Load(t.Context(), configs...))
}

// mustCommand carries out an operator's command, and ends the test if that fails.
func mustCommand(t testing.TB, e *Engine, command request.Command) {
	t.Helper()
	mustSubmit(t, e, command.From(""))
}

// mustSubmit is mustCommand for a command with a sender.
func mustSubmit(t testing.TB, e *Engine, command request.Submission) {
	t.Helper()
	_, err := e.Command(t.Context(), command)
	must(t, err)
}

// mustStatus returns the status of an engine, and ends the test if that fails.
func mustStatus(t testing.TB, e *Engine) status.Status {
	t.Helper()
	all, err := e.Status(t.Context())
	must(t, err)
	return all
}

// firstServiceStatus returns the status of the first service of the first policy.
func firstServiceStatus(t testing.TB, e *Engine) status.ServiceStatus {
	t.Helper()
	return mustStatus(t, e).Policies[0].Services[0]
}

// mustTable reads some services from a kernel, or all of them if there are no keys.
func mustTable(t testing.TB, k plan.Kernel, keys ...ipvs.ServiceKey) ipvs.Table {
	t.Helper()
	table, err := k.Table(keys...)
	must(t, err)
	return table
}

// expectTable compares a kernel's table with one in the notation of package tabletest, such as "1 wrr: 1=1 2=3".
func expectTable(t *testing.T, k *ipvs.Memory, want string) {
	t.Helper()
	if diff := cmp.Diff(ipvstest.Table(want).String(), k.String()); diff != "" {
		t.Errorf("the kernel's table differs (-want +got):\n%s", diff)
	}
}

// idleLoop returns the event loop of a policy on an empty kernel. No goroutine runs it, so a test can inspect its
// state, and calls runCycle itself.
func idleLoop(ctx context.Context) *loop {
	kernel, log := ipvs.NewMemory(), slog.New(slog.DiscardHandler)
	l := newLoop(ctx, "test", kernel, datapath.NewPaths(kernel, log, datapath.DefaultFWMarks), stall.NewDetector(log),
		passive.NewWatcher(kernel), newShared(""), log)
	l.monitors.Cancel(ctx)
	return l
}

// servers returns the servers of all declared services.
func (set *serviceSet) servers() (all server.List) {
	for _, declared := range set.declared {
		all = append(all, declared.roster.Listed()...)
	}
	return all
}

// reportPasses acts as if the first check of each server had just passed.
func (l *loop) reportPasses(servers server.List) {
	for _, srv := range servers {
		l.monitors.Report(srv.Checks()[0], check.Result{Outcome: check.Pass}, time.Now())
	}
}

// useKernel gives another kernel to a loop that has not run yet.
func (l *loop) useKernel(k plan.Kernel) {
	l.table = mirror.NewTable(k, l.services.declaredSpec, l.log)
	l.readTable = l.table.Table
}

// rereadKernel makes the loop read all its services from the kernel, as it does at each resync.
func (l *loop) rereadKernel() {
	l.reader.RequestAll()
	l.runCycle()
}

// machineWith is a [monitor.Machine] for a director with the given addresses, which are separated by spaces. It keeps
// the addresses of the host that runs the test from affecting the result.
type machineWith string

func (m machineWith) Addrs() map[netip.Addr]bool {
	own := map[netip.Addr]bool{}
	for word := range strings.FieldsSeq(string(m)) {
		own[netip.MustParseAddr(word)] = true
	}
	return own
}

// Unheard says that the director drops replies from its own addresses, as Linux does.
func (m machineWith) Unheard(from netip.Addr) string {
	if m.Addrs()[from] {
		return "replies from own addresses are dropped"
	}
	return ""
}

// heapSize returns the size of the live heap in bytes. It collects garbage twice, because the contents of a sync.Pool
// survive one collection.
func heapSize() uint64 {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
