package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"luavs/engine/model/problem"
)

// SIGABRT ends the process as a panic does. The service manager's watchdog sends it.
func TestTheNextStartReportsACrashAndKeepsItsTrace(t *testing.T) {
	for signal, wantReport := range map[syscall.Signal]bool{syscall.SIGABRT: true, syscall.SIGTERM: false, syscall.SIGKILL: false} {
		state, policy := t.TempDir(), filepath.Join(t.TempDir(), "web.lua")
		err := os.WriteFile(policy, []byte(`virtual_server "127.77.0.1:7193" { real_server "127.0.0.1:1" }`), 0o644)
		if err != nil {
			t.Fatal(err)
		}
		_, first, _ := startProxy(t, policy, 1, "--state", state)
		first.Process.Signal(signal)
		first.Wait()

		daemon, second, _ := startProxy(t, policy, 1, "--state", state)
		status, err := daemon.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		second.Process.Kill()
		second.Wait()

		path := filepath.Join(state, "crash")
		isReported := slices.ContainsFunc(status.Open, func(p problem.Problem) bool {
			return p.Name == problem.DaemonCrashed && strings.Contains(p.Evidence, path)
		})
		trace, _ := os.ReadFile(path)
		hasTrace := strings.Contains(string(trace), "goroutine ")
		if isReported != wantReport || hasTrace != wantReport {
			t.Errorf("%v: got the problems %+v and the trace %.80q, want a report: %v", signal, status.Open, trace, wantReport)
		}
	}
}
