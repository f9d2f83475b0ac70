//go:build kernel

package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/doctest"
)

const failoverPage = "how-to/failover.md"

func TestKernelVRRPKeepsConnections(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	policy := p.withSecret(doctest.Snippet(t, failoverPage, "vrrp-policy"))
	p.addServers()
	p.policy("web.lua", policy)
	p.bootBoth()
	master, backup := p.awaitMaster()
	conns := p.connect()
	backup.awaitSynchronised(conns)
	master.luavs.expectNoAlarm()
	backup.luavs.expectNoAlarm() // it has the synchronised connections
	master.signal(syscall.SIGTERM)
	p.expectAlive("master stops", conns, 20)
	master.boot()
	p.roles()
	backup.cut("outer")
	backup.cut("inner")
	p.expectAlive("master loses power", conns, 20)
	backup.mend("inner")
	backup.mend("outer")

	p.policy("web.lua", strings.NewReplacer("  sync", "--sync", "share {", "--share {").Replace(policy))
	p.reload()
	master, backup = p.roles()
	backup.says("exit 0", "fit", "web")
	conns = p.connect()
	master.luavs.awaitResyncs(1) // the kernel would have sent them by then
	master.says("vrrp web, backup", "yield", "web", "--why", "reboot")
	p.expectAlive("without sync", conns, 0)
	master.says("not fit: yielded by root: reboot\nexit 1", "fit")
	master.says("web no longer yields", "resume", "web")
	master.says("vrrp web is ineligible: yielded by root: reboot", "events")
	backup.says(`luavs_vip_master{name="web"} 1`, "status", "--metrics")
	master.luavs.expectNoAlarm()
	backup.luavs.expectNoAlarm()
	backup.says("applies only to this director", "drain", "192.168.0.1")
}

func TestExtendedKernelVRRPServesWhileADirectorBootsWithoutItsToken(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	preferred, other := p.lb[0], p.lb[1]
	tokenOf := func(d *director) string { return filepath.Join(p.dir, "policies", d.name, "token") }
	p.policy("vip.lua", `vrrp "web" { interface = "eth0", id = 51, peers = { "10.0.0.2", "10.0.0.3" }, prefer = "10.0.0.2",
  addresses = { "10.0.0.1", { "192.168.0.254/24", interface = "eth1" } } }`)
	for _, d := range p.lb {
		p.policy(d.name+"/web.lua", fmt.Sprintf(`virtual_server "10.0.0.1:80" {
  check = check.http { path = "/healthz", bearer_file = %q, timeout = "10s" }, real_server "192.168.0.1:80" }`, tokenOf(d)))
	}
	checktest.Write(t, tokenOf(other), []byte("secret"))
	other.boot()
	other.awaitServing()
	other.says("exit 0", "fit")
	conns := p.connect()

	got := p.observe(takeOverAdverts, func() {
		preferred.boot()
		preferred.says("not fit: it cannot check its servers", "fit")
	})

	p.expect("a boot without the token", got, outcome{})
	p.expectAlive("a boot without the token", conns, len(conns))

	checktest.Write(t, tokenOf(preferred), []byte("secret"))
	preferred.awaitServing()
	p.connect()
}

// connect returns 20 connections of the client.
func (p *pair) connect() (all []net.Conn) {
	dial := p.dialFrom("client")
	for range 20 {
		c, err := dial(p.t.Context(), "tcp", "10.0.0.1:80")
		if err != nil || !isAlive(c) || !isAlive(c) {
			p.t.Fatal("the client is not served:", err)
		}
		p.t.Cleanup(func() { c.Close() })
		all = append(all, c)
	}
	return all
}

// awaitSynchronised waits until the kernel of a backup has connections of the master.
func (d *director) awaitSynchronised(all []net.Conn) {
	d.t.Helper()
	eventually(d.t, d.name+" has the connections", func() bool {
		known := d.establishedOn(d.name)
		return !slices.ContainsFunc(all, func(c net.Conn) bool { return !known[c.LocalAddr().String()] })
	})
}

func isAlive(c net.Conn) bool {
	c.SetDeadline(time.Now().Add(20 * time.Second))
	io.WriteString(c, "GET / HTTP/1.1\r\nHost: web\r\n\r\n")
	res, err := http.ReadResponse(bufio.NewReader(c), nil)
	return err == nil && res.Body.Close() == nil
}

func (p *pair) expectAlive(what string, all []net.Conn, want int) {
	p.t.Helper()
	alive := 0
	for _, c := range all {
		if isAlive(c) {
			alive++
		}
	}
	p.t.Logf("| %-28s | %d of %d connections live |", what, alive, len(all))
	if alive != want {
		p.t.Errorf("want %d", want)
	}
}

func TestExtendedKernelVRRPFollowsHealth(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	const service = `local web = virtual_server "10.0.0.1:80" {
		check = check.tcp { every = 2, fall = 3, timeout = 0.3 }, real_server "192.168.0.1:80", real_server "192.168.0.2:80" }
		on("master", function(ev) print(ev.vip.name .. " is " .. ev.vip.state .. " because " .. ev.reason) end) `
	p.policy("web.lua", service+vrrpPolicy(""))
	p.bootBoth()
	master, backup := p.awaitMaster()
	p.expect("master loses its servers", p.observe(0, func() {
		master.cut("inner")
		backup.awaitServing()
		p.roles()
	}), handOver)
	if !regexp.MustCompile(`web is master because \S+ is ineligible`).MatchString(backup.luavs.logged()) {
		t.Error("the policy has not heard why the backup took over")
	}
	master.mend("inner")
	p.policy("web.lua", service+vrrpPolicy(`fit = function() return #web:up() > 0, "none is up" end`))
	p.reload()
	master.says("All is well", "status")
	p.roles()
	p.expect("all servers stop", p.observe(60, func() { p.stop("web1"); p.stop("web2") }), outcome{})
	master.says("PROBLEM this director is ineligible: none is up", "status")
	backup.says("PROBLEM this director is ineligible, but no other has taken over: none is up", "status")

	p.ip("", "link set %s-outer down", backup.name)
	eventually(t, "an unfit director takes what no other has", func() bool { return master.holds() && !backup.holds() })
}

func TestExtendedKernelMoveFromKeepalivedInTwoSteps(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	service, _, _ := strings.Cut(doctest.Snippet(t, failoverPage, "vrrp-policy"), "\n\n")
	conf := doctest.Snippet(t, "migration/keepalived.md", "keepalived-conf")
	p.policy("web.lua", service)
	for _, d := range p.lb {
		d.startLuaVS()
		luavs := p.program(d.name+".sh", fmt.Sprintf(`LUAVS_TEST_MAIN=1 exec /proc/%d/exe "$@" --listen %s`, os.Getpid(), d.luavs.socket))
		d.conf = strings.Replace(conf, "/usr/bin/luavs", "/bin/sh "+luavs, 1)
		d.boot()
	}
	master, backup := p.roles()
	p.connect()
	master.luavs.expectNoAlarm()
	backup.luavs.expectNoAlarm()
	master.cut("inner")
	eventually(t, "keepalived follows luavs fit", backup.holds)
	master.mend("inner")

	backup.luavs.die(syscall.SIGTERM) // both read one directory, and this one is not to move yet
	backup.luavs = p.runOn(backup.name, p.program("web.lua", service))
	for _, d := range []*director{master, backup} {
		p.expect("LuaVS replaces keepalived", p.observe(0, func() {
			d.signal(syscall.SIGTERM)
			d.conf = ""
			p.importPolicy(conf)
			d.luavs.end()
			d.boot()
			p.roles()
		}), takeOver)
	}
	master.says("vrrp web, master", "status")
	p.connect()
}
