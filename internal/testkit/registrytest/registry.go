// Package registrytest runs service registries for tests: Consul and the Kubernetes API server, and a small
// fake of each. A test treats all four alike, so the real ones show that the fakes tell the truth.
package registrytest

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Token is what clients must send to read a registry.
const Token = "7e57c0de-0000-4000-8000-000000000001"

// adminToken is for the changes that tests make.
const adminToken = "7e57c0de-0000-4000-8000-000000000002"

// A Kind is a product.
type Kind string

// The kinds, by the names of their programs.
const (
	Consul     Kind = "consul"
	Kubernetes Kind = "kube-apiserver"
)

// Health is what a registry says about a server. The zero Health is Passing.
type Health string

// The states of a server.
const (
	Passing  Health = ""
	Warning  Health = "warning"  // in Kubernetes: ready
	Critical Health = "critical" // in Kubernetes: not ready
	Leaving  Health = "leaving"  // in Consul: maintenance; in Kubernetes: terminating, and still serving
)

// A Server is an instance of a service.
type Server struct {
	Name   string         // a DNS label
	Addr   netip.AddrPort // Kubernetes refuses loopback addresses, and calls the port "http"
	Health Health

	// Only for Consul:
	Tags   []string
	Meta   map[string]string
	Weight int // while it is passing; zero for 1. With a warning it is 1.
}

// A backend is a registry as its administrator sees it.
type backend interface {
	register(service string, s Server)
	deregister(service, name string)
	acceptToken(accept bool)
	restartEmpty()
	compact()
}

// A Registry runs until its test ends. Its methods fail the test, and must be called in its goroutine.
type Registry struct {
	Kind  Kind
	URL   string // for clients; it stays the same across restarts
	Roots string // the file with the authority of an https URL

	t       testing.TB
	gate    *gate
	backend backend
}

// Each runs a subtest with a fake, and one with the real registry if that is installed. A real one is slow
// to start, so let scenarios share it.
func Each(t *testing.T, kind Kind, test func(*testing.T, *Registry)) {
	t.Run("fake", func(t *testing.T) { test(t, Fake(t, kind)) })
	t.Run("real", func(t *testing.T) { test(t, Real(t, kind)) })
}

// Fake starts the fake of a registry.
func Fake(t testing.TB, kind Kind) *Registry {
	t.Helper()
	if kind == Consul {
		fake, addr := newFakeConsul(t)
		return newRegistry(t, kind, fake, addr, "")
	}
	files := newCertificates(t)
	fake, addr := newFakeCluster(t, files)
	return newRegistry(t, kind, newKubernetes(fake), addr, files.roots)
}

// RealOrFake starts the real registry if it is installed, and otherwise its fake.
func RealOrFake(t testing.TB, kind Kind) *Registry {
	t.Helper()
	if _, installed := programOf(kind); installed {
		return Real(t, kind)
	}
	return Fake(t, kind)
}

// programOf looks for the program of a real registry in the directory LUAVS_TEST_REGISTRIES, which make test-all sets.
func programOf(kind Kind) (path string, installed bool) {
	path = filepath.Join(os.Getenv("LUAVS_TEST_REGISTRIES"), string(kind))
	_, err := os.Stat(path)
	return path, err == nil && filepath.IsAbs(path)
}

// Real starts a real registry. If it is not installed, the test is skipped even under make, because Debian lacks it.
func Real(t testing.TB, kind Kind) *Registry {
	t.Helper()
	program, installed := programOf(kind)
	if !installed {
		t.Skipf("needs %s in LUAVS_TEST_REGISTRIES; make test-all installs it if micromamba is present", kind)
	}
	servertest.Slow(t)
	if kind == Consul {
		consul := startConsul(t, program)
		return newRegistry(t, kind, consul, consul.process.Addr, "")
	}
	servertest.Installed(t, "etcd-server")
	files := newCertificates(t)
	cluster := startCluster(t, program, files)
	return newRegistry(t, kind, newKubernetes(cluster), cluster.server.Addr, files.roots)
}

func newRegistry(t testing.TB, kind Kind, b backend, addr netip.AddrPort, roots string) *Registry {
	r := &Registry{Kind: kind, Roots: roots, t: t, gate: newGate(t, addr), backend: b}
	r.URL = "http://" + r.gate.addr.String()
	if roots != "" {
		r.URL = "https://" + r.gate.addr.String()
	}
	b.acceptToken(true)
	r.Start()
	return r
}

// Register adds a server to a service, or replaces the one with its name, as for a change of its health.
// In Kubernetes, the service is in the namespace default, with an EndpointSlice for each port and family.
func (r *Registry) Register(service string, s Server) { r.backend.register(service, s) }

// Deregister removes a server. In Kubernetes, its EndpointSlice stays, even if it is empty.
func (r *Registry) Deregister(service, name string) { r.backend.deregister(service, name) }

// Apply creates or replaces any object of Kubernetes, such as "/api/v1/nodes/a".
func (r *Registry) Apply(path string, o Object) { r.backend.(*kubernetes).apply(path, o) }

// MostConnections returns how many connections clients have had open at once.
func (r *Registry) MostConnections() int { return r.gate.countClients(0) }

// Stop closes the connections of clients and refuses new ones. The test can still change the registry.
func (r *Registry) Stop() { r.gate.close() }

// Start lets clients connect again.
func (r *Registry) Start() { r.gate.open() }

// RestartEmpty starts the registry afresh: it has no servers, its index falls, and it accepts the token.
func (r *Registry) RestartEmpty() {
	r.withoutClients(func() {
		r.backend.restartEmpty()
		r.backend.acceptToken(true)
	})
}

// RefuseToken interrupts the requests of clients, and answers further ones with 403.
func (r *Registry) RefuseToken() { r.withoutClients(func() { r.backend.acceptToken(false) }) }

// AcceptToken undoes RefuseToken.
func (r *Registry) AcceptToken() { r.backend.acceptToken(true) }

// Compact interrupts clients and forgets the history, so that Kubernetes answers a resumed watch with 410.
// Consul has no history.
func (r *Registry) Compact() { r.withoutClients(r.backend.compact) }

// withoutClients keeps clients away during a change, so that they never see half of it.
func (r *Registry) withoutClients(change func()) {
	if r.gate.isOpen() {
		r.Stop()
		defer r.Start()
	}
	change()
}
