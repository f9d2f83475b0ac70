package registrytest_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"luavs/engine/control"
	"luavs/engine/status"
	"luavs/internal/testkit/registrytest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/policy"
)

// A director runs a policy with one virtual server on a simulated kernel. The policy has no checks, so nothing is sent
// to the listed addresses.
type director struct {
	t      testing.TB
	dir    string // which the policy may read
	kernel *recorder
	engine *control.Engine
	logged *servertest.LogText
}

func newDirector(t testing.TB) *director {
	d := &director{t: t, dir: t.TempDir(), kernel: newRecorder(), logged: &servertest.LogText{}}
	d.engine = control.New(control.Options{Kernel: d.kernel, Log: d.log()})
	d.write("token", registrytest.Token+"\n")
	return d
}

func (d *director) log() *slog.Logger { return slog.New(slog.NewTextHandler(d.logged, nil)) }

// write replaces a file atomically, and returns its path.
func (d *director) write(name, text string) string {
	path := filepath.Join(d.dir, name)
	if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
		d.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		d.t.Fatal(err)
	}
	return path
}

// sourceOf returns the declaration of a source for a service, with further fields.
func (d *director) sourceOf(r *registrytest.Registry, service, more string) string {
	token := filepath.Join(d.dir, "token")
	if r.Kind == registrytest.Consul {
		return fmt.Sprintf(`source.consul { service = %q, address = %q, bearer_file = %q, %s }`, service, r.URL, token, more)
	}
	return fmt.Sprintf(`source.kubernetes { service = "default/%s", port = "http", server = %q, roots = %q, bearer_file = %q, %s }`,
		service, r.URL, r.Roots, token, more)
}

// follow runs the policy with a source until the test ends.
func (d *director) follow(source string) {
	d.run(`virtual_server "10.0.0.1:80" { drain = 0, servers_from = ` + source + ` }`)
}

// run runs a policy until the test ends.
func (d *director) run(text string) {
	allow := host.Permissions{Folders: []string{d.dir}}
	policy, err := policy.Load(d.t.Context(), "policy.lua", []byte(text), policy.Options{Log: d.log(), Kernel: d.kernel.Memory, Allow: allow})
	if err != nil {
		d.t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { d.engine.Run(d.t.Context()) })
	d.t.Cleanup(func() {
		running.Wait()
		policy.Close(context.Background())
	})
	if err := d.engine.Load(d.t.Context(), policy.Config()); err != nil {
		d.t.Fatal(err)
	}
}

// serving returns the servers that get new connections, as "1*3 2*1": the last byte of the address, and the weight.
func (d *director) serving() string {
	table, err := d.kernel.Table()
	if err != nil {
		d.t.Fatal(err)
	}
	var all []string
	for _, entry := range table {
		for _, dest := range entry.Destinations {
			if dest.Weight > 0 {
				all = append(all, fmt.Sprintf("%d*%d", dest.Addr.Addr().As4()[3], dest.Weight))
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// source returns how many servers the source lists, and its problem.
func (d *director) source() (servers int, problem string) {
	source := d.sourceStatus()
	return source.Servers, source.Problem
}

func (d *director) sourceStatus() status.SourceStatus { return d.service().Sources[0] }

func (d *director) service() status.ServiceStatus {
	all, err := d.engine.Status(d.t.Context())
	if err != nil {
		d.t.Fatal(err)
	}
	return all.Policies[0].Services[0]
}

// await waits until the kernel has these servers, and the problem contains a text. For "", there must be no problem.
func (d *director) await(serving, problem string) {
	d.t.Helper()
	servertest.Await(d.t, func() error {
		_, has := d.source()
		got := d.serving()
		holds := got == serving && strings.Contains(has, problem) && (has == "") == (problem == "")
		return servertest.Want(holds, "serving %q with the problem %q, want %q and %q\n%s", got, has, serving, problem, d.logged)
	})
}

func server(n byte, health registrytest.Health) registrytest.Server {
	return registrytest.Server{Name: fmt.Sprint("web", n), Addr: netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, n}), 8080), Health: health}
}
