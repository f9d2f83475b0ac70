//go:build kernel

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// draining is a policy with two healthy web servers, whose connections may finish when they are
// removed. Its deadline is beyond the patience of a test, so only the last connection can end a drain.
const draining = `
virtual_server "10.10.31.100:80" {
  scheduler = "rr", drain = "1h", %s
  check = check.http { path = "/", every = "1s", timeout = "900ms", rise = 1, fall = 3 },
  real_server "192.168.31.101:80" { weight = 3 },
  real_server "192.168.31.102:80",
}`

// drainLab starts both web servers and the daemon, with that policy and an additional field.
func drainLab(t *testing.T, field string) (*lab, *daemon) {
	t.Helper()
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	d := l.run(l.policy("web.lua", fmt.Sprintf(draining, field)))
	l.weighs("web1=3 web2=1")
	return l, d
}

func TestKernelDrain(t *testing.T) {
	l, d := drainLab(t, "")
	visitors := l.visitors(10, "web1")

	// They stay where they are; others go elsewhere.
	d.order("drain", "192.168.31.101:80", "--why", "new disks")
	l.expectWeights("web1=0 web2=1")
	d.awaitDrain("web1", len(visitors))
	if got := l.askMany(20); got["web2"] != 20 {
		t.Errorf("new connections came to %v, want web2 alone", got)
	}
	l.stay(visitors...)

	// The last connection keeps the server in the table, and luavs drain --wait waiting.
	for _, v := range visitors[1:] {
		v.leave()
	}
	d.awaitDrain("web1", 1)
	waited := make(chan string, 1)
	go func() { waited <- d.output("drain", "192.168.31.101:80", "--wait") }()
	d.awaitResyncs(1)
	l.stay(visitors[0])
	if len(waited) > 0 {
		t.Fatalf("luavs drain --wait has returned early: %s", <-waited)
	}
	visitors[0].leave()
	eventually(t, "luavs drain --wait returns", func() bool { return len(waited) > 0 })
	if out := <-waited; !strings.HasSuffix(out, "exit 0") {
		t.Errorf("luavs drain --wait: %s", out)
	}
	l.expectWeights("web2=1")

	d.order("resume", "192.168.31.101:80")
	l.weighs("web1=3 web2=1")
}

func TestKernelDrainDeadline(t *testing.T) {
	l, d := drainLab(t, "")
	visitors := l.visitors(3, "web1")

	// A resume leaves them where they are.
	d.order("drain", "192.168.31.101:80", "--deadline", "1h")
	d.awaitDrain("web1", len(visitors))
	d.order("resume", "192.168.31.101:80")
	l.weighs("web1=3 web2=1")
	l.stay(visitors...)

	d.order("drain", "192.168.31.101:80", "--deadline", "1h")
	l.stay(visitors...)
	d.order("drain", "192.168.31.101:80", "--deadline", "1s", "--wait")
	l.expectWeights("web2=1")
	for i, v := range visitors {
		v.http.Timeout = time.Second // a late reply would not matter
		if name, err := v.ask(); err == nil && v.dials == 1 {
			t.Errorf("visitor %d is still served by %s", i, name)
		}
	}

	// What is cut off is met with silence, or at the sysctl's will with a reset:
	// then a client connects to another server at once.
	d.order("resume", "192.168.31.101:80")
	l.weighs("web1=3 web2=1")
	visitors = l.visitors(3, "web1")
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1")
	d.order("drain", "192.168.31.101:80", "--deadline", "0s", "--wait")
	for i, v := range visitors {
		if name, err := v.ask(); err != nil || name != "web2" || v.dials != 2 || !strings.Contains(v.end(), "reset by peer") {
			t.Errorf("visitor %d was served by %q, %v, over connection %d; the one before ended with %s", i, name, err, v.dials, v.end())
		}
	}
}

// TestKernelDrainSurvivesRestarts checks that a drain keeps its connections and its deadline over
// restarts, and while no daemon runs.
func TestKernelDrainSurvivesRestarts(t *testing.T) {
	l, d := drainLab(t, "")
	visitors := l.visitors(3, "web1")
	d.order("drain", "192.168.31.101:80", "--deadline", "1h")
	deadline := d.awaitDrain("web1", len(visitors)).Until
	h := l.history()
	for _, how := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		d.die(how)
		l.stay(visitors...)
		d.again()
		d.settled()
		if got := d.awaitDrain("web1", len(visitors)).Until; !got.Equal(deadline) {
			t.Errorf("after %v the deadline is %v, want %v", how, got, deadline)
		}
		l.stay(visitors...)
		if got := l.askMany(5); got["web2"] != 5 {
			t.Errorf("after %v new connections came to %v, want web2 alone", how, got)
		}
		h.quiet(fmt.Sprintf("over a restart by %v", how))
	}

	// A deadline that passes while there is no daemon is over when there is one.
	const short = 3 * time.Second
	d.order("drain", "192.168.31.101:80", "--deadline", short.String())
	deadline = time.Now().Add(short)
	d.die(syscall.SIGKILL)
	eventually(t, "the deadline has passed", func() bool { return time.Now().After(deadline) })
	d.again()
	l.weighs("web2=1")
}

// TestExtendedKernelDrainingServerFailsItsCheck has a program that reports "not ready" as soon as it begins to
// stop, and serves its connections to the end.
func TestExtendedKernelDrainingServerFailsItsCheck(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	d := l.run(l.policy("web.lua", `
virtual_server "10.10.31.100:80" {
  scheduler = "rr", drain = "1h",
  check = check.ttl { ttl = "10m" },
  real_server "192.168.31.101:80" { weight = 3 },
  real_server "192.168.31.102:80",
}`))
	d.order("report", "192.168.31.101:80", "pass")
	d.order("report", "192.168.31.102:80", "pass")
	l.weighs("web1=3 web2=1")
	visitors := l.visitors(5, "web1")
	d.order("drain", "192.168.31.101:80", "--why", "new version")
	d.order("report", "192.168.31.101:80", "fail", "not ready")
	d.awaitResyncs(1)
	l.stay(visitors...)
	l.weighs("web1=0 web2=1")
	if got := l.askMany(20); got["web2"] != 20 {
		t.Errorf("new connections came to %v, want web2 alone", got)
	}
	for _, v := range visitors {
		v.leave()
	}
	l.weighs("web2=1")
}

func TestExtendedKernelDrainOfRemovedPolicy(t *testing.T) {
	l := newLab(t)
	l.start("web1")
	l.start("web2")
	l.policy("other.lua", `virtual_server "10.10.31.100:8080" { real_server "192.168.31.101:80" }`)
	path := l.policy("web.lua", fmt.Sprintf(draining, ""))
	l.run(filepath.Dir(path))
	l.weighs("web1=3 web2=1")
	visitors := append(l.visitors(3, "web1"), l.visitors(3, "web2")...)

	// A server that is taken out of the file.
	l.policy("web.lua", strings.Replace(fmt.Sprintf(draining, ""), `real_server "192.168.31.102:80",`, "", 1))
	l.weighs("web1=3 web2=0")
	l.stay(visitors...)

	// The whole file.
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	l.weighs("web1=0 web2=0")
	l.stay(visitors...)

	// It is put back, and removed for good.
	l.policy("web.lua", fmt.Sprintf(draining, ""))
	l.weighs("web1=3 web2=1")
	l.stay(visitors...)
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	l.weighs("web1=0 web2=0")
	for _, v := range visitors[:3] {
		v.leave()
	}
	l.weighs("web2=0")
	l.stay(visitors[3:]...)
	for _, v := range visitors[3:] {
		v.leave()
	}
	eventually(t, "the service is deleted", func() bool {
		return !strings.Contains(l.rules(), vipAddr+" ")
	})
}

func TestKernelDrainWithPersistence(t *testing.T) {
	l, d := drainLab(t, `persistence = 300,`)
	server := l.visit().server // whose open connection keeps the drain from its end
	const hint = "net.ipv4.vs.expire_quiescent_template=1"
	if said := d.order("drain", "192.168.31."+web[server]+":80"); !strings.Contains(said, hint) {
		t.Errorf("luavs drain said %q, want also %q", said, hint)
	}
	d.awaitDrain(server, 1)
	if got := l.askMany(20); got[server] != 20 {
		t.Errorf("a known client was sent to %v, want %s still", got, server)
	}
	l.sh("sysctl -qw net.ipv4.vs.expire_quiescent_template=1")
	if got := l.askMany(20); got[server] > 0 {
		t.Errorf("with the sysctl a known client was sent to %v, want not to %s", got, server)
	}
}

func TestKernelDrainWaitsForSessions(t *testing.T) {
	l, d := drainLab(t, `persistence = 300,`)
	visitor := l.visit()
	visitor.leave()
	server := "192.168.31." + web[visitor.server] + ":80"

	d.order("drain", server, "--sessions")
	d.awaitResyncs(2)

	if got := d.awaitDrain(visitor.server, 0).Sessions; got != 1 {
		t.Errorf("the drain waits for %d sessions, want 1", got)
	}
	if got := l.askMany(5); got[visitor.server] != 5 {
		t.Errorf("a known client was sent to %v, want %s still", got, visitor.server)
	}
	d.order("drain", server, "--deadline", "1s", "--wait")
	if got := l.askMany(5); got[visitor.server] > 0 {
		t.Errorf("after the deadline a known client was sent to %v, want not to %s", got, visitor.server)
	}
}
