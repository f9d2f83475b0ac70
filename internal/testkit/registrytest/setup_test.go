package registrytest

import (
	"context"
	"strings"
	"testing"

	"luavs/checks/check"
	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// The check of the manual needs no token, and notices an API server that has lost its etcd.
func TestExtendedSetupForAPIServers(t *testing.T) {
	servertest.Extended(t)
	r := Real(t, Kubernetes)
	text := strings.Replace(doctest.Snippet(t, "how-to/common-setups.md", "kubernetes"), "/etc/luavs/kubernetes-ca.crt", r.Roots, 1)
	p, err := policy.Load(t.Context(), "setup.lua", []byte(text), policy.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close(t.Context())
	cluster := r.backend.(*kubernetes).cluster.(*realCluster)
	probe := p.Config().Services[0].Servers[0].Checks[0].Probe
	await := func(outcome check.Outcome, reason string) {
		t.Helper()
		servertest.Await(t, func() error {
			ctx, cancel := context.WithTimeout(t.Context(), servertest.Patience)
			defer cancel()
			got := probe.Check(ctx, check.Target{Addr: cluster.server.Addr})
			return servertest.Want(got.Outcome == outcome && strings.HasPrefix(got.Reason, reason), "the result is %+v", got)
		})
	}
	await(check.Pass, "")
	cluster.etcd.kill()
	await(check.Fail, "status 500")
}
