package failover

import (
	"context"
	"flag"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/datapath"
	"luavs/engine/model"
	"luavs/engine/status/summary"
	"luavs/internal/testkit/hosttest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

var showsLog = flag.Bool("log", false, "print the log of the directors")

// A condition is what a director finds at an address.
type condition check.Reply

var (
	healthy     = condition{}
	unreachable = condition{Reach: check.Dead}
	refusing    = condition{Reach: check.Refuses}
	hanging     = condition{Reach: check.Hangs}

	// A server with a brokenPage fails its HTTP checks, but serves clients.
	brokenPage = condition{Status: 500}
)

// responseTime is no multiple of the latency between the directors, so that a result does not race with a message.
const responseTime = 1300 * time.Microsecond

// A change gives a condition to the addresses that begin with a prefix.
type change struct {
	prefix    string
	condition condition
}

// A director is a whole daemon, and the network as it appears from there.
type director struct {
	t       *testing.T
	name    string
	layout  layout
	kernel  *hosttest.LANKernel
	network cluster.Options
	dir     string

	admin      *api.Server
	stop       func()
	startedAt  time.Time
	hasYielded bool

	mu      sync.Mutex
	changes []change
}

// install writes the policy files and the secret that they share. DIR in a policy stands for their directory.
func (d *director) install(policies []string) {
	d.dir = d.t.TempDir()
	write := func(name, text string) { must(d.t, os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600)) }
	write("secret", strings.Repeat("0123456789abcdef", 4))
	for i, policy := range policies {
		write(strconv.Itoa(i)+".lua", strings.ReplaceAll(policy, "DIR", d.dir))
	}
}

func (d *director) start() {
	config := daemon.Config{
		Director: d.name, Policies: []string{d.dir}, NoWatch: true, StateDir: "none",
		Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: 30 * time.Second,
		Allow: host.Permissions{Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/24")}},
	}
	surroundings := daemon.Surroundings{Mocks: &host.Mocks{Simulate: d.replaceProbes}, Network: d.network, ComparesPeers: true}
	log := slog.New(slog.DiscardHandler)
	if *showsLog {
		log = slog.New(slog.NewTextHandler(d.t.Output(), nil)).With("director", d.name)
	}

	d.kernel.DropAdverts()
	server, run, err := daemon.Simulate(config, surroundings, d.kernel, log)
	must(d.t, err)
	d.admin, d.startedAt = server, time.Now()
	d.stop = hosttest.StartDaemon(d.t, run)
}

func (d *director) order(o request.Command) {
	_, err := d.admin.Command(d.t.Context(), o.From(""))
	must(d.t, err)
}

// replaceProbes lets the checks that are written in Go evaluate the conditions, instead of opening connections.
func (d *director) replaceProbes(c config.Config) config.Config {
	for i := range c.Tracks {
		c.Tracks[i].Server = d.withProbes(c.Tracks[i].Server)
	}
	for i := range c.Services {
		service := &c.Services[i]
		for j := range service.Servers {
			service.Servers[j] = d.withProbes(service.Servers[j])
		}
		if service.PortProbe != nil {
			service.PortProbe.Probe = d.probe(checks.TCP{})
		}
		join := service.Join
		service.Join = func(m model.DynamicServer) (model.Server, error) {
			srv, err := join(m)
			return d.withProbes(srv), err
		}
	}
	return c
}

func (d *director) withProbes(srv model.Server) model.Server {
	srv.Checks = slices.Clone(srv.Checks)
	for i, declared := range srv.Checks {
		if !policy.IsScript(declared.Probe) {
			srv.Checks[i].Probe = d.probe(declared.Probe)
		}
	}
	return srv
}

func (d *director) probe(declared check.Check) check.Check {
	return check.Func(func(ctx context.Context, target check.Target) check.Result {
		reply := check.Reply(d.conditionAt(target.Addr.String()))
		reply.After = responseTime
		return checks.Simulate(ctx, declared, target, reply)
	})
}

func (d *director) setCondition(prefix string, c condition) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.changes = append(d.changes, change{prefix, c})
}

func (d *director) conditionAt(addr string) condition {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range slices.Backward(d.changes) {
		if strings.HasPrefix(addr, c.prefix) {
			return c.condition
		}
	}
	return healthy
}

func (d *director) reaches(addr string) bool { return d.conditionAt(addr).Reach == check.Answers }

func (d *director) holds(vip string) bool {
	for prefix := range d.kernel.Addresses() {
		if prefix.Addr().String() == vip {
			return true
		}
	}
	return false
}

// callsPeerReady reports what the status tells an operator who is about to stop this director.
func (d *director) callsPeerReady() bool {
	stream, err := d.admin.Stream(d.t.Context())
	must(d.t, err)
	current, err := stream.Collect()
	must(d.t, err)
	return strings.Contains(summary.ReadinessText(current.Share), "is ready to take over")
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
