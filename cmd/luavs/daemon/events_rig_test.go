package daemon

import (
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/health/datapath"
	"luavs/internal/testkit/hosttest"
	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/luaapi/bind/host"
)

// An eventRig is a whole daemon in virtual time, whose policies report their events by calling tell.
type eventRig struct {
	*testing.T
	policyDir, stateDir string

	kernel *ipvs.Memory
	admin  *api.Server
	logged servertest.LogText
	stop   func()

	// lan connects the kernel to another director. It may be nil.
	lan *hosttest.LANKernel

	// flushes gives the next start the flag --on-exit flush.
	flushes bool

	// watches makes the next start reload changed files by itself, and only those.
	watches bool

	// checked counts the reports that [eventRig.news] has returned.
	checked int
}

const (
	sitePolicy  = "site.lua"
	tellPrelude = `function tell(...) log.info("<<" .. table.concat({ ... }, " ") .. ">>") end `
)

var toldText = regexp.MustCompile(`<<(.*)>>`)

// withEventRig runs a subtest with a daemon that has had ten seconds to start.
func withEventRig(t *testing.T, name, policy string, test func(*eventRig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			r := &eventRig{T: t, policyDir: t.TempDir(), stateDir: t.TempDir(), kernel: ipvs.NewMemory()}
			r.write(sitePolicy, policy)
			r.start()
			defer func() { r.stop() }()
			advance(10 * time.Second)
			test(r)
		})
	})
}

// bootOn starts a daemon on a kernel that has a peer. The caller must stop it.
func bootOn(t *testing.T, kernel *hosttest.LANKernel, policy string) *eventRig {
	r := &eventRig{T: t, policyDir: t.TempDir(), stateDir: t.TempDir(), kernel: kernel.Memory, lan: kernel}
	r.write(sitePolicy, policy)
	r.start()
	return r
}

func (r *eventRig) start() {
	config := Config{
		Policies: []string{r.policyDir}, StateDir: r.stateDir, NoWatch: !r.watches,
		Dataplane: Memory, PathMarks: datapath.DefaultFWMarks, Resync: 5 * time.Second,
	}
	config.Allow.Networks = []netip.Prefix{netip.MustParsePrefix("10.0.0.1/32")}
	if r.flushes {
		config.OnExit = Flush
	}
	log := slog.New(slog.NewTextHandler(&r.logged, nil))
	var kernel host.Kernel = r.kernel
	if r.lan != nil {
		kernel = r.lan
	}
	server, run, err := Simulate(config, Surroundings{Mocks: &host.Mocks{Simulate: policytest.WithOpenPorts}}, kernel, log)
	must(r.T, err)

	r.admin = server
	r.stop = hosttest.StartDaemon(r.T, run)
	synctest.Wait()
}

func (r *eventRig) write(file, policy string) {
	must(r.T, os.WriteFile(filepath.Join(r.policyDir, file), []byte(tellPrelude+policy), 0o600))
}

func (r *eventRig) reload() { must(r.T, r.admin.Reload(r.Context())) }

func (r *eventRig) restart() {
	r.stop()
	r.start()
}

func (r *eventRig) reboot() {
	r.kernel = ipvs.NewMemory()
	r.restart()
}

func (r *eventRig) eval(code string) {
	r.Helper()
	result, err := r.admin.Eval(r.Context(), request.Eval{Code: code}, func(string) {})
	if err != nil || result.Error != "" {
		r.Fatalf("%s: %v %s\n%s", code, err, result.Error, &r.logged)
	}
}

// connectClients gives every destination a connection that never ends.
func (r *eventRig) connectClients() {
	table, err := r.kernel.Table()
	must(r.T, err)
	for _, entry := range table {
		for _, d := range entry.Destinations {
			must(r.T, r.kernel.SetConnections(entry.ServiceKey, d.Addr, 1, 0))
		}
	}
}

// news returns what the policies have told since the last call.
func (r *eventRig) news() (told []string) {
	for _, match := range toldText.FindAllStringSubmatch(r.logged.String(), -1)[r.checked:] {
		told = append(told, match[1])
	}
	r.checked += len(told)
	return told
}

// expectNews ignores the order, because handlers run concurrently.
func (r *eventRig) expectNews(want ...string) {
	r.Helper()
	anyOrder := cmpopts.SortSlices(func(a, b string) bool { return a < b })
	if diff := cmp.Diff(want, r.news(), anyOrder, cmpopts.EquateEmpty()); diff != "" {
		r.Errorf("events (-want +got):\n%s\nthe log:\n%s", diff, &r.logged)
	}
}
