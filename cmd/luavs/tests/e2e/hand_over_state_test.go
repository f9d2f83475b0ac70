package e2e

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
)

// upgradeSchedulings are the ways in which a client always gets the same server.
var upgradeSchedulings = map[string]string{
	"sticky":  `scheduler = "rr", persistence = "1h"`,
	"hashed":  `scheduler = "mh"`,
	"ordered": `scheduler = "fo"`,
}

// An upgradePast is what has happened to a virtual server with the servers a, b and c.
type upgradePast struct {
	failing string
	command request.Command
	fields  string
}

var upgradePasts = map[string]upgradePast{
	"healthy":    {},
	"exclusive":  {fields: `existing = "refuse",`},
	"failed":     {failing: "a"},
	"empty":      {failing: "abc"},
	"sorry":      {failing: "abc", fields: `sorry_page = "sorry.html",`},
	"drained":    {command: request.Command{Do: "drain", Server: "a"}},
	"maintained": {command: request.Command{Do: "maintenance", Server: "a"}},
	"weighted":   {command: request.Command{Do: "weight", Server: "b", Weight: new(5)}},
	"forced":     {failing: "a", command: request.Command{Do: "force", Server: "a", For: "1h"}},
}

// An upgrade changes neither the status nor the server of any client, even before the successor has a check result.
func TestAnUpgradeOfTheProxyChangesNothing(t *testing.T) {
	servertest.Slow(t)
	for name, state := range map[string]string{"with saved state": t.TempDir(), "without": "none"} {
		t.Run(name, func(t *testing.T) {
			site := startUpgradeSite(t, state)
			before := site.observe(1, 2, 3, 4, 5)

			release := site.holdChecks()
			for n := range 2 {
				site.upgrade(n + 1)
				site.expect(fmt.Sprintf("after upgrade %d", n+1), before)
			}
			release()
			site.awaitResults()
			site.expect("with new results", before)
		})
	}
}

// An upgradeSite is a proxy with a virtual server for each scheduling and each past.
type upgradeSite struct {
	t       *testing.T
	daemon  *api.Client
	process *os.Process
	logFile string

	// checks is locked while health checks get no response.
	checks sync.RWMutex
	pasts  map[string]upgradePast
}

func startUpgradeSite(t *testing.T, state string) *upgradeSite {
	s := &upgradeSite{t: t, pasts: map[string]upgradePast{}}
	dir := t.TempDir()
	for name, text := range map[string]string{"site.lua": s.policy(), "sorry.html": "sorry"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	daemon, cmd, logFile := startProxy(t, filepath.Join(dir, "site.lua"), 3, "--state", state)
	s.daemon, s.process, s.logFile = daemon, cmd.Process, logFile
	t.Cleanup(func() {
		// Unlike a kill, this also stops the successors.
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
	})
	s.awaitResults()
	for name, past := range s.pasts {
		if past.command.Do == "" {
			continue
		}
		past.command.Service = name
		if _, err := daemon.Command(t.Context(), past.command); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// policy gives each check the initial state that would mislead a successor.
func (s *upgradeSite) policy() string {
	var servers string
	var port int
	for _, name := range []string{"a", "b", "c"} {
		port = s.startServer(name)
		servers += fmt.Sprintf(`real_server "127.0.0.1:%d" { name = %q },`, port, name)
	}
	text := fmt.Sprintf(`vrrp "floating" { interface = "eth0", id = 51, every = "100ms",
		track = check.http { port = %d, path = "/failing/", timeout = "10m", initial = "down", rise = 1 } }
	`, port)
	for _, pastName := range slices.Sorted(maps.Keys(upgradePasts)) {
		for schedulingName, scheduling := range upgradeSchedulings {
			name, past := pastName+"-"+schedulingName, upgradePasts[pastName]
			s.pasts[name] = past
			text += fmt.Sprintf(`virtual_server "127.77.9.%d:7201" { name = %q, %s, %s %s
				check = check.http { path = "/failing/%s", timeout = "10m", every = "1s", initial = "up", fall = 1 } }
			`, len(s.pasts), name, scheduling, past.fields, servers, past.failing)
		}
	}
	return text
}

// startServer responds with its name, and fails the checks whose path lists it.
func (s *upgradeSite) startServer(name string) (port int) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		failing, isCheck := strings.CutPrefix(r.URL.Path, "/failing/")
		if isCheck {
			s.checks.RLock()
			defer s.checks.RUnlock()
		}
		if strings.Contains(failing, name) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		io.WriteString(w, name)
	}))
	s.t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr).Port
}

func (s *upgradeSite) holdChecks() (release func()) {
	s.checks.Lock()
	release = sync.OnceFunc(s.checks.Unlock)
	s.t.Cleanup(release)
	return release
}

func (s *upgradeSite) awaitResults() {
	servertest.Await(s.t, func() error {
		all, err := s.daemon.Status(s.t.Context())
		if err != nil {
			return err
		}
		for _, service := range all.Policies[0].Services {
			for _, server := range service.Servers {
				fails := strings.Contains(s.pasts[service.Name].failing, server.Name)
				if !service.Settled || service.ServedAt == "" || fails != (server.Health == model.StateDown) {
					return fmt.Errorf("%s has %+v", service.Name, server)
				}
			}
		}
		return servertest.Want(all.VIPs[0].State == vrrp.Master && all.VIPs[0].Fit, "got %+v", all.VIPs)
	})
}

func (s *upgradeSite) upgrade(nth int) {
	s.process.Signal(syscall.SIGUSR2)
	until(s.t, func() bool {
		log, _ := os.ReadFile(s.logFile)
		return strings.Count(string(log), "another process serves new clients") == nth
	}, s.logFile)
}

// observe returns the responses to some clients, and the status without its counters.
func (s *upgradeSite) observe(clients ...byte) map[string]string {
	all, err := s.daemon.Status(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	vip := all.VIPs[0]
	facts := map[string]string{"vrrp": fmt.Sprintln(vip.State, vip.Since, vip.Moves, vip.Unfit, vip.Priority, vip.Tracked)}
	for _, service := range all.Policies[0].Services {
		facts[service.Name] = fmt.Sprintln(service.ServedAt, service.Quorum, service.Foreign, service.Problem, len(service.Members))
		for _, server := range service.Servers {
			facts[service.Name+", server "+server.Name] = fmt.Sprintln(server.State, server.Health, server.Weight, server.Serves)
		}
		for _, n := range clients {
			facts[fmt.Sprint(service.Name, ", client ", n)] = responseToClient(n, service.ServedAt)
		}
	}
	return facts
}

// expect lets the clients return in another order, so that taking turns cannot pass for persistence.
func (s *upgradeSite) expect(when string, before map[string]string) {
	after := s.observe(4, 5, 3, 2, 1)
	for _, subject := range slices.Sorted(maps.Keys(before)) {
		if after[subject] != before[subject] {
			s.t.Errorf("%s: %s was %q, and is %q", when, subject, before[subject], after[subject])
		}
	}
}

func responseToClient(n byte, addr string) string {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 77, 10, n)}}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: dialer.DialContext}}
	response, err := client.Get("http://" + addr)
	if err != nil {
		return "no response"
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}
