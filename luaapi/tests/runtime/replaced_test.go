package runtime_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	goruntime "runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"luavs/engine/control"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/policy"
)

// A reload replaces the active policy, and then closes it. The tests in this file show that nothing of the old policy
// continues. They run in real time, because they involve processes, sockets and races.

// activate runs a policy in a new engine, in real time. Calling replace activates an empty policy in its place, but
// does not close the first one.
func activate(t *testing.T, src string, o policy.Options) (p *policy.Policy, kernel *ipvs.Memory, replace func()) {
	t.Helper()
	kernel = ipvs.NewMemory()
	o.Kernel = kernel
	o.Log = slog.New(slog.NewTextHandler(t.Output(), nil))

	// The engine does not use the test's context, because it must still run while the policies are closed.
	e := control.New(control.Options{Kernel: kernel, Log: policytest.DiscardLog})
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { e.Run(ctx) })
	t.Cleanup(func() {
		stop()
		running.Wait()
	})

	loadIntoEngine := func(src string) *policy.Policy {
		policy := policytest.Load(t, "policy.lua", src, o)
		err := e.Load(t.Context(), policy.Config())
		if err != nil {
			t.Fatal(err)
		}
		return policy
	}
	p = loadIntoEngine(src)
	replace = func() { loadIntoEngine(`on("start", function() end)`) }
	return p, kernel, replace
}

// closeWithinAMinute closes a policy. The deadline is far shorter than the timeouts in these tests' policies.
func closeWithinAMinute(t *testing.T, policy *policy.Policy) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := policy.Close(ctx)
	if err != nil {
		t.Errorf("closing the policy: %v", err)
	}
}

// hasExited reports whether a process has exited, even if its parent has not yet waited for it.
func hasExited(pid int) bool {
	const probeSignal = 0
	if syscall.Kill(pid, probeSignal) == syscall.ESRCH {
		return true
	}
	// The state follows the name in parentheses, and is Z for a zombie.
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, state, _ := strings.Cut(string(stat), ") ")
	return strings.HasPrefix(state, "Z")
}

// awaitPID waits until a file contains a process ID, and returns it.
func awaitPID(t *testing.T, path string) int {
	t.Helper()
	var pid int
	servertest.Await(t, func() error {
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		pid, err = strconv.Atoi(strings.TrimSpace(string(text)))
		return err
	})
	return pid
}

func TestClosingAPolicyKillsItsProgramsAndTheirChildren(t *testing.T) {
	// The shell ignores SIGTERM and starts a child. It renames the file, so that the test never reads half a number.
	pidFile := filepath.Join(t.TempDir(), "pid")
	command := fmt.Sprintf(`trap '' TERM; sleep 1000 & echo $! > %[1]s.new; mv %[1]s.new %[1]s; wait`, pidFile)
	src := fmt.Sprintf(`every("10ms", function() exec.run { "/bin/sh", "-c", %q, timeout = "1h" } end)`, command)
	policy, _, replace := activate(t, src, policy.Options{})
	child := awaitPID(t, pidFile)

	replace()
	closeWithinAMinute(t, policy)

	servertest.Await(t, func() error {
		return servertest.Want(hasExited(child), "the program's child %d is still running", child)
	})
}

func TestClosingAPolicyCancelsItsHTTPRequests(t *testing.T) {
	received := make(chan struct{}, 1)
	cancelled := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		received <- struct{}{}
		<-r.Context().Done()
		cancelled <- struct{}{}
	}))
	t.Cleanup(server.Close)
	// Close waits for open requests, so it would hang if the test failed.
	t.Cleanup(server.CloseClientConnections)
	src := fmt.Sprintf(`on("start", function() http.get(%q, { timeout = "1h" }) end)`, server.URL)
	policy, _, replace := activate(t, src, policy.Options{})
	policytest.AwaitValue(t, "the request", received)

	replace()
	closeWithinAMinute(t, policy)

	policytest.AwaitValue(t, "the cancellation of the request", cancelled)
}

func TestAReplacedPolicyCannotChangeTheKernel(t *testing.T) {
	// A handler, a job and a task all try every kind of change in an endless loop, and ignore all errors.
	const src = `
limits { reload_grace = 0 }
local web = virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }
local function add_service(ip, n)
  ipvs.service { addr = ip .. ":" .. n % 60000 + 1, scheduler = "rr" }:add()
end
local function try_all_changes(n)
  pcall(function() web.servers[1].weight = n % 100 end)
  pcall(add_service, "10.9.9.9", n)
  pcall(ipvs.batch, function() add_service("10.9.8.8", n) end)
  pcall(every, "1s", function() end)
  pcall(spawn, function() end)
end
local function forever()
  local n = 0
  while true do
    n = n + 1
    try_all_changes(n)
    pcall(sleep, 0.0001)
  end
end
on("start", forever)
every("50ms", forever)
after(0, function() spawn(forever) end)`
	policy, kernel, replace := activate(t, src, policy.Options{})
	servertest.Await(t, func() error {
		table, err := kernel.Table()
		if err != nil {
			return err
		}
		return servertest.Want(len(table) > 10, "the policy has added %d services, want more than 10", len(table))
	})

	replace()
	before := kernel.String()
	// Give the old code many chances to run before it is closed.
	for range 1000 {
		goruntime.Gosched()
	}
	closeWithinAMinute(t, policy)

	if after := kernel.String(); after != before {
		t.Errorf("the IPVS table changed from\n%s\nto\n%s", before, after)
	}
}
