package cli

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/terminal"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

const samplePolicy = `virtual_server "10.0.0.1:80" {
  name  = "web",
  check = check.http { path = "/healthz" },
  real_server "192.168.0.1:80" { name = "web1" },
  real_server "192.168.0.2:80" { name = "web2" },
  real_server "192.168.0.3:80" { name = "web3" },
}
`

var (
	web1 = netip.MustParseAddrPort("192.168.0.1:80")
	web2 = netip.MustParseAddrPort("192.168.0.2:80")
	web3 = netip.MustParseAddrPort("192.168.0.3:80")
)

// A sampleSite is the director whose output the manual shows. It runs in virtual time.
type sampleSite struct {
	t     *testing.T
	admin *api.Server

	// crashed has the addresses of the servers that refuse connections as its keys.
	crashed sync.Map

	// posts has the bodies of the requests of notifiers.
	posts chan []byte
}

// newSampleSite returns a site whose servers are up and have connections. The policy has the servers of samplePolicy,
// and may use the file sorry.html.
func newSampleSite(t *testing.T, policy string) *sampleSite {
	const maxPosts = 10
	s := &sampleSite{t: t, posts: make(chan []byte, maxPosts)}
	t.Setenv("LC_ALL", "C")
	t.Setenv(terminal.SizeVariable, "100x30")
	t.Chdir(t.TempDir())
	s.must(os.WriteFile("web.lua", []byte(policy), 0o600))
	s.must(os.WriteFile("sorry.html", []byte("Sorry"), 0o600))
	time.Sleep(time.Until(time.Date(2026, time.March, 14, 9, 0, 0, 0, time.Local)))

	kernel := ipvs.NewMemory()
	s.must(kernel.SetSysctl("expire_nodest_conn", "1")) // The package sets it.
	s.start(kernel)
	time.Sleep(time.Minute)

	services, err := kernel.Services()
	s.must(err)
	for addr, active := range map[netip.AddrPort]uint32{web1: 17, web2: 16, web3: 18} {
		s.must(kernel.SetConnections(services[0].ServiceKey, addr, active, 4*active))
	}

	// No check is due at this fraction of a second, so none races with what the test does next.
	time.Sleep(9*time.Minute + 7*time.Millisecond)
	return s
}

func (s *sampleSite) start(kernel *ipvs.Memory) {
	config := daemon.Config{
		Policies: []string{"web.lua"}, Director: "lb1", Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second,
		Allow: host.Permissions{Programs: host.Programs{Allowed: true}},
	}
	world := &host.Mocks{HTTP: s, Call: s.restartServer, Simulate: s.simulateChecks}
	server, run, err := daemon.Simulate(config, daemon.Surroundings{Mocks: world}, kernel, slog.New(slog.DiscardHandler))
	s.must(err)
	s.admin = server

	// The output must not depend on who runs the test.
	give := server.Command
	server.Command = func(ctx context.Context, command request.Submission) ([]request.Result, error) {
		command.By = "root"
		return give(ctx, command)
	}

	var running sync.WaitGroup
	s.t.Cleanup(running.Wait)
	running.Go(func() { run(s.t.Context()) })
}

func (s *sampleSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// run returns the output of a luavs command, and then lets a few seconds pass. Virtual time stands still while the admin
// socket is open, so the command cannot wait for anything.
func (s *sampleSite) run(command string) string {
	words := csv.NewReader(strings.NewReader(command))
	words.Comma = ' '
	args, err := words.Read()
	s.must(err)

	const socket = "./luavs.sock"
	synctest.Wait()
	listener, err := api.Listen(socket)
	s.must(err)
	ctx, closeSocket := context.WithCancel(s.t.Context())
	go s.admin.Serve(ctx, listener)

	var out strings.Builder
	Main(append(args, "--listen", socket), Env{Out: &out, Err: &out})
	closeSocket()
	time.Sleep(5 * time.Second)
	return out.String()
}

// timeToNotice is enough for the checks to change the state of a server, and for a notifier to report that.
const timeToNotice = 40 * time.Second

func (s *sampleSite) crash(servers ...netip.AddrPort) {
	for _, addr := range servers {
		s.crashed.Store(addr, true)
	}
	time.Sleep(timeToNotice)
}

func (s *sampleSite) repair() {
	s.crashed.Clear()
	time.Sleep(timeToNotice)
}

// restartServer stands in for the programs of the policy. It repairs the server that a command names.
func (s *sampleSite) restartServer(_ context.Context, _ string, fields map[string]string) (check.Reply, error) {
	for _, addr := range []netip.AddrPort{web1, web2, web3} {
		if strings.Contains(fields["command"], addr.Addr().String()) {
			s.crashed.Delete(addr)
		}
	}
	return check.Reply{}, nil
}

// RoundTrip accepts the request of a notifier.
func (s *sampleSite) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	s.posts <- body
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody, Request: r}, nil
}

func (s *sampleSite) simulateChecks(c config.Config) config.Config {
	for i := range c.Services[0].Servers {
		server := &c.Services[0].Servers[i]
		server.Checks = slices.Clone(server.Checks)
		server.Checks[0].Probe = &sampleProbe{site: s, declared: server.Checks[0].Probe}
	}
	return c
}

// A sampleProbe lets the check that the policy declares evaluate the state of a simulated server.
type sampleProbe struct {
	site     *sampleSite
	declared check.Check
}

func (p *sampleProbe) Check(ctx context.Context, target check.Target) check.Result {
	reply := check.Reply{Status: http.StatusOK, After: 2 * time.Millisecond}
	_, hasCrashed := p.site.crashed.Load(target.Addr)
	if hasCrashed {
		reply.Reach = check.Refuses
	}
	return checks.Simulate(ctx, p.declared, target, reply)
}

func (p *sampleProbe) String() string { return fmt.Sprint(p.declared) }
