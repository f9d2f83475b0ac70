package registrytest_test

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"luavs/internal/testkit/registrytest"
	"luavs/internal/testkit/servertest"
)

type scenario struct {
	name string
	run  func(*testing.T, *director, *registrytest.Registry)
}

func TestSourceConsul(t *testing.T) {
	servertest.Slow(t)
	play(t, registrytest.Consul, scenario{"weights and tags", weightsAndTags}, scenario{"many sources", manySources})
}

func TestSourceKubernetes(t *testing.T) {
	play(t, registrytest.Kubernetes, scenario{"last pods", lastPods}, scenario{"pages", pages}, scenario{"nodes through a kubeconfig", nodes})
}

// play runs the scenarios for one kind of registry, and those for all kinds.
func play(t *testing.T, kind registrytest.Kind, own ...scenario) {
	all := append(own, scenario{"changes", changes},
		outage("down", down), outage("token-refused", tokenRefused), outage("token-rotated", tokenRotated),
		outage("compacted", compacted), outage("restarted-empty", restartedEmpty))
	registrytest.Each(t, kind, func(t *testing.T, r *registrytest.Registry) {
		for _, s := range all {
			t.Run(s.name, func(t *testing.T) { s.run(t, newDirector(t), r) })
		}
	})
}

func changes(t *testing.T, d *director, r *registrytest.Registry) {
	r.Register("changes", server(1, registrytest.Passing))
	d.follow(d.sourceOf(r, "changes", ""))
	d.await("1*1", "")
	r.Register("changes", server(2, registrytest.Passing))
	d.await("1*1 2*1", "")
	for _, out := range []registrytest.Health{registrytest.Critical, registrytest.Leaving} {
		r.Register("changes", server(2, out))
		d.await("1*1", "")
		if listed, _ := d.source(); listed != 2 {
			t.Errorf("%d servers are listed while one is %s, want both", listed, out)
		}
		if srv := d.service().Servers[1]; srv.Failed != (out == registrytest.Critical) || (srv.AdminState != nil) != (out == registrytest.Leaving) {
			t.Errorf("a server that is %s is shown as %v (failed: %v): %s", out, srv.State, srv.Failed, srv.Reason)
		}
		r.Register("changes", server(2, registrytest.Passing))
		d.await("1*1 2*1", "")
	}

	twin := server(2, registrytest.Critical)
	twin.Name = "a-twin"
	r.Register("changes", twin)
	r.Deregister("changes", "web1")
	d.await("2*1", "")
}

// outage returns a scenario in which no server may be removed at any moment. The function calls add for a second server
// while the source cannot see it, so that its arrival shows that the source has recovered.
func outage(service string, during func(d *director, r *registrytest.Registry, add func())) scenario {
	return scenario{service, func(t *testing.T, d *director, r *registrytest.Registry) {
		r.Register(service, server(1, registrytest.Passing))
		d.follow(d.sourceOf(r, service, ""))
		d.await("1*1", "")
		during(d, r, func() {
			r.Register(service, server(1, registrytest.Passing))
			r.Register(service, server(2, registrytest.Passing))
		})
		d.await("1*1 2*1", "")
		if removed := d.kernel.removals.Load(); removed > 0 {
			t.Errorf("%d servers were removed or set to weight 0:\n%s", removed, d.logged)
		}
	}}
}

func down(d *director, r *registrytest.Registry, add func()) {
	r.Stop()
	add()
	d.await("1*1", "refused")
	r.Start()
}

func tokenRefused(d *director, r *registrytest.Registry, add func()) {
	r.RefuseToken()
	add()
	d.await("1*1", "status 403")
	r.AcceptToken()
}

// tokenRotated waits for a refused connection, because a request that began before it can still have the old token.
func tokenRotated(d *director, r *registrytest.Registry, add func()) {
	d.write("token", "expired")
	r.Stop()
	d.await("1*1", "refused")
	add()
	r.Start()
	d.await("1*1", "status 40")
	d.write("token", registrytest.Token)
}

func compacted(_ *director, r *registrytest.Registry, add func()) {
	r.Stop()
	add()
	r.Compact()
	r.Start()
}

func restartedEmpty(d *director, r *registrytest.Registry, add func()) {
	r.Stop()
	d.await("1*1", "refused")
	r.RestartEmpty()
	r.Start()
	d.await("1*1", "returned an empty list; ")
	d.await("1*1", "check the")
	add()
}

func weightsAndTags(t *testing.T, d *director, r *registrytest.Registry) {
	first, second, other := server(1, registrytest.Passing), server(2, registrytest.Warning), server(3, registrytest.Passing)
	first.Weight, first.Tags, first.Meta = 5, []string{"live", "canary", "color=blue"}, map[string]string{"rack": "a"}
	second.Weight, second.Tags = 5, []string{"live", "settings=" + strings.Repeat("x", 5000)}
	for _, s := range []registrytest.Server{first, second, other} {
		r.Register("tags", s)
	}
	d.follow(d.sourceOf(r, "tags", `tags = { "live" }`) + `, policy = function(vs)
		local list = {}
		for i, rs in ipairs(vs:up()) do
			local tagged = rs.tags.canary == true and rs.tags.color == "blue" and rs.tags.rack == "a"
			list[i] = { rs, weight = rs.weight * (tagged and 10 or 1) }
		end
		return list
	end`)
	d.await("1*50 2*1", "")
}

func lastPods(t *testing.T, d *director, r *registrytest.Registry) {
	r.Register("last", server(1, registrytest.Leaving))
	r.Register("last", server(2, registrytest.Critical))
	d.follow(d.sourceOf(r, "last", ""))
	d.await("1*1", "")
	r.Register("last", server(2, registrytest.Passing))
	d.await("2*1", "")
	r.Deregister("last", "web1")
	r.Deregister("last", "web2")
	d.await("", "")
}

// pages gives each server a port, and so a slice, of its own.
func pages(t *testing.T, d *director, r *registrytest.Registry) {
	var want []string
	for n := byte(1); n <= 30; n++ {
		s := server(n, registrytest.Passing)
		s.Addr = netip.AddrPortFrom(s.Addr.Addr(), 8000+uint16(n))
		r.Register("pages", s)
		want = append(want, fmt.Sprintf("%d*1", n))
	}
	slices.Sort(want)
	d.follow(d.sourceOf(r, "pages", ""))
	d.await(strings.Join(want, " "), "")
}

func nodes(t *testing.T, d *director, r *registrytest.Registry) {
	node := func(n int, labels registrytest.Object) {
		name := fmt.Sprint("node", n)
		o := registrytest.Object{"apiVersion": "v1", "kind": "Node", "metadata": registrytest.Object{"name": name, "labels": labels}, "spec": registrytest.Object{"unschedulable": true}}
		o["status"] = registrytest.Object{"addresses": []registrytest.Object{{"type": "Hostname", "address": name}, {"type": "InternalIP", "address": fmt.Sprint("192.0.2.", n)}}}
		r.Apply("/api/v1/nodes/"+name, o)
	}
	const excluded = "node.kubernetes.io/exclude-from-external-load-balancers"
	node(1, registrytest.Object{excluded: ""})
	roots, err := os.ReadFile(r.Roots)
	if err != nil {
		t.Fatal(err)
	}
	config := d.write("config", fmt.Sprintf(`
current-context: lab
contexts: [{name: lab, context: {cluster: one, user: luavs}}]
clusters: [{name: one, cluster: {server: %q, certificate-authority-data: %q}}]
users: [{name: luavs, user: {tokenFile: token}}]`, r.URL, base64.StdEncoding.EncodeToString(roots)))
	d.follow(fmt.Sprintf(`source.kubernetes { node_port = 30080, kubeconfig = %q }`, config))
	d.await("", excluded)
	node(2, registrytest.Object{})
	node(3, registrytest.Object{})
	d.await("2*1 3*1", "")
	node(2, registrytest.Object{excluded: ""})
	d.await("3*1", "")
	node(1, registrytest.Object{excluded: "false"})
	d.await("1*1 3*1", "")
	node(3, registrytest.Object{excluded: "true"})
	d.await("1*1", "")
}
