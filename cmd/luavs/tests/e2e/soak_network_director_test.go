//go:build !race

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// soakProgram returns the luavs that the soak tests run: the one in LUAVS_SOAK_PROGRAM, or else the test binary.
func soakProgram() string {
	if program := os.Getenv("LUAVS_SOAK_PROGRAM"); program != "" {
		return program
	}
	return os.Args[0]
}

// A soakDirector is the daemon at the near end of the link.
type soakDirector struct {
	t        *testing.T
	cmd      *exec.Cmd
	admin    *api.Client
	policies string        // the directory
	log      string        // the file
	ended    chan struct{} // closed when the process has exited
}

// startSoakDirector starts the daemon with policies that do nothing.
func startSoakDirector(t *testing.T) *soakDirector {
	dir := t.TempDir()
	socket := filepath.Join(dir, "d.sock")
	d := &soakDirector{t: t, admin: api.NewClient(socket), policies: t.TempDir(), log: filepath.Join(dir, "log"), ended: make(chan struct{})}
	d.write(nil)
	log := checktest.Made(t, os.Create, d.log)
	defer log.Close()
	words := slices.Concat(inDirector, []string{soakProgram(), "run", "--dataplane", "proxy", "--allow-exec",
		"--dashboard", "none", "--state", filepath.Join(dir, "state"), "--listen", socket, d.policies})
	d.cmd = exec.CommandContext(t.Context(), words[0], words[1:]...)
	d.cmd.Env = []string{"LUAVS_TEST_MAIN=1", "PATH=" + os.Getenv("PATH")}
	d.cmd.Stderr = log
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(d.ended)
		d.cmd.Wait()
	}()
	t.Cleanup(func() { <-d.ended })
	d.load(nil)
	return d
}

// write replaces the policies. Those without a text do nothing.
func (d *soakDirector) write(texts map[string]string) {
	for _, name := range soakPolicyNames {
		draft := filepath.Join(d.policies, name+".new")
		checktest.Write(d.t, draft, []byte(texts[name]+`every("1h", function() end)`))
		if err := os.Rename(draft, filepath.Join(d.policies, name+".lua")); err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *soakDirector) load(texts map[string]string) {
	d.t.Helper()
	d.write(texts)
	d.await(func() error { return d.admin.Reload(context.Background()) })
}

// await is [servertest.Await], but fails as soon as the daemon has exited.
func (d *soakDirector) await(condition func() error) {
	d.t.Helper()
	err := servertest.Poll(servertest.Patience, d.ended, condition)
	switch {
	case d.hasEnded():
		d.t.Fatalf("the daemon has crashed (%v):\n%s", d.cmd.ProcessState, d.lastWords())
	case err != nil:
		d.t.Fatalf("%.3000v\n%s", err, d.lastWords())
	}
}

func (d *soakDirector) hasEnded() bool {
	select {
	case <-d.ended:
		return true
	default:
		return false
	}
}

func (d *soakDirector) stop() {
	d.t.Helper()
	d.cmd.Process.Signal(syscall.SIGTERM)
	servertest.Await(d.t, func() error { return servertest.Want(d.hasEnded(), "the daemon ignores SIGTERM") })
	if !d.cmd.ProcessState.Success() {
		d.t.Errorf("after SIGTERM: %v\n%s", d.cmd.ProcessState, d.lastWords())
	}
}

var crashPattern = regexp.MustCompile(`(?m)^(panic|fatal error):`)

// lastWords returns the beginning of the trace of a crash, or else the end of the log.
func (d *soakDirector) lastWords() []byte {
	const size = 3000
	log := checktest.Made(d.t, os.ReadFile, d.log)
	from := max(0, len(log)-size)
	if found := crashPattern.FindIndex(log); found != nil {
		from = found[0]
	}
	return log[from:min(len(log), from+size)]
}

// awaitStates waits until each server has been seen with the right health, and each source that responds has its list.
func (d *soakDirector) awaitStates(farm *badFarm) {
	d.t.Helper()
	all := farm.expectations()
	pending := map[string]string{} // by the name of a server or source, what was last wrong with it
	for name := range all {
		pending[name] = "missing"
	}
	for _, m := range farm.machines {
		if m.fault == noFault || m.fault == splits {
			pending[m.sourceName()] = "without a list"
		}
	}
	d.await(func() error {
		current, err := d.admin.Status(context.Background())
		if err != nil {
			return err
		}
		for _, policy := range current.Policies {
			for _, service := range policy.Services {
				if len(service.Servers) > 0 {
					delete(pending, service.Name)
				}
				d.judgeServers(service.Servers, all, pending)
			}
		}
		return servertest.Want(len(pending) == 0, "%d states are wrong: %v", len(pending), pending)
	})
}

// judgeServers removes the servers with the right health from pending. It fails the test for a health that no delay
// explains.
func (d *soakDirector) judgeServers(servers []status.ServerStatus, all map[string]soakExpectation, pending map[string]string) {
	d.t.Helper()
	for _, s := range servers {
		want, isJudged := all[s.Name]
		seen := fmt.Sprintf("%v (%s)", s.Health, s.Reason)
		switch {
		case !isJudged:
		case s.Health == want.health:
			delete(pending, s.Name)
		case want.isLasting && hasCertainHealth(s):
			d.t.Fatalf("%s is %s, want %v", s.Name, seen, want.health)
		case pending[s.Name] != "":
			pending[s.Name] = seen
		}
	}
}

// hasCertainHealth is false while a server is unchecked or recovers, and if it is down because of a timeout.
func hasCertainHealth(s status.ServerStatus) bool {
	cause := s.Checks[0].Cause
	hasFailedInTime := cause != "" && cause != string(check.Timeout)
	return s.Health == model.StateUp || s.Health == model.StateDown && hasFailedInTime
}

// soakUsage is what the daemon holds. The processes are all those in the test's namespace, so orphans count.
type soakUsage struct{ descriptors, goroutines, processes int }

func (u soakUsage) String() string {
	return fmt.Sprintf("%d descriptors, %d goroutines, %d processes", u.descriptors, u.goroutines, u.processes)
}

func (u soakUsage) atLeast(v soakUsage) soakUsage {
	return soakUsage{max(u.descriptors, v.descriptors), max(u.goroutines, v.goroutines), max(u.processes, v.processes)}
}

func (u soakUsage) atMost(v soakUsage) soakUsage {
	return soakUsage{min(u.descriptors, v.descriptors), min(u.goroutines, v.goroutines), min(u.processes, v.processes)}
}

// withRoom adds a half, and the processes of an exec check on each machine, because the number of running checks varies.
func (u soakUsage) withRoom() soakUsage {
	const processesOfCheck = 3
	return soakUsage{u.descriptors * 3 / 2, u.goroutines * 3 / 2, u.processes + processesOfCheck*len(soakMachines())}
}

// withCaches adds what the daemon keeps once it has used it, such as the proxy's empty pipes.
func (u soakUsage) withCaches() soakUsage {
	const descriptors, goroutines = 40, 20
	return soakUsage{u.descriptors + descriptors, u.goroutines + goroutines, u.processes}
}

var goroutinesFigure = regexp.MustCompile(`(?m)^luavs_goroutines (\d+)$`)

func (d *soakDirector) usage() (u soakUsage) {
	d.t.Helper()
	var metrics []byte
	d.await(func() (err error) {
		metrics, err = d.admin.Metrics(context.Background())
		return err
	})
	u.goroutines = checktest.Made(d.t, strconv.Atoi, string(goroutinesFigure.FindSubmatch(metrics)[1]))
	u.descriptors = len(checktest.Made(d.t, filepath.Glob, fmt.Sprintf("/proc/%d/fd/*", d.cmd.Process.Pid)))
	u.processes = len(checktest.Made(d.t, filepath.Glob, "/proc/[0-9]*"))
	return u
}

// lowestUsage returns the lowest of each figure over some time. That leaves out bursts of running checks.
func (d *soakDirector) lowestUsage(over time.Duration) soakUsage {
	d.t.Helper()
	const readings = 5
	lowest := d.usage()
	for range readings {
		time.Sleep(over / readings)
		lowest = lowest.atMost(d.usage())
	}
	return lowest
}

// awaitUsage waits until each figure has been within its limit.
func (d *soakDirector) awaitUsage(otherwise string, limit soakUsage) {
	d.t.Helper()
	lowest := d.usage()
	d.await(func() error {
		lowest = lowest.atMost(d.usage())
		return servertest.Want(lowest.atMost(limit) == lowest, "%s: at least %v; want at most %v", otherwise, lowest, limit)
	})
	d.t.Logf("%v, within %v", lowest, limit)
}
