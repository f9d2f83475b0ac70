//go:build kernel

package e2e

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
)

// failback is a policy with a port and additional fields. web2 serves until web1 is reported up.
const failback = `
local web1, web2 = "192.168.31.101:%[1]d", "192.168.31.102:%[1]d"
virtual_server "10.10.31.100:%[1]d" {
  real_server(web1) { check = check.ttl { ttl = "1h" } }, %[2]s
}`

const withBackup = `real_server(web2), policy = policy.standard { backups = { web2 } },`

const withSorry = `policy = policy.standard { sorry_server = web2 },`

// A deselection is a policy under which web1 takes over from web2, and what a client of web2 must notice.
type deselection struct {
	fields string
	expire int // net.ipv4.vs.expire_nodest_conn
	client func(*daemon, *visitor, *tableHistory)
}

func TestKernelDeselectedServerLeavesNoClientHanging(t *testing.T) {
	deselect(t, []deselection{
		{withBackup, 0, finishes},
		{withBackup + `persistence = "5m"`, 1, reconnectsLater},
		{withBackup + `drain = 0`, 1, reconnects},
	})
}

func TestExtendedKernelDeselectionByOtherPolicies(t *testing.T) {
	deselect(t, []deselection{
		{withSorry, 0, finishes},
		{`real_server(web2), policy = policy.blue_green { blue = { web1 }, green = { web2 }, active = "blue", fall_back = true }`, 1, reconnectsLater},
		{withSorry + `persistence = "5m"`, 1, reconnects},
		{`real_server(web2), policy = policy.primary { roles = false, failback = true }`, 1, reconnects},
	})
}

func deselect(t *testing.T, cases []deselection) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	h := l.history()
	for _, tt := range cases {
		t.Log(tt.fields)
		l.sh("ipvsadm -C; rm -rf %s/state; sysctl -qw net.ipv4.vs.expire_nodest_conn=%d", l.dir, tt.expire)
		d := l.run(l.policy("web.lua", fmt.Sprintf(failback, 80, tt.fields)))
		d.order("report", "192.168.31.101:80", "fail")
		l.weighs("web2=1")
		v := l.visit()
		h.news()
		d.order("report", "192.168.31.101:80", "pass")
		tt.client(d, v, h)
		v.leave()
		d.end()
	}
}

// finishes is a client whose server stays for it, without a deadline.
func finishes(d *daemon, v *visitor, _ *tableHistory) {
	l := d.l
	l.weighs("web1=1 web2=0")
	d.restart(syscall.SIGTERM)
	d.awaitResyncs(1)
	if until := d.awaitDrain("web2", 1).Until; !until.IsZero() {
		l.t.Errorf("the client is to be cut off at %v", until)
	}
	l.stay(v)
	if got := l.askMany(5); got["web1"] != 5 {
		l.t.Errorf("new clients reached %v, want web1", got)
	}
	v.leave()
	l.weighs("web1=1")
}

// reconnects is a client whose server is removed without a drain.
func reconnects(d *daemon, v *visitor, h *tableHistory) {
	expectReconnection(d.l, v)
	for _, m := range h.news() {
		if weightIn(m.Table, "web2") == 0 {
			d.l.t.Errorf("web2 drained after the request to %s", m.Request)
		}
	}
}

// reconnectsLater is a client whose server drains until a deadline.
func reconnectsLater(d *daemon, v *visitor, _ *tableHistory) {
	if d.awaitDrain("web2", 1).Until.IsZero() {
		d.l.t.Fatal("the drain has no deadline")
	}
	d.l.stay(v)
	expectReconnection(d.l, v)
}

func expectReconnection(l *lab, v *visitor) {
	l.weighs("web1=1")
	if name, err := v.ask(); name != "web1" {
		l.t.Errorf("the client got %q, %v; want it to reconnect to web1", name, err)
	}
}

func TestKernelDeselectedServerKeepsItsFlowsUntilTheyCanMove(t *testing.T) {
	l := newLab(t)
	l.sh("ipvsadm -C; sysctl -qw net.ipv4.vs.expire_nodest_conn=0")
	l.answerDatagrams("web1")
	l.answerDatagrams("web2")
	d := l.run(l.policy("dns.lua", fmt.Sprintf(failback, 53, withBackup+`protocol = "udp"`)))
	d.order("report", "192.168.31.101:53", "fail")
	eventually(t, "the backup serves", func() bool { return strings.Contains(l.rules(), "102:53") })
	known := l.flowTo("web2")
	d.order("report", "192.168.31.101:53", "pass")
	eventually(t, "new clients reach web1", func() bool { return exchange(t, l.flow()) == "web1" })
	d.awaitResyncs(1)
	if name := exchange(t, known); name != "web2" {
		t.Fatalf("%q replied to the known client, want web2", name)
	}
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	eventually(t, "the known client moves", func() bool { return exchange(t, known) == "web1" })
}
