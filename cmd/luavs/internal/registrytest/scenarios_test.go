package registrytest_test

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	. "luavs/cmd/luavs/internal/registrytest"
)

type scenario struct {
	name string
	run  func(*testing.T, *director, *Registry)
}

func TestSourceConsul(t *testing.T) {
	play(t, Consul, scenario{"weights and tags", weightsAndTags}, scenario{"many sources", manySources})
}

func TestSourceKubernetes(t *testing.T) {
	play(t, Kubernetes, scenario{"last pods", lastPods}, scenario{"pages", pages}, scenario{"nodes through a kubeconfig", nodes})
}

// play runs the scenarios for one kind of registry, and those for all kinds.
func play(t *testing.T, kind Kind, own ...scenario) {
	all := append(own, scenario{"changes", changes},
		outage("down", down), outage("token-refused", tokenRefused), outage("token-rotated", tokenRotated),
		outage("compacted", compacted), outage("restarted-empty", restartedEmpty))
	Each(t, kind, func(t *testing.T, r *Registry) {
		for _, s := range all {
			t.Run(s.name, func(t *testing.T) { s.run(t, newDirector(t), r) })
		}
	})
}

func changes(t *testing.T, d *director, r *Registry) {
	r.Register("changes", server(1, Passing))
	d.follow(d.sourceOf(r, "changes", ""))
	d.await("1*1", "")
	r.Register("changes", server(2, Passing))
	d.await("1*1 2*1", "")
	for _, out := range []Health{Critical, Leaving} {
		r.Register("changes", server(2, out))
		d.await("1*1", "")
		if listed, _ := d.source(); listed != 2 {
			t.Errorf("%d servers are listed while one is %s, want both", listed, out)
		}
		if srv := d.service().Servers[1]; srv.Failed != (out == Critical) || (srv.Mark != nil) != (out == Leaving) {
			t.Errorf("a server that is %s is shown as %v (failed: %v): %s", out, srv.State, srv.Failed, srv.Reason)
		}
		r.Register("changes", server(2, Passing))
		d.await("1*1 2*1", "")
	}

	twin := server(2, Critical)
	twin.Name = "a-twin"
	r.Register("changes", twin)
	r.Deregister("changes", "web1")
	d.await("2*1", "")
}

// outage returns a scenario in which no server may be removed at any moment. The function calls add for a second server
// while the source cannot see it, so that its arrival shows that the source has recovered.
func outage(service string, during func(d *director, r *Registry, add func())) scenario {
	return scenario{service, func(t *testing.T, d *director, r *Registry) {
		r.Register(service, server(1, Passing))
		d.follow(d.sourceOf(r, service, ""))
		d.await("1*1", "")
		during(d, r, func() {
			r.Register(service, server(1, Passing))
			r.Register(service, server(2, Passing))
		})
		d.await("1*1 2*1", "")
		if removed := d.kernel.removals.Load(); removed > 0 {
			t.Errorf("%d servers were removed or set to weight 0:\n%s", removed, d.logged)
		}
	}}
}

func down(d *director, r *Registry, add func()) {
	r.Stop()
	add()
	d.await("1*1", "refused")
	r.Start()
}

func tokenRefused(d *director, r *Registry, add func()) {
	r.RefuseToken()
	add()
	d.await("1*1", "status 403")
	r.AcceptToken()
}

// tokenRotated waits for a refused connection, because a request that began before it can still have the old token.
func tokenRotated(d *director, r *Registry, add func()) {
	d.write("token", "expired")
	r.Stop()
	d.await("1*1", "refused")
	add()
	r.Start()
	d.await("1*1", "status 40")
	d.write("token", Token)
}

func compacted(_ *director, r *Registry, add func()) {
	r.Stop()
	add()
	r.Compact()
	r.Start()
}

func restartedEmpty(d *director, r *Registry, add func()) {
	r.Stop()
	d.await("1*1", "refused")
	r.RestartEmpty()
	r.Start()
	d.await("1*1", "returned an empty list; ")
	d.await("1*1", "check the")
	add()
}

func weightsAndTags(t *testing.T, d *director, r *Registry) {
	first, second, other := server(1, Passing), server(2, Warning), server(3, Passing)
	first.Weight, first.Tags, first.Meta = 5, []string{"live", "canary", "color=blue"}, map[string]string{"rack": "a"}
	second.Weight, second.Tags = 5, []string{"live", "settings=" + strings.Repeat("x", 5000)}
	for _, s := range []Server{first, second, other} {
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

func lastPods(t *testing.T, d *director, r *Registry) {
	r.Register("last", server(1, Leaving))
	r.Register("last", server(2, Critical))
	d.follow(d.sourceOf(r, "last", ""))
	d.await("1*1", "")
	r.Register("last", server(2, Passing))
	d.await("2*1", "")
	r.Deregister("last", "web1")
	r.Deregister("last", "web2")
	d.await("", "")
}

// pages gives each server a port, and so a slice, of its own.
func pages(t *testing.T, d *director, r *Registry) {
	var want []string
	for n := byte(1); n <= 30; n++ {
		s := server(n, Passing)
		s.Addr = netip.AddrPortFrom(s.Addr.Addr(), 8000+uint16(n))
		r.Register("pages", s)
		want = append(want, fmt.Sprintf("%d*1", n))
	}
	slices.Sort(want)
	d.follow(d.sourceOf(r, "pages", ""))
	d.await(strings.Join(want, " "), "")
}

func nodes(t *testing.T, d *director, r *Registry) {
	node := func(n int, labels Object) {
		name := fmt.Sprint("node", n)
		o := Object{"apiVersion": "v1", "kind": "Node", "metadata": Object{"name": name, "labels": labels}, "spec": Object{"unschedulable": true}}
		o["status"] = Object{"addresses": []Object{{"type": "Hostname", "address": name}, {"type": "InternalIP", "address": fmt.Sprint("192.0.2.", n)}}}
		r.Apply("/api/v1/nodes/"+name, o)
	}
	const excluded = "node.kubernetes.io/exclude-from-external-load-balancers"
	node(1, Object{excluded: ""})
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
	node(2, Object{})
	node(3, Object{})
	d.await("2*1 3*1", "")
	node(2, Object{excluded: ""})
	d.await("3*1", "")
	node(1, Object{excluded: "false"})
	d.await("1*1 3*1", "")
	node(3, Object{excluded: "true"})
	d.await("1*1", "")
}
