package daemon

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/health/datapath"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/modules/halib"
)

// A site is a machine on which a test starts and stops a whole daemon. Each start finds an empty IPVS table.
type site struct {
	*testing.T
	dir    string
	config Config
	logged servertest.LogText
	stop   func()
}

const servedPolicy = `virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80" }` + "\n"

func newSite(t *testing.T) *site {
	// The directory of t.TempDir may be too long for the path of a socket.
	dir, err := os.MkdirTemp("", "luavs")
	must(t, err)
	h := &site{T: t, dir: dir, stop: func() {}}
	t.Cleanup(func() {
		h.stop()
		os.RemoveAll(dir)
	})
	h.config = Config{
		Policies: []string{h.path("policies")}, Dataplane: Memory, PathMarks: datapath.DefaultFWMarks, Resync: time.Minute,
		StateDir: h.path("state"), Socket: h.path("run/s"), Director: "lb1", Log: LogConfig{Output: &h.logged},
	}
	h.config.Allow.Folders = []string{dir}
	h.write("secret", strings.Repeat("s", 32))
	issueFor90Days(t, dir, "tls")
	h.declare("")
	return h
}

func (h *site) path(name string) string { return filepath.Join(h.dir, name) }

func (h *site) write(name, text string) {
	must(h.T, os.MkdirAll(filepath.Dir(h.path(name)), 0o700))
	must(h.T, os.WriteFile(h.path(name), []byte(text), 0o600))
}

// declare writes the policy, with further code in which DIR stands for the directory of the site.
func (h *site) declare(code string) {
	h.write("policies/web.lua", servedPolicy+strings.ReplaceAll(code, "DIR", h.dir))
}

// hide moves a file or directory away, and returns a function that puts it back.
func (h *site) hide(name string) (restore func()) {
	must(h.T, os.Rename(h.path(name), h.path(name+".hidden")))
	return func() { must(h.T, os.Rename(h.path(name+".hidden"), h.path(name))) }
}

// occupyPort listens on a free port, until the test ends or calls release.
func (h *site) occupyPort() (addr netip.AddrPort, release func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(h.T, err)
	release = func() { l.Close() }
	h.Cleanup(release)
	return netip.MustParseAddrPort(l.Addr().String()), release
}

// start starts the daemon. It returns nil once the virtual server is served, or else the error with which it exits.
func (h *site) start() (exitErr error) {
	h.stop()
	const served = "192.168.0.1:80"
	earlier := len(h.logged.String())
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan error, 1)
	var running sync.WaitGroup
	running.Go(func() { exited <- Run(ctx, h.config) })
	h.stop = func() {
		cancel()
		running.Wait()
	}
	servertest.Await(h.T, func() error {
		select {
		case exitErr = <-exited:
			return nil
		default:
		}
		log := h.logged.String()[earlier:]
		isServing := strings.Contains(log, "msg=running") && strings.Contains(log, served)
		return servertest.Want(isServing, "the daemon neither serves nor exits:\n%s", log)
	})
	return exitErr
}

// awaitProblem waits until the daemon has a problem of some kind, or with want false until it has none.
func (h *site) awaitProblem(name problem.Name, want bool) {
	h.Helper()
	servertest.Await(h.T, func() error {
		s, err := api.NewClient(h.config.Socket).Status(h.Context())
		if err != nil {
			return err
		}
		open := s.Open
		for _, policy := range s.Policies {
			for _, service := range policy.Services {
				open = append(open, service.Open...)
			}
		}
		isOpen := slices.ContainsFunc(open, func(p problem.Problem) bool { return p.Name == name })
		return servertest.Want(isOpen == want, "%s is open: got %v, want %v; all: %+v", name, isOpen, want, open)
	})
}

// A startFault is something that can go wrong between two starts.
type startFault struct {
	name string

	// policy is added to the policy of both starts, and cause is called between them.
	policy string
	cause  func(*site)

	// problem is reported after the second start. It is empty if the daemon exits, or cannot be asked.
	problem problem.Name
	exits   bool
}

const (
	// A director listens on one of these addresses, and other tests rely on 127.0.0.1:1 being closed.
	withPeers = `share { peers = { "127.88.0.1:1", "127.88.0.2:1" }, secret_file = "DIR/secret" }`
	withEtcd  = `share { etcd = { "https://127.0.0.1:1" }, certificate = "DIR/tls.crt", key = "DIR/tls.key" }`
	withHook  = `notify.webhook { url = "https://127.0.0.1:1", %s }`
	withCheck = `virtual_server "10.0.0.2:80" { real_server "127.0.0.1:1", check = %s }`
	withList  = `virtual_server "10.0.0.2:80" { servers_from = source.http { url = "https://127.0.0.1:1", %s } }`

	// slowCode takes between one and two seconds.
	slowCode = "local done = os.time() + 2 while os.time() < done do end\n"
)

func hiding(name string) func(*site)        { return func(h *site) { h.hide(name) } }
func writing(name, text string) func(*site) { return func(h *site) { h.write(name, text) } }

func both(first, second func(*site)) func(*site) {
	return func(h *site) {
		first(h)
		second(h)
	}
}

func policyFaults() []startFault {
	const rejected, missing = problem.PolicyRejected, problem.PrerequisiteMissing
	typo := writing("policies/web.lua", "virtual_server {")
	noState := func(h *site) { h.config.StateDir = noState }
	return []startFault{
		{name: "an error in the policy", cause: typo, problem: rejected},
		{name: "an error, and a slow last good version", policy: slowCode, cause: typo, problem: rejected},
		{name: "an error, and no last good version", cause: both(typo, noState), exits: true},
		{name: "no policy directory", cause: hiding("policies"), problem: rejected},
		{name: "an empty policy directory", cause: hiding("policies/web.lua"), problem: rejected},
		{name: "no secret for peers", policy: withPeers, cause: hiding("secret"), problem: missing},
		{name: "a short secret for peers", policy: withPeers, cause: writing("secret", "s"), problem: missing},
		{name: "no secret, and an error", policy: withPeers, cause: both(hiding("secret"), typo), problem: missing},
		{name: "no secret, and no state", policy: withPeers, cause: both(hiding("secret"), noState), problem: missing},
		{name: "no key for etcd", policy: withEtcd, cause: hiding("tls.key"), problem: missing},
		{
			name: "no token for a notifier", policy: fmt.Sprintf(withHook, `bearer_file = "DIR/secret"`),
			cause: hiding("secret"), problem: missing,
		},
		{
			name: "invalid roots for a notifier", policy: fmt.Sprintf(withHook, `roots = "DIR/tls.crt"`),
			cause: writing("tls.crt", "text"), problem: missing,
		},
		{
			name: "no roots for a source", policy: fmt.Sprintf(withList, `roots = "DIR/tls.crt"`),
			cause: hiding("tls.crt"), problem: missing,
		},
		{
			name: "no roots for a check", policy: fmt.Sprintf(withCheck, `check.https { roots = "DIR/tls.crt" }`),
			cause: hiding("tls.crt"), problem: missing,
		},
		{
			name: "no password for a check", policy: fmt.Sprintf(withCheck, `check.redis { password_file = "DIR/secret" }`),
			cause: hiding("secret"), problem: missing,
		},
		{
			name:  "a change that names a wrong file yields to the last good version",
			cause: func(h *site) { h.declare(fmt.Sprintf(withHook, `bearer_file = "DIR/typo"`)) }, problem: rejected,
		},
		{
			name: "a permission that the operator has withdrawn", policy: fmt.Sprintf(withHook, `bearer_file = "DIR/secret"`),
			cause: func(h *site) { h.config.Allow.Folders = nil }, exits: true,
		},
	}
}

func daemonFaults() []startFault {
	const failed, missing = problem.ListenerFailed, problem.PrerequisiteMissing
	return []startFault{
		{name: "the metrics port is taken", problem: failed, cause: func(h *site) {
			addr, _ := h.occupyPort()
			h.config.MetricsAddr = addr.String()
		}},
		{name: "the API port is taken", problem: failed, cause: func(h *site) { h.config.API.Addr, _ = h.occupyPort() }},
		{name: "no certificate for the API", problem: failed, cause: func(h *site) {
			h.config.API = APIConfig{Addr: netip.MustParseAddrPort("127.0.0.1:0"), Certificate: h.path("none")}
		}},
		{name: "the dashboard port is taken", problem: problem.DashboardFailed, cause: func(h *site) {
			h.config.Dashboard.Addr, _ = h.occupyPort()
		}},
		{name: "no status group", problem: failed, cause: func(h *site) { h.config.StatusGroup = "no-such-group" }},
		{name: "no report group", problem: failed, cause: func(h *site) { h.config.ReportGroup = "no-such-group" }},
		{name: "a file in place of the admin socket", cause: writing("run/s", "text")},
		{name: "no directory for files", problem: missing, cause: func(h *site) {
			h.config.Allow.Folders = []string{h.path("none")}
		}},
		{name: "no directory for programs", problem: missing, cause: func(h *site) {
			must(h.T, h.config.Allow.Programs.AddFolder(h.path("none")))
		}},
		{name: "no user for programs", problem: missing, cause: func(h *site) {
			h.config.Allow.Programs.Allowed = true
			h.config.Allow.Programs.Users = []string{"no-such-user"}
		}},
		{name: "no secret for --share", problem: missing, cause: func(h *site) {
			h.config.Share, _ = halib.ReadShareFlags([]string{"peers=127.88.0.1:1,127.88.0.2:1", "secret_file=" + h.path("none")})
		}},
		{name: "a damaged state", problem: problem.StateLost, cause: writing("state/state.db", "text")},
		// A directory in place of the temporary file makes each write fail, even for root.
		{name: "an unwritable state", problem: problem.StateUnwritable, cause: writing("state/state.db.new/file", "")},
		{name: "an unreadable state", problem: problem.StateUnwritable, cause: both(hiding("state"), writing("state", ""))},
		{name: "a metrics address without a port", exits: true, cause: func(h *site) { h.config.MetricsAddr = "host" }},
		{name: "another daemon has the state", exits: true, cause: func(h *site) {
			store, err := store.Open(h.config.StateDir, discardLog)
			must(h.T, err)
			h.Cleanup(startSaving(store, discardLog))
		}},
		{name: "another daemon has the admin socket", exits: true, cause: func(h *site) {
			l, err := api.Listen(h.config.Socket)
			must(h.T, err)
			h.Cleanup(func() { l.Close() })
		}},
	}
}

func TestADirectorStartsWithWhatItHas(t *testing.T) {
	servertest.Slow(t)
	for _, fault := range slices.Concat(policyFaults(), daemonFaults()) {
		t.Run(fault.name, func(t *testing.T) {
			h := newSite(t)
			h.declare(fault.policy)
			must(t, h.start())
			h.stop()
			fault.cause(h)

			err := h.start()

			if hasExited := err != nil; hasExited != fault.exits {
				t.Fatalf("the daemon exits: got %v (%v), want %v", hasExited, err, fault.exits)
			}
			if fault.problem != "" {
				h.awaitProblem(fault.problem, true)
			}
		})
	}
}

func TestThePartsThatFailedAtTheStartRecoverByThemselves(t *testing.T) {
	servertest.Slow(t)
	h := newSite(t)
	h.config.NoWatch = true
	h.declare(withPeers)
	dashboard, releaseDashboard := h.occupyPort()
	h.config.Dashboard.Addr = dashboard
	h.config.API = APIConfig{
		Addr: netip.MustParseAddrPort("127.0.0.1:0"), Certificate: h.path("tls.crt"), Key: h.path("tls.key"),
	}
	repairs := []func(){releaseDashboard, h.hide("secret"), h.hide("tls.key")}
	problems := []problem.Name{problem.DashboardFailed, problem.PrerequisiteMissing, problem.ListenerFailed}
	must(t, h.start())
	for _, name := range problems {
		h.awaitProblem(name, true)
	}
	// A file that the policy already runs without does not block other changes.
	h.declare(withPeers + " -- changed")
	_, err := api.NewClient(h.config.Socket).RequestReload(t.Context(), false)
	must(t, err)
	h.awaitProblem(problem.PolicyRejected, false)

	for _, repair := range repairs {
		repair()
	}

	for _, name := range problems {
		h.awaitProblem(name, false)
	}
}

func TestARunningDirectorReportsWhatItsNextStartWouldLack(t *testing.T) {
	servertest.Slow(t)
	for _, lost := range []string{"secret", "lists"} {
		h := newSite(t)
		h.declare(withPeers)
		h.write("lists/web", "")
		h.config.Allow.Folders = []string{h.path("lists")}
		must(t, h.start())
		h.awaitProblem(problem.PrerequisiteMissing, false)

		h.hide(lost)

		h.awaitProblem(problem.PrerequisiteMissing, true)
		h.stop()
	}
}
