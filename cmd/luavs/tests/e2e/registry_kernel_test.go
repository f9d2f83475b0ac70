//go:build kernel

package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"luavs/internal/testkit/registrytest"
)

const poolSize = 30

// TestExtendedKernelRollingReplacement replaces every server of a pool while a client sends requests. Each old server
// really stops, so a request that still reached it would fail.
func TestExtendedKernelRollingReplacement(t *testing.T) {
	for kind, source := range map[registrytest.Kind]string{
		registrytest.Consul:     `source.consul { service = "web", address = %q, roots = %q, token = %q }`,
		registrytest.Kubernetes: `source.kubernetes { service = "default/web", port = "http", server = %q, roots = %q, token = %q }`,
	} {
		t.Run(string(kind), func(t *testing.T) {
			l, r := newLab(t), registrytest.Fake(t, kind)
			pool := startInstances(l, 2*poolSize)
			old, fresh := pool[:poolSize], pool[poolSize:]
			for _, s := range old {
				r.Register("web", s.Server)
			}
			d := l.run(l.policy("web.lua", fmt.Sprintf(`virtual_server "10.10.31.100:80" {
				scheduler = "rr", drain = "1m", check = check.tcp { every = "2s", rise = 1 }, servers_from = `+source+`,
			}`, r.URL, r.Roots, registrytest.Token)))
			for _, s := range old {
				d.awaitRotation(s, true)
			}

			awaitRequests := sendRequests(l)
			for i, s := range old {
				r.Register("web", fresh[i].Server)
				d.awaitRotation(fresh[i], true)
				s.Health = registrytest.Leaving
				r.Register("web", s.Server)
				d.awaitRotation(s, false)
				awaitRequests(2) // the request that was on its way has ended
				s.web.Close()
				r.Deregister("web", s.Name)
			}
			eventually(t, "each new server has had a request", func() bool {
				for _, s := range fresh {
					if s.requests.Load() == 0 {
						return false
					}
				}
				return true
			})
		})
	}
}

// An instance is a web server with an address of its own on the host web1.
type instance struct {
	registrytest.Server
	web      *http.Server
	requests atomic.Int64
}

func startInstances(l *lab, count int) (all []*instance) {
	var commands []string
	for n := range count {
		addr := netip.MustParseAddrPort(fmt.Sprintf("192.168.31.%d:80", 10+n))
		all = append(all, &instance{Server: registrytest.Server{Name: fmt.Sprint("pod", n), Addr: addr}})
		commands = append(commands, fmt.Sprintf("addr add %v/24 dev eth0", addr.Addr()))
	}
	l.ip("-n web1", "%s", strings.Join(commands, "\n"))
	inHost := l.threadsOf("web1")
	for _, s := range all {
		var at net.Listener
		var err error
		if failed := inHost(func() { at, err = net.Listen("tcp", s.Addr.String()) }); failed != nil || err != nil {
			l.t.Fatal(failed, err)
		}
		s.web = &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			s.requests.Add(1)
			fmt.Fprintln(w, s.Name)
		})}
		l.t.Cleanup(func() { s.web.Close() })
		go s.web.Serve(at)
	}
	return all
}

// awaitRotation waits until a server gets new connections, or gets none.
func (d *daemon) awaitRotation(s *instance, want bool) {
	d.l.t.Helper()
	eventually(d.l.t, fmt.Sprintf("%s is in rotation: %v", s.Name, want), func() bool {
		status, err := d.status()
		if err != nil {
			return false
		}
		for _, m := range status.Policies[0].Services[0].Members {
			if m.Addr == s.Addr.String() {
				return (m.Weight > 0) == want
			}
		}
		return !want
	})
}

// sendRequests sends one request after the other until the test ends, and fails the test if one fails. The result waits
// for further requests to end.
func sendRequests(l *lab) (await func(count int64)) {
	var sent atomic.Int64
	var client sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	client.Go(func() {
		for ; ctx.Err() == nil; pauseBetweenRequests() {
			if name, err := l.ask(); err != nil || !strings.HasPrefix(name, "pod") {
				l.t.Errorf("request %d: got %q, %v", sent.Load()+1, name, err)
			}
			sent.Add(1)
		}
	})
	l.t.Cleanup(func() {
		stop()
		client.Wait()
		l.t.Logf("%d requests were sent", sent.Load())
	})
	return func(count int64) {
		want := sent.Load() + count
		eventually(l.t, "the client sends requests", func() bool { return sent.Load() >= want })
	}
}
