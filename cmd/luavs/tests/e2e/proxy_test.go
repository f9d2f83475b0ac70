package e2e

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/servertest"
)

// The daemon forwards requests itself, and none fails while it reloads its policy again and again and one
// of the servers ends.
func TestProxyForwardsRequests(t *testing.T) {
	dir := t.TempDir()
	policy := filepath.Join(dir, "web.lua")
	first, second := webServer(t, "web1"), webServer(t, "web2")
	write := func(weight int) {
		text := fmt.Sprintf(`virtual_server "127.77.0.1:7010" {
  scheduler = "rr", check = check.tcp { every = "50ms", timeout = "30s" },
  real_server %q { weight = %d }, real_server %q {},
}`, first.Addr(), weight, second.Addr())
		if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(1)
	daemon, process, logFile := startProxy(t, policy, 2)
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	answers := map[string]int{}
	for i := range 600 {
		switch {
		case i == 400:
			first.Close()
		case i%50 == 0:
			write(1 + i/50)
			if err := daemon.Reload(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		r, err := client.Get("http://127.77.0.1:7010/")
		if err != nil {
			t.Fatalf("request %d: %v", i, err)
		}
		text, err := io.ReadAll(r.Body)
		r.Body.Close()
		if err != nil {
			t.Fatalf("request %d: %v", i, err)
		}
		answers[string(text)]++
	}
	if answers["web1"] < 190 || answers["web2"] < 390 {
		t.Errorf("got %v", answers)
	}
	status, err := daemon.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	service := status.Policies[0].Services[0]
	if got := service.Servers[1].Stats; service.ServedAt != "127.77.0.1:7010" || got.Connections < 390 || got.OutBytes < 390*100 {
		t.Errorf("served at %s; traffic of web2: %+v", service.ServedAt, got)
	}
	process.Process.Signal(os.Interrupt)
	err = process.Wait()
	if text, reading := os.ReadFile(logFile); err != nil || reading != nil || !strings.Contains(string(text), "stopped; traffic is no longer forwarded") {
		t.Errorf("%v; log:\n%s", err, text)
	}
}

// adminSocketOf returns the admin socket of a daemon that startProxy has started.
func adminSocketOf(daemon *exec.Cmd) string {
	return daemon.Args[slices.Index(daemon.Args, "--listen")+1]
}

// startProxy runs the daemon until the first virtual server has as many members.
func startProxy(t *testing.T, policy string, members int, flags ...string) (daemon *api.Client, process *exec.Cmd, logFile string) {
	t.Helper()
	return startInstalledProxy(t, os.Args[0], policy, members, flags...)
}

// startInstalledProxy starts a proxy whose successor is the program at the path installed.
func startInstalledProxy(t *testing.T, installed, policy string, members int, flags ...string) (*api.Client, *exec.Cmd, string) {
	t.Helper()
	socket, logFile := filepath.Join(t.TempDir(), "d.sock"), filepath.Join(t.TempDir(), "log")
	log, err := os.Create(logFile)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if !slices.Contains(flags, "--state") {
		flags = append(flags, "--state", "none")
	}
	process := exec.Command(os.Args[0], append([]string{"run", "--dataplane", "proxy", "--listen", socket, policy}, flags...)...)
	process.Args[0] = installed
	process.Env = append(os.Environ(), "LUAVS_TEST_MAIN=1")
	process.Stderr = log
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { process.Process.Kill(); process.Wait() })
	daemon := api.NewClient(socket)
	until(t, func() bool {
		status, err := daemon.Status(t.Context())
		return err == nil && len(status.Policies) == 1 && len(status.Policies[0].Services[0].Members) == members
	}, logFile)
	return daemon, process, logFile
}

// This machine does not have the virtual address: 192.0.2.0/24 is for documentation.
func TestProxyServesSorryPage(t *testing.T) {
	dir, server := t.TempDir(), webServer(t, "web1")
	policy := filepath.Join(dir, "web.lua")
	text := fmt.Sprintf(`virtual_server "192.0.2.1:7011" {
  check = check.http { every = "50ms", timeout = "30s", via = "service", rise = 1, fall = 1 }, sorry_page = "sorry.html",
  real_server %q {},
}`, server.Addr())
	page := os.WriteFile(filepath.Join(dir, "sorry.html"), []byte("We are back soon."), 0o644)
	if err := errors.Join(page, os.WriteFile(policy, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
	_, _, logFile := startProxy(t, policy, 1)
	answers := func(want string) {
		t.Helper()
		client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
		until(t, func() bool {
			r, err := client.Get("http://127.0.0.1:7011/")
			if err != nil {
				return false
			}
			defer r.Body.Close()
			text, err := io.ReadAll(r.Body)
			return err == nil && strings.Contains(string(text), want)
		}, logFile)
	}
	answers("web1")
	server.Close()
	answers("We are back soon.")
}

// The field of a virtual server takes precedence over the flag, and a reload changes it for new connections.
func TestProxySendsTheHeaderOfEachVirtualServer(t *testing.T) {
	const vip, request = "127.77.0.1:7012", "GET / HTTP/1.0\r\n\r\n"
	echo := checktest.Serve(t, func(c *net.TCPConn) { io.Copy(c, c) })
	dir := t.TempDir()
	policy := filepath.Join(dir, "web.lua")
	write := func(fields string, weight int) {
		text := fmt.Sprintf(`virtual_server %q { %s sorry_redirect = "https://example.org/", real_server "%v" { weight = %d } }`,
			vip, fields, echo, weight)
		if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("", 1)
	daemon, _, _ := startProxy(t, policy, 1, "--proxy-protocol", "v1")
	for _, step := range []struct {
		fields string
		weight int
		want   string
	}{
		{`proxy_protocol = "none",`, 1, request},
		{`proxy_protocol = "v2",`, 1, "\r\n\r\n\x00\r\nQUIT\n"},
		{"", 1, "PROXY TCP4 "},
		{`proxy_protocol = "v2",`, 0, "HTTP/1.0 302 "},
	} {
		write(step.fields, step.weight)
		if err := daemon.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		servertest.Await(t, func() error {
			c, err := net.Dial("tcp", vip)
			if err != nil {
				return err
			}
			defer c.Close()
			io.WriteString(c, request)
			c.(*net.TCPConn).CloseWrite()
			got, err := io.ReadAll(c)
			return servertest.Want(strings.HasPrefix(string(got), step.want), "%+v: got %q, %v", step, got, err)
		})
	}
}

// A source that lists a machine with both of its addresses must not put it in rotation twice. Declared and added servers
// may be of either family.
func TestProxyServesIPv6ClientsFromIPv4ServersAndLogsThem(t *testing.T) {
	const vip = "[::1]:7013"
	declared, added := webServer(t, "declared"), webServer(t, "added")
	listed := webServerAt(t, "listed", "[::1]:0")
	policy := filepath.Join(t.TempDir(), "web.lua")
	write := func(logs bool) {
		text := fmt.Sprintf(`local web = virtual_server %q {
  scheduler = "rr", log_connections = %v, real_server %q,
  servers_from = source.lua { function() return { %q, "127.0.0.1:7014" } end },
}
on("start", function() assert(web:add(%q)) end)`, vip, logs, declared.Addr(), listed.Addr(), added.Addr())
		if err := os.WriteFile(policy, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(false)
	daemon, _, logFile := startProxy(t, policy, 3)
	write(true)
	if err := daemon.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute}
	until(t, func() bool {
		r, err := client.Get("http://" + vip)
		if err != nil {
			t.Fatal(err)
		}
		io.Copy(io.Discard, r.Body)
		r.Body.Close()
		text, _ := os.ReadFile(logFile)
		isMissing := func(s testServer) bool {
			return !strings.Contains(string(text), fmt.Sprintf(" server=%v source=", s.Addr()))
		}
		return !slices.ContainsFunc([]testServer{declared, added, listed}, isMissing)
	}, logFile)
	status, err := daemon.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if got := status.Policies[0].Services[0].Members; len(got) != 3 {
		t.Errorf("got the members %v, want none of the listed IPv4 server", got)
	}
}

// A testServer answers every request with its name.
type testServer struct {
	net.Listener
	kill func() error // cuts its connections, too
}

func webServer(t *testing.T, name string) testServer { return webServerAt(t, name, "127.0.0.1:0") }

func webServerAt(t *testing.T, name, addr string) testServer {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, name) })}
	go s.Serve(l)
	t.Cleanup(func() { s.Close() })
	return testServer{l, s.Close}
}
