//go:build kernel

package e2e

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// The client must be served after each event. With -failover, the test also measures HAProxy with keepalived.
func TestKernelVRRPOfProxiesSurvivesTheMaster(t *testing.T) {
	t.Run("LuaVS", func(t *testing.T) { startProxyPair(t).troubleMaster() })
	if *inFull {
		t.Run("HAProxy", func(t *testing.T) { startHAProxyPair(t).troubleMaster() })
	}
}

func (p *proxyPair) troubleMaster() {
	p.measure("proxy stops", func(master, backup *director) {
		p.signalProxy(master, syscall.SIGTERM)
		backup.awaitServing()
		p.startProxy(master)
	})
	p.measure("proxy is killed", func(master, backup *director) {
		p.signalProxy(master, syscall.SIGKILL)
		backup.awaitServing()
		if p.isLuaVS() {
			backup.says("has failed", "status")
			eventually(p.t, "the crash is reported", func() bool { return len(backup.vrrp().Missing) == 1 })
		}
		p.startProxy(master)
	})
	p.measure("proxy is frozen for 15 s", p.freezeProxy)
	p.measure("proxy's master yields", p.yield)
	if *inFull {
		p.measureOrdinaryEvents()
	}
	p.measure("proxy is upgraded", func(master, _ *director) {
		p.signalProxy(master, syscall.SIGUSR2)
		if p.isLuaVS() {
			master.luavs.awaitHandOver()
		}
	})
}

// freezeProxy lasts until the backup serves. Measurements have a set time, because keepalived never notices.
func (p *proxyPair) freezeProxy(master, backup *director) {
	defer p.signalProxy(master, syscall.SIGCONT)
	p.signalProxy(master, syscall.SIGSTOP)
	if *inFull {
		time.Sleep(15 * time.Second)
	} else {
		backup.awaitServing()
	}
}

func (p *proxyPair) yield(master, backup *director) {
	if !p.isLuaVS() {
		master.signal(syscall.SIGTERM)
		backup.awaitServing()
		master.startKeepalived()
		return
	}
	// A director that has just been thawed may not be eligible yet.
	eventually(p.t, "the backup is eligible", func() bool { return backup.vrrp().Fit })
	master.luavs.order("yield", "web")
	backup.awaitServing()
	master.luavs.order("resume", "web")
}

// measureOrdinaryEvents adds the rows that other tests cover.
func (p *proxyPair) measureOrdinaryEvents() {
	p.measure("proxy restarts", func(master, _ *director) {
		p.signalProxy(master, syscall.SIGTERM)
		p.startProxy(master)
	})
	p.measure("proxy reloads", func(master, _ *director) {
		if p.isLuaVS() {
			master.luavs.order("reload")
		} else {
			p.signalProxy(master, syscall.SIGUSR2)
		}
	})
	p.measure("proxy's master loses power", func(master, backup *director) {
		master.cut("outer")
		backup.awaitServing()
		p.awaitResponse()
		master.mend("outer")
	})
}

func TestKernelAProxyHoldsAVIPOnlyWhileItRuns(t *testing.T) {
	p := startProxyPair(t)
	master, backup := p.awaitMaster()
	master.expectSecondDaemonRefused()

	// The successor takes longer to start than the backup waits for an advert.
	session := p.openSession()
	letStart := master.installSlowVersion()
	p.signalProxy(master, syscall.SIGUSR2)
	p.awaitAdverts(2 * takeOverAdverts)
	letStart()
	master.luavs.awaitHandOver()
	p.awaitAdverts(takeOverAdverts)
	if moves := backup.vrrp().Moves; backup.holds() || moves > 0 {
		t.Errorf("the upgrade has moved the VIP %d times", moves)
	}
	session.ask()
	session.Close()

	p.openSession()
	master.luavs.order("yield", "web")
	backup.awaitServing()
	eventually(t, "the old master has closed its idle connection", func() bool {
		open := 0
		for _, server := range master.luavs.service().Servers {
			open += int(server.Active)
		}
		return open == 0
	})

	master.luavs.end()
	backup.luavs.end()
	eventually(t, "the VIP of the last director expires", func() bool { return !master.holds() && !backup.holds() })
}

// A successor that gets no state waits for a first server of each virtual server. It must stay
// out of VRRP for that time.
func TestExtendedKernelAFailingSuccessorOfAProxyMovesNoVIP(t *testing.T) {
	p := startProxyPair(t)
	master, backup := p.awaitMaster()
	p.policy("dead.lua", `virtual_server "10.0.0.1:81" { check = check.tcp {}, real_server "192.168.0.1:81" }`)
	eventually(t, "it is served", func() bool { return strings.Contains(master.luavs.logged(), "at=10.0.0.1:81") })
	script := fmt.Sprintf(`export LUAVS_SOCKETS="no-$LUAVS_SOCKETS"; exec /proc/%d/exe "$@"`, os.Getpid())
	if err := os.Rename(master.program("stateless", script), master.installed); err != nil {
		t.Fatal(err)
	}

	p.signalProxy(master, syscall.SIGUSR2)
	eventually(t, "the successor runs", func() bool { return strings.Count(master.luavs.logged(), "msg=running") == 2 })
	p.awaitAdverts(1)
	p.sh("pkill -9 --newest -P %d", master.luavs.cmd.Process.Pid)

	master.luavs.awaitHandOver()
	p.settle()
	if moves := backup.vrrp().Moves; moves > 0 {
		t.Errorf("the VIP has moved %d times", moves)
	}
}

// installSlowVersion replaces the program by one that starts only once the result has been called.
func (d *director) installSlowVersion() (letStart func()) {
	d.t.Helper()
	gate := filepath.Join(d.dir, "gate")
	script := d.program("slow", fmt.Sprintf(`read -r _ <%s; exec /proc/%d/exe "$@"`, gate, os.Getpid()))
	err := cmp.Or(syscall.Mkfifo(gate, 0o600), os.Rename(script, d.installed))
	if err != nil {
		d.t.Fatal(err)
	}
	return func() {
		err := os.WriteFile(gate, []byte("\n"), 0)
		if err != nil {
			d.t.Fatal(err)
		}
	}
}

func (d *daemon) awaitHandOver() {
	d.l.t.Helper()
	eventually(d.l.t, "the successor serves", func() bool {
		return strings.Contains(d.logged(), "another process serves new clients")
	})
}

func (d *director) expectSecondDaemonRefused() {
	d.t.Helper()
	out, err := luavsOn(d.name, "run", "--dataplane", "proxy", "--proxy-vips", "--allow-address", "10.0.0.1",
		"--state", "none", "--listen", filepath.Join(d.dir, "second.sock"), filepath.Join(d.dir, "policies")).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "another luavs") {
		d.t.Errorf("a second daemon: %v\n%s", err, out)
	}
}

// A session is a connection that stays open between requests.
type session struct {
	net.Conn
	t         *testing.T
	responses *bufio.Reader
}

func (p *proxyPair) openSession() session {
	p.t.Helper()
	c, err := p.dialFrom("client")(p.t.Context(), "tcp", proxyPairAddr)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { c.Close() })
	s := session{Conn: c, t: p.t, responses: bufio.NewReader(c)}
	s.ask()
	return s
}

func (s session) ask() {
	s.t.Helper()
	fmt.Fprint(s, "GET / HTTP/1.1\r\nHost: web\r\n\r\n")
	response, err := http.ReadResponse(s.responses, nil)
	if err != nil {
		s.t.Fatalf("the open connection: %v", err)
	}
	io.Copy(io.Discard, response.Body)
}
