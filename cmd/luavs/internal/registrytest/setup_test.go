package registrytest

import (
	"context"
	"strings"
	"testing"

	"luavs/checks"
	"luavs/checks/servertest"
	"luavs/docs"
	"luavs/luaapi"
)

// The check of the manual needs no token, and notices an API server that has lost its etcd.
func TestExtendedSetupForAPIServers(t *testing.T) {
	servertest.Extended(t)
	r := Real(t, Kubernetes)
	text := strings.Replace(docs.Snippet(t, "how-to/common-setups.md", "kubernetes"), "/etc/luavs/kubernetes-ca.crt", r.Roots, 1)
	p, err := luaapi.Load(t.Context(), "setup.lua", []byte(text), luaapi.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())
	cluster := r.backend.(*kubernetes).cluster.(*realCluster)
	probe := p.Config().Services[0].Servers[0].Checks[0].Probe
	await := func(outcome checks.Outcome, reason string) {
		t.Helper()
		servertest.Await(t, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
			defer cancel()
			got := probe.Check(ctx, checks.Target{Addr: cluster.server.Addr})
			return servertest.Want(got.Outcome == outcome && strings.HasPrefix(got.Reason, reason), "the result is %+v", got)
		})
	}
	await(checks.Pass, "")
	cluster.etcd.kill()
	await(checks.Fail, "status 500")
}
