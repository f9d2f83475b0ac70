package e2e

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/cmd/luavs/api"
	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/internal/testkit/checktest"
)

// startAfter starts a daemon from a shell that has run a command. The daemon must end well.
func startAfter(t *testing.T, command, policy string, log *os.File) *api.Client {
	socket := filepath.Join(t.TempDir(), "d.sock")
	cmd := exec.Command("sh", "-c", command+`; exec "$@"`, "sh", os.Args[0], "run", "--dataplane=memory", "--listen", socket, writeTemp(t, policy))
	cmd.Env, cmd.Stderr = append(os.Environ(), "LUAVS_TEST_MAIN=1"), log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		log.Close()
		cmd.Process.Signal(syscall.SIGTERM)
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	return api.NewClient(socket)
}

func TestDaemonOutlivesTheReaderOfItsLog(t *testing.T) {
	reader, log, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	reader.Close()
	daemon := startAfter(t, "true", `on("start", print)`, log)
	until(t, func() bool { return daemon.Reload(t.Context()) == nil }, "")
}

func TestHangingServersLeaveOpenFilesForTheRest(t *testing.T) {
	t.Parallel()
	hanging := checktest.Serve(t, func(c *net.TCPConn) { io.Copy(io.Discard, c) })
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	daemon := startAfter(t, "ulimit -n 128", fmt.Sprintf(`
		virtual_server "10.0.0.1:80" { check = check.tcp { every = 1 }, real_server "%v" }
		local many = {}
		for i = 1, 400 do many[i] = check.http { path = "/" .. i, every = 1, timeout = 1 } end
		virtual_server "10.0.0.2:80" { check = many, real_server "%[1]v" }`, hanging), log)
	var p status.PolicyStatus
	until(t, func() bool {
		if status, err := daemon.Status(t.Context()); err == nil && len(status.Policies) > 0 {
			p = status.Policies[0]
		}
		return strings.Contains(p.Problem, "only 128 files") && p.Services[0].Servers[0].State == model.StateUp
	}, log.Name())
	if err := daemon.Reload(t.Context()); err != nil || strings.Contains(fmt.Sprint(p), "too many open files") {
		t.Errorf("reload: %v; status: %v", err, p)
	}
}
