package e2e

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
)

// webClients make requests until they are stopped.
type webClients struct {
	done   atomic.Int64
	failed atomic.Pointer[error]
	tasks  sync.WaitGroup
	ended  atomic.Bool

	// sending has a reader for each connection whose request is not sent yet. The proxy waits only briefly for the
	// request of a client whose server has died, and a busy machine can delay a client for longer.
	sending sync.RWMutex
}

func (c *webClients) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	c.sending.RLock()
	sent := sync.OnceFunc(c.sending.RUnlock)
	conn, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil {
		sent()
		return nil, err
	}
	return requestConn{conn, sent}, nil
}

// A requestConn reports when its request has been sent, or never will be.
type requestConn struct {
	net.Conn
	sent func()
}

func (c requestConn) Write(b []byte) (int, error) {
	defer c.sent()
	return c.Conn.Write(b)
}

func (c requestConn) Close() error {
	defer c.sent()
	return c.Conn.Close()
}

// startWebClients makes requests to a URL, eight at a time and each on a connection of its own.
func startWebClients(url string) *webClients {
	c := &webClients{}
	for range 8 {
		c.tasks.Go(func() {
			client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: c.dial}, Timeout: 30 * time.Second}
			for !c.ended.Load() {
				if err := fetchFrom(&client, url); err != nil {
					c.failed.Store(&err)
				}
				c.done.Add(1)
			}
		})
	}
	return c
}

// stop returns the number of requests, and the error of one that has failed.
func (c *webClients) stop() (done int64, failed error) {
	c.ended.Store(true)
	c.tasks.Wait()
	if err := c.failed.Load(); err != nil {
		failed = *err
	}
	return c.done.Load(), failed
}

func fetchFrom(client *http.Client, url string) error {
	r, err := client.Get(url)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	if err == nil && !strings.HasPrefix(string(text), "web") {
		err = fmt.Errorf("answer %q", text)
	}
	return err
}

// No request fails while other versions of the program take over, the policy is loaded again, and a server is
// killed and comes back.
func TestProxyFailsNoRequest(t *testing.T) {
	policy, first := filepath.Join(t.TempDir(), "web.lua"), webServer(t, "web1")
	text := fmt.Sprintf(`virtual_server "127.77.0.1:7013" { check = check.tcp { every = "50ms", timeout = "30s" }, real_server %q, real_server %q }`,
		first.Addr(), webServer(t, "web2").Addr())
	if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	daemon, process, logFile := startProxy(t, policy, 2)
	members := func(n int) {
		t.Helper()
		until(t, func() bool {
			status, err := daemon.Status(t.Context())
			return err == nil && len(status.Policies) == 1 && len(status.Policies[0].Services[0].Members) == n
		}, logFile)
	}
	clients := startWebClients("http://127.77.0.1:7013/")
	for i := range 3 {
		process.Process.Signal(syscall.SIGUSR2) // the first process passes it on
		until(t, func() bool {
			log, err := os.ReadFile(logFile)
			return err == nil && strings.Count(string(log), "another process serves new clients") > i
		}, logFile)
		until(t, func() bool { return daemon.Reload(t.Context()) == nil }, logFile)
		members(2)
		clients.sending.Lock()
		first.kill()
		clients.sending.Unlock()
		members(1)
		first = webServerAt(t, "web1", first.Addr().String())
	}
	done, err := clients.stop()
	t.Logf("%d requests", done)
	if err != nil || done < 100 {
		log, _ := os.ReadFile(logFile)
		t.Errorf("%v\n%s", err, log)
	}
	process.Process.Signal(syscall.SIGTERM)
	if err := process.Wait(); err != nil {
		t.Error(err)
	}
	if _, err := daemon.Status(t.Context()); err == nil {
		t.Error("a daemon is left")
	}
}

// The session is on a drained server, which the successor must not take for finished.
func TestASessionOutlastsAnUpgradeAndThenObeysThePolicy(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, script := range map[string]string{
		"the new version works":     fmt.Sprintf(`exec %s "$@"`, self),
		"it exits at once":          "exit 1",
		"it exits in the transfer":  `printf '\002' >&3; until head -c 1 <&3; do :; done >/dev/null 2>&1`,
		"it sends something absurd": `printf '\002?' >&3; exec sleep 1h`,
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.NotFoundHandler())
			defer server.Close()
			policy, installed := filepath.Join(t.TempDir(), "web.lua"), filepath.Join(t.TempDir(), "luavs")
			text := fmt.Sprintf(`virtual_server "127.77.0.1:7195" { log_connections = true, real_server %q { name = "a" }, real_server %q }`,
				server.Listener.Addr(), servertest.Port(t))
			err := errors.Join(os.WriteFile(policy, []byte(text), 0o644), os.WriteFile(installed, []byte("#!/bin/sh\n"+script), 0o755))
			if err != nil {
				t.Fatal(err)
			}
			daemon, process, logFile := startInstalledProxy(t, installed, policy, 2)
			defer process.Wait()
			defer process.Process.Signal(syscall.SIGTERM)
			awaitLog := func(text string) {
				t.Helper()
				until(t, func() bool {
					log, _ := os.ReadFile(logFile)
					return strings.Contains(string(log), text)
				}, logFile)
			}
			order := func(verb string) {
				t.Helper()
				if _, err := daemon.Command(t.Context(), request.Command{Do: verb, Server: "a"}); err != nil {
					t.Fatal(err)
				}
			}
			session := &http.Client{Transport: &http.Transport{}}
			ask := func() {
				t.Helper()
				if _, err := session.Head("http://127.77.0.1:7195/"); err != nil {
					t.Fatal(err)
				}
			}
			awaitLog("msg=serving")
			ask()
			order("drain")

			process.Process.Signal(syscall.SIGUSR2)
			awaitLog("another process serves")

			ask() // A new connection would fail, because the other server is dead.
			order("maintenance")
			awaitLog("end=server-removed")
		})
	}
}

// A daemon that is stopped while it hands over does not start again.
func TestProxyEndsWhileItHandsOver(t *testing.T) {
	policy := filepath.Join(t.TempDir(), "web.lua")
	text := fmt.Sprintf(`virtual_server "127.77.0.1:7024" { real_server %q }`, webServer(t, "web1").Addr())
	if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	_, process, logFile := startProxy(t, policy, 1)
	log := func() string {
		text, _ := os.ReadFile(logFile)
		return string(text)
	}
	process.Process.Signal(syscall.SIGUSR2)
	until(t, func() bool { return strings.Count(log(), "msg=starting") == 2 }, logFile)
	process.Process.Signal(syscall.SIGTERM)
	if err := process.Wait(); err != nil || strings.Contains(log(), "starting this one again") {
		t.Errorf("%v\n%s", err, log())
	}
}

// While the admin socket is gone, the unit reloads with SIGHUP. That may come at any moment of an upgrade.
func TestProxyHandsOverDespiteReloads(t *testing.T) {
	policy := filepath.Join(t.TempDir(), "web.lua")
	text := fmt.Sprintf(`virtual_server "127.77.0.1:7194" { real_server %q }`, webServer(t, "web1").Addr())
	if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	_, process, logFile := startProxy(t, policy, 1)
	var log []byte
	exited := make(chan error, 1)
	go func() { exited <- process.Wait() }()

	process.Process.Signal(syscall.SIGUSR2)
	until(t, func() bool {
		process.Process.Signal(syscall.SIGHUP)
		log, _ = os.ReadFile(logFile)
		return len(exited) > 0 || strings.Contains(string(log), "another process serves")
	}, logFile)

	process.Process.Signal(syscall.SIGTERM)
	if err := <-exited; err != nil || strings.Contains(string(log), "starting this one again") {
		t.Errorf("%v\n%s", err, log)
	}
}

// A package may be upgraded unattended, so an upgrade does not confirm that a list was emptied on purpose.
func TestProxyDoesNotHandOverToAnEmptiedList(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644)
		if err != nil {
			t.Fatal(err)
		}
	}
	write("web.txt", webServer(t, "web1").Addr().String())
	write("web.lua", `
		local farm = {}
		for i, addr in ipairs(data.load "web.txt") do farm[i] = real_server(addr) end
		virtual_server "127.77.0.1:7093" (farm)`)
	_, process, logFile := startProxy(t, filepath.Join(dir, "web.lua"), 1, "--watch=false")

	write("web.txt", "")
	process.Process.Signal(syscall.SIGUSR2)
	until(t, func() bool {
		log, _ := os.ReadFile(logFile)
		return strings.Contains(string(log), "not handing over") || strings.Contains(string(log), "another process serves")
	}, logFile)

	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	err := fetchFrom(client, "http://127.77.0.1:7093/")
	if err != nil {
		t.Errorf("a client got %v, want a response", err)
	}

	// Unlike the cleanup, this also stops a successor.
	process.Process.Signal(syscall.SIGTERM)
	process.Wait()
}
