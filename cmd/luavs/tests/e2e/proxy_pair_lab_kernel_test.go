//go:build kernel

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/doctest"
)

const proxyPairAddr = "10.0.0.1:80"

// A proxyPair is two directors that run the built-in proxy, or for comparison HAProxy with keepalived.
type proxyPair struct {
	*pair
	haproxy map[*director]*exec.Cmd // nil for LuaVS
}

func newProxyPair(t *testing.T) *proxyPair {
	p := &proxyPair{pair: newPair(t, "10.0.0.1")}
	p.addServers()
	p.lab.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: p.dialFrom("client"),
	}}
	return p
}

// startProxyPair runs the policy of the manual on both directors.
func startProxyPair(t *testing.T) *proxyPair {
	p := newProxyPair(t)
	policy := p.withSecret(doctest.Snippet(t, "reference/proxy.md", "pair"))
	p.policy("web.lua", strings.Replace(policy, "id = 51,", "id = 51, every = "+advertInterval()+",", 1))
	for _, d := range p.lb {
		d.runFlags = []string{"--dataplane", "proxy", "--proxy-vips"}
		d.installed = filepath.Join(p.dir, d.name+"-luavs")
		err := os.Symlink(fmt.Sprintf("/proc/%d/exe", os.Getpid()), d.installed)
		if err != nil {
			t.Fatal(err)
		}
		d.startLuaVS()
	}
	p.settle()
	return p
}

// startHAProxyPair has keepalived look for the process of HAProxy every two seconds, as most guides do.
func startHAProxyPair(t *testing.T) *proxyPair {
	p := newProxyPair(t)
	p.haproxy = map[*director]*exec.Cmd{}
	for i, d := range p.lb {
		d.conf = fmt.Sprintf(`global_defs {
script_user root
}
vrrp_script haproxy {
script "/usr/bin/pkill -0 -F %s"
interval 2
weight 2
}
vrrp_instance web {
interface eth0
virtual_router_id 51
version 3
unicast_peer { 10.0.0.%d }
virtual_ipaddress { 10.0.0.1 }
track_script { haproxy }
}
`, p.pidFile(d), 3-i)
		p.startProxy(d)
		d.startKeepalived()
	}
	p.settle()
	return p
}

func (p *proxyPair) isLuaVS() bool { return p.haproxy == nil }

func (p *proxyPair) pidFile(d *director) string { return filepath.Join(p.dir, d.name+".haproxy.pid") }

func (p *proxyPair) startProxy(d *director) {
	if p.isLuaVS() {
		d.startLuaVS()
		return
	}
	const conf = `listen web
  mode tcp
  bind *:80
  timeout connect 5s
  timeout client 1m
  timeout server 1m
  server web1 192.168.0.1:80 check
  server web2 192.168.0.2:80 check
`
	path := filepath.Join(p.dir, "haproxy.cfg")
	cmd := exec.Command("ip", "netns", "exec", d.name, "/usr/sbin/haproxy", "-W", "-q", "-f", path, "-p", p.pidFile(d))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	err := cmp.Or(os.WriteFile(path, []byte(conf), 0o600), cmd.Start())
	if err != nil {
		p.t.Fatal(err)
	}
	p.haproxy[d] = cmd
	p.t.Cleanup(func() {
		if cmd.ProcessState == nil {
			syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
			cmd.Wait()
		}
	})
}

// signalProxy sends a signal to what forwards the clients, but not to what runs VRRP. It waits for an exit.
func (p *proxyPair) signalProxy(d *director, s syscall.Signal) {
	cmd := p.haproxy[d]
	if p.isLuaVS() {
		cmd = d.luavs.cmd
	}
	pid := cmd.Process.Pid
	if !p.isLuaVS() && s != syscall.SIGUSR2 {
		pid = -pid // HAProxy forwards in a child
	}
	syscall.Kill(pid, s)
	if s == syscall.SIGTERM || s == syscall.SIGKILL {
		cmd.Wait()
	}
}

// settle waits until one director serves the client, and the other has accepted that.
func (p *proxyPair) settle() {
	p.t.Helper()
	p.roles()
	p.awaitResponse()
}

func (p *proxyPair) awaitResponse() {
	p.t.Helper()
	eventually(p.t, "the client gets a response", func() bool {
		_, err := p.askAt(proxyPairAddr)
		return err == nil
	})
}

// measure runs an event on the master. For make bench-failover, it also logs the longest time without a response to a
// client that keeps opening connections.
func (p *proxyPair) measure(what string, event func(master, backup *director)) {
	p.t.Helper()
	master, backup := p.awaitMaster()
	gaps := &responseGaps{last: time.Now()}
	ctx, stop := context.WithCancel(p.t.Context())
	var client sync.WaitGroup
	defer client.Wait()
	defer stop()
	if *inFull {
		client.Go(func() { gaps.sendRequests(ctx, p.lab) })
	}

	event(master, backup)
	p.settle()
	stop()
	client.Wait()
	if *inFull {
		p.t.Logf("| %-28s | gap %5.2f s | %3d requests failed |", what, gaps.longest.Seconds(), gaps.failures)
	}
}

// responseGaps finds the longest time between two responses, and counts the requests without one.
type responseGaps struct {
	mu       sync.Mutex
	last     time.Time
	longest  time.Duration
	failures int
}

const requestInterval = 20 * time.Millisecond

// sendRequests sends each request without waiting for the earlier ones, which may hang.
func (g *responseGaps) sendRequests(ctx context.Context, l *lab) {
	var requests sync.WaitGroup
	defer requests.Wait()
	for ctx.Err() == nil {
		requests.Go(func() {
			_, err := l.askAt(proxyPairAddr)
			g.note(err)
		})
		time.Sleep(requestInterval)
	}
}

func (g *responseGaps) note(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		g.failures++
		return
	}
	g.longest = max(g.longest, time.Since(g.last)-requestInterval)
	g.last = time.Now()
}
