package simulation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/api"
	"luavs/cmd/luavs/daemon"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/datapath"
	"luavs/engine/status"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// A director is a machine that runs LuaVS.
type director struct {
	world *world
	name  string
	ip    netip.Addr
	dir   string // It has the policies and the saved state.

	// Only the goroutine that takes the steps changes these.
	file          string
	declared      []server
	appendix      string // It follows the policy of the site.
	lacksNotifier bool
	admin         *api.Server // It is nil while the daemon is stopped.
	ctx           context.Context
	end           func()

	// The lock of the world guards the rest.
	kernel     *kernel
	isRunning  bool
	hasProcess bool // Unlike isRunning, it is still true while the daemon stops.
	leftAlone  bool // When it last stopped, it may have had no peer to take the VIP.
	isOff      bool // The daemon is being killed, so nothing that it does has an effect.
	isCut      bool // It reaches neither other directors nor etcd.
	isMute     bool // It does not reach the receiver.
	lastList   registry
	refusedAt  time.Time // It last failed to reach the receiver then.
	startedAt  time.Time
	hasBooted  bool // The daemon has not run since the machine lost power.
	flaw       flaw
	hasYielded bool

	// shownDownAt is when its status last called each server down.
	shownDownAt [spare + 1]time.Time

	passages     [spare + 1]passage
	removedAt    time.Time // A server that counts towards max_change last left the rotation then.
	reshuffledAt time.Time // Anything else last changed the rotation then.
	calmRotation []server  // It had this rotation when the site was last calm.
}

const resyncEvery = 5 * time.Second

func newDirector(w *world, number int) *director {
	name := fmt.Sprintf("lb%d", number+1)
	d := &director{
		world: w, name: name, ip: netip.AddrFrom4([4]byte{10, 0, 0, byte(number + 2)}),
		dir: filepath.Join(w.dir, name), file: "site.lua", declared: listedServers,
	}
	d.kernel = newKernel(d)
	d.install()
	must(os.MkdirAll(d.policyDir(), 0o700))
	must(os.WriteFile(filepath.Join(d.policyDir(), "other.lua"), []byte(w.site.secondFile()), 0o600))
	d.writeFiles()
	if w.site.example != nil {
		w.site.example.copyFiles(d.policyDir())
	}
	d.writePolicy()
	return d
}

func (d *director) String() string    { return d.name }
func (d *director) policyDir() string { return filepath.Join(d.dir, "etc") }
func (d *director) stateDir() string  { return filepath.Join(d.dir, "state") }

func (d *director) path(file string) string { return filepath.Join(d.policyDir(), file) }

// writeFiles provides the files that the policy needs, except one that the director lacks.
func (d *director) writeFiles() {
	lacking := map[flaw]string{lacksToken: tokenFile, lacksSecret: secretFile}[d.flaw]
	for _, file := range []string{secretFile, tokenFile, pageFile} {
		_, err := os.Stat(d.path(file))
		if file == lacking {
			must(os.RemoveAll(d.path(file)))
		} else if err != nil {
			must(os.WriteFile(d.path(file), []byte("0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJ"), 0o600))
		}
	}
}

func (d *director) writePolicy() {
	d.world.edits++
	text := d.world.site.text(d.declared, d.policyDir()) + d.appendix
	if d.world.site.topology == inCluster {
		// Directors vote only on equal checks, and the path of the token is part of a check.
		text = strings.ReplaceAll(text, d.path(tokenFile), filepath.Join(d.world.dir, tokenFile))
	}
	if d.lacksNotifier {
		text = strings.Replace(text, notifier, "-- ", 1)
	}
	path := filepath.Join(d.policyDir(), d.file)
	must(os.WriteFile(path, fmt.Appendf(nil, "%s-- edit %d\n", text, d.world.edits), 0o600))
	// The file system knows only real time, in which two edits may coincide.
	must(os.Chtimes(path, time.Now(), time.Now()))
}

// rename gives the policy another file name. For the time of the gap, neither file exists. The daemon finds
// changes by polling, because inotify cannot be used in virtual time.
func (d *director) rename(gap time.Duration) {
	path := filepath.Join(d.policyDir(), d.file)
	if gap > 0 {
		aside := filepath.Join(d.dir, "aside")
		must(os.Rename(path, aside))
		path = aside
		// Without its file, the virtual server leaves the table.
		d.world.locked(func() { d.kernel.editedAt = time.Now() })
		time.Sleep(gap)
	}
	d.file = "new-" + d.file
	must(os.Rename(path, filepath.Join(d.policyDir(), d.file)))
}

func (d *director) start() {
	if d.admin != nil {
		return
	}
	w := d.world
	config := daemon.Config{
		Policies: []string{d.policyDir()}, StateDir: d.stateDir(), Director: d.name,
		Dataplane: daemon.Memory, PathMarks: datapath.DefaultFWMarks, Resync: resyncEvery,
		Allow: host.Permissions{
			Programs: host.Programs{Allowed: true}, Folders: []string{"/"}, AnySocket: true, Routes: true,
			Networks: []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0")},
		},
	}
	surroundings := daemon.Surroundings{
		Mocks:   &host.Mocks{HTTP: d, Dial: d.dial, Call: w.runProgram, Simulate: d.simulateChecks, Root: d.dir},
		Network: cluster.Options{Dial: w.etcd.Dialer(d.name), Host: w.peers.Host(d.ip)},
	}
	server, run, err := daemon.Simulate(config, surroundings, d.kernel, slog.New(w.log.Handler()).With("director", d.name))
	must(err)

	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if err := run(ctx); !errors.Is(err, context.Canceled) {
			w.locked(func() { w.violate(served, "%v has exited: %v", d, err) })
		}
	}()
	d.admin, d.ctx = server, ctx
	d.end = func() {
		cancel()
		<-ended
	}
	w.locked(func() {
		w.workshop.noteStart()
		d.kernel.hasChanged = true
		if d.hasBooted {
			d.noteBoot()
		}
		d.isRunning, d.hasProcess, d.hasBooted, d.startedAt = true, true, false, time.Now()
	})
}

// install gives the director an empty saved state. All get a copy of the same one, because a process has only one key
// with which to encrypt it.
func (d *director) install() {
	must(os.RemoveAll(d.stateDir()))
	copyState(d.world.emptyStateDir(), d.stateDir())
}

func copyState(from, to string) {
	must(os.CopyFS(to, os.DirFS(from)))
	must(filepath.WalkDir(to, func(path string, _ os.DirEntry, _ error) error { return os.Chmod(path, 0o700) }))
}

// stop ends the daemon as SIGTERM does.
func (d *director) stop() {
	if d.admin == nil {
		return
	}
	w := d.world
	isAway := func(other *director) bool { return !other.isSteady() || other.isCut }
	w.locked(func() { d.isRunning, d.leftAlone = false, slices.ContainsFunc(w.directors, isAway) })
	d.end()
	w.locked(func() { d.hasProcess = false })
	d.admin = nil
}

// losePower leaves only what was on the disk at this moment.
func (d *director) losePower() {
	d.kill()
	d.change(func() { d.kernel, d.hasBooted = newKernel(d), true })
}

// kill ends the daemon as SIGKILL does.
func (d *director) kill() {
	onDisk := d.stateDir() + ".copy"
	copyState(d.stateDir(), onDisk)
	d.world.locked(d.noteKill)
	d.change(func() { d.isOff = true })
	d.stop()
	must(os.RemoveAll(d.stateDir()))
	must(os.Rename(onDisk, d.stateDir()))
	d.change(func() { d.isOff = false })
}

// change calls a function that changes the machine, and connects or disconnects it accordingly.
func (d *director) change(f func()) {
	w := d.world
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
	w.peers.Cut(d.ip, d.isCut || d.isOff)
	w.etcd.Cut(d.name, d.isCut || d.isOff)
}

// isInTouch reports whether the director exchanges commands with the others that are.
func (d *director) isInTouch() bool {
	return d.isRunning && !d.isCut && !d.world.isEtcdAway && d.flaw != lacksSecret
}

// isSteady reports whether the director has had the time and the means to bring its table up to date.
func (d *director) isSteady() bool {
	return d.isRunning && time.Since(d.startedAt) > noticeTime && !d.isDisturbed()
}

// getsClients reports whether the VIP leads to the director. Except in a pair, routers send clients to all.
func (d *director) getsClients() bool {
	isVIP := func(p netip.Prefix) bool { return p.Addr() == d.world.site.service.Addr() }
	return d.world.site.topology != pair || slices.ContainsFunc(slices.Collect(maps.Keys(d.kernel.addresses)), isVIP)
}

// RoundTrip passes a request of a policy to the part of the world that it names.
func (d *director) RoundTrip(request *http.Request) (*http.Response, error) {
	handler, reply := d.route(request.URL.Hostname())
	if err := reply.Await(request.Context()); err != nil {
		return nil, err
	}
	response := httptest.NewRecorder()
	handler(response, request)
	if err := request.Context().Err(); err != nil {
		return nil, err
	}
	result := response.Result()
	result.Request = request
	return result, nil
}

// route returns what responds under a host name, and whether a request gets there.
func (d *director) route(name string) (http.HandlerFunc, check.Reply) {
	var isBlocked bool
	d.world.locked(func() {
		isBlocked = d.isOff
		if d.flaw == lacksInput && name == "input.test" {
			isBlocked = true
		}
		if d.isMute && name == "receiver.test" {
			isBlocked, d.refusedAt = true, time.Now()
		}
	})
	switch {
	case isBlocked:
		return nil, check.Reply{Reach: check.Refuses}
	case name == "consul.test":
		return d.serveRegistry, check.Reply{}
	case name == "receiver.test":
		return d.serveReceiver, check.Reply{}
	case name == "tools.test":
		return d.serveTools, d.world.toolsReply()
	}
	return serveAnything, d.replyFrom(name)
}

// destinations returns the servers in the table.
func (d *director) destinations() map[server]ipvs.Destination {
	all := map[server]ipvs.Destination{}
	// The only error is that the service is missing, which leaves it without servers.
	entries, _ := d.kernel.Destinations(d.world.site.key())
	for _, entry := range entries {
		all[d.world.site.serverAt(entry.Addr)] = entry.Destination
	}
	return all
}

// rotation returns the weights of the servers that get new clients, as the kernel has them.
func (d *director) rotation() map[server]int {
	weights := map[server]int{}
	for n, to := range d.destinations() {
		if n != otherServer && to.Weight > 0 {
			weights[n] = to.Weight
		}
	}
	return weights
}

func (d *director) serving() []server { return slices.Sorted(maps.Keys(d.rotation())) }

func (d *director) isOnSorry() bool { return d.destinations()[otherServer].Weight > 0 }

// knows reports whether the policy of the director has a server, unless a command has added or removed it.
func (d *director) knows(n server) bool {
	switch {
	case int(n) > len(d.world.site.addrs):
		return false
	case n == spare, d.world.site.example != nil && d.world.site.example.declares == n:
		return true
	case d.world.site.hasRegistry:
		return d.lastList.index > 0 && !d.lastList.omits(n)
	}
	return slices.Contains(d.declared, n)
}

// lists reports whether the director knows a server, and the registry has nothing against it.
func (d *director) lists(n server) bool { return d.knows(n) && !d.world.registry.isCalledCritical(n) }

// A client is the connection of a command to the daemon of a director. It outlasts restarts.
type client struct{ director *director }

func (c client) server() (*api.Server, error) {
	w := c.director.world
	w.mu.Lock()
	defer w.mu.Unlock()
	if !c.director.isRunning {
		return nil, syscall.ECONNREFUSED
	}
	return c.director.admin, nil
}

func (c client) Status(ctx context.Context) (status.Status, error) {
	server, err := c.server()
	if err != nil {
		return status.Status{}, err
	}
	stream, err := server.Stream(ctx)
	if err != nil {
		return status.Status{}, err
	}
	return stream.Collect()
}

func (c client) Command(ctx context.Context, o request.Command) ([]request.Result, error) {
	return c.submit(ctx, o.From(""))
}

func (c client) submit(ctx context.Context, o request.Submission) ([]request.Result, error) {
	server, err := c.server()
	if err != nil {
		return nil, err
	}
	return server.Command(ctx, o)
}

// A display is what luavs status says. It is empty if the daemon does not respond.
type display struct {
	servers map[server]status.ServerStatus
	share   *cluster.Status
	pool    status.ServiceStatus
	all     status.Status

	// firing has the alerts of Prometheus. It is set only at calm moments with a failure.
	firing []series
}

func (d *director) shown() display {
	all, _ := client{d}.Status(context.Background())
	shown := display{servers: map[server]status.ServerStatus{}, share: all.Share, all: all}
	isPool := func(s status.ServiceStatus) bool { return s.Service == d.world.site.key().String() }
	for _, policy := range all.Policies {
		for _, service := range those(policy.Services, isPool) {
			shown.pool = service
			for _, s := range service.Servers {
				shown.servers[d.world.site.serverAt(netip.MustParseAddrPort(s.Addr))] = s
			}
		}
	}
	return shown
}
