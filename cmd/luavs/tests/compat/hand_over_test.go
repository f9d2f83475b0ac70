package compat

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestExtendedTheProxyHandsOverToAndFromARealRelease(t *testing.T) {
	servertest.Extended(t)
	earlier := buildLastRelease(t)
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	dir, addr := t.TempDir(), servertest.Port(t).String()
	policy, installed := filepath.Join(dir, "site.lua"), filepath.Join(dir, "luavs")
	write(t, policy, fmt.Sprintf(`virtual_server %q { persistence = "1h", real_server %q }`, addr, server.Listener.Addr()))
	install := func(program string) {
		os.Remove(installed)
		if err := os.Symlink(program, installed); err != nil {
			t.Fatal(err)
		}
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	install(earlier)
	d := &runningDaemon{t: t, socket: filepath.Join(dir, "d.sock")}
	d.cmd = exec.Command(installed, "run", "--dataplane", "proxy", "--dashboard", "none", "--state", t.TempDir(), "--listen", d.socket, policy)
	d.cmd.Stderr = log
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer d.stop()
	d.until(`"served_at"`)

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for i, program := range []string{luavs, earlier, luavs} {
		install(program)
		d.cmd.Process.Signal(syscall.SIGUSR2)
		var logged []byte
		servertest.Await(t, func() error {
			logged, _ = os.ReadFile(log.Name())
			if _, err := client.Head("http://" + addr); err != nil {
				t.Errorf("a client during the change to %s: %v", program, err)
			}
			return servertest.Want(strings.Count(string(logged), "another process serves") > i, "the log:\n%s", logged)
		})
		if strings.Contains(string(logged), "err=") {
			t.Fatalf("the change to %s has logged an error:\n%s", program, logged)
		}
	}
}
