//go:build kernel

package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/cmd/luavs/cli"
	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
)

const stickOnDst = "stick-table type ip size 1\nstick on dst"

// haproxyBackends are directives, and the options of the servers web1 to web3.
var haproxyBackends = []struct {
	directives string
	options    [3]string
}{
	{"balance roundrobin", [3]string{"maxconn 100"}},
	{"balance static-rr", [3]string{"on-marked-down shutdown-sessions"}},
	{"balance first", [3]string{"", "weight 5"}},
	{"balance first\ndefault-server on-marked-down shutdown-sessions", [3]string{"backup"}},
	{"", [3]string{"", "backup", "backup"}},
	{"option allbackups", [3]string{"", "backup", "backup"}},
	{"default-server backup", [3]string{}},
	{"", [3]string{"", "weight 0", "backup"}},
	{"default-server on-marked-down shutdown-sessions", [3]string{"on-marked-up shutdown-backup-sessions", "backup", "backup"}},
	{stickOnDst, [3]string{}},
	{stickOnDst + "\nbalance first", [3]string{}},
	{stickOnDst + "\nbalance leastconn\ndefault-server on-marked-down shutdown-sessions", [3]string{"", "", "weight 5"}},
	{stickOnDst, [3]string{"", "", "weight 5"}},
	{stickOnDst, [3]string{"", "backup", "backup"}},
	{stickOnDst, [3]string{"", "backup non-stick", "backup non-stick"}},
	{"stick-table type integer size 1\nstick on int(1)\ndefault-server backup", [3]string{}},
	{"stick-table type ip size 1k expire 1h\nstick on src\ndefault-server on-marked-down shutdown-sessions", [3]string{"", "backup", "backup"}},
}

// The director has an address for each of the two balancers, with a port for each backend. The servers use that
// port too: under NAT, connections from one client port to two backends would otherwise collide.
const (
	luavsIP, haproxyIP = "10.10.31.100", "10.10.31.101"
	firstBackendPort   = 7000
)

// TestExtendedKernelImportBalancesLikeHAProxy fails and recovers servers behind HAProxy and behind the imported policy.
// After each step, new clients must reach the same servers, and the same sessions must still be open. A server
// fails only its check, as a demoted database does, so that sessions can survive.
func TestExtendedKernelImportBalancesLikeHAProxy(t *testing.T) {
	l := newLab(t)
	l.sh("sysctl -qw net.ipv4.vs.expire_nodest_conn=1; ip addr add %s/24 dev to-client", haproxyIP)
	for name := range web {
		for i := range haproxyBackends {
			l.serveName(name, firstBackendPort+i)
		}
		l.start(name)
	}
	stats := l.runHAProxy(backendsAt(haproxyIP))
	d := l.run(l.importPolicy(backendsAt(luavsIP)))
	dial := l.dialFrom("client")
	clientOf := func(ip string, backend int) *sessionClient {
		addr := fmt.Sprintf("%s:%d", ip, firstBackendPort+backend)
		return &sessionClient{t: t, open: map[string]net.Conn{}, dial: func() (net.Conn, error) { return dial(t.Context(), "tcp", addr) }}
	}
	var ofHAProxy, ofLuaVS []*sessionClient
	for i := range haproxyBackends {
		ofHAProxy, ofLuaVS = append(ofHAProxy, clientOf(haproxyIP, i)), append(ofLuaVS, clientOf(luavsIP, i))
	}

	steps := []string{
		"begin", "fail web1", "restart", "recover web1", "restart", "fail web2", "fail web1",
		"recover web2", "recover web1", "fail web3", "recover web3",
	}
	for n, step := range steps {
		switch action, name, _ := strings.Cut(step, " "); action {
		case "fail":
			l.stop(name)
		case "recover":
			l.start(name)
		case "restart": // of LuaVS alone, which must change nothing
			d.restart(syscall.SIGKILL)
		}
		eventually(t, "both have noticed: "+step, func() bool { return l.haproxyKnowsHealth(stats) && d.knowsHealth() })
		for i, backend := range haproxyBackends {
			want := ofHAProxy[i].experience(n)
			servertest.Await(t, func() error { // the kernel follows the status
				got := ofLuaVS[i].experience(n)
				return servertest.Want(got == want, "steps %q with %q:\nHAProxy: %s\nLuaVS:   %s", steps[:n+1], backend, want, got)
			})
		}
	}
}

// backendsAt returns a configuration with haproxyBackends on an address.
func backendsAt(ip string) string {
	conf := "defaults\ntimeout connect 20s\ntimeout check 20s\ntimeout client 10m\ntimeout server 10m\n" +
		"default-server check port 80 inter 500ms fall 2 rise 1\n"
	for i, backend := range haproxyBackends {
		conf += fmt.Sprintf("listen case%d\nbind %s:%d\n%s\n", i, ip, firstBackendPort+i, backend.directives)
		for n, options := range backend.options {
			name := fmt.Sprint("web", n+1)
			conf += fmt.Sprintf("server %s %s:%d %s\n", name, ipOf(name), firstBackendPort+i, options)
		}
	}
	return conf
}

// serveName makes a host reply to each line with its name.
func (l *lab) serveName(name string, port int) {
	var at net.Listener
	var err error
	if failed := l.threadsOf(name)(func() { at, err = net.Listen("tcp", fmt.Sprint(":", port)) }); failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	l.t.Cleanup(func() { at.Close() })
	go func() {
		for {
			c, err := at.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				for in := bufio.NewScanner(c); in.Scan(); {
					fmt.Fprintln(c, name)
				}
			}()
		}
	}()
}

// runHAProxy starts HAProxy on the director, and returns the path of its stats socket.
func (l *lab) runHAProxy(conf string) (stats string) {
	stats = filepath.Join(l.dir, "stats")
	path := l.policy("haproxy.cfg", "global\nnbthread 1\nmaxconn 400\nstats socket "+stats+"\n"+conf)
	cmd := exec.Command("/usr/sbin/haproxy", "-q", "-db", "-f", path)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		l.t.Fatalf("HAProxy (apt-get install haproxy): %v", err)
	}
	l.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	return stats
}

// importPolicy imports a configuration that needs no decision, and returns the path of the policy.
func (l *lab) importPolicy(conf string) string {
	var policy, notes bytes.Buffer
	if code := run([]string{"import", l.policy("imported.cfg", conf)}, &policy, &notes); code != cli.ExitOK {
		l.t.Fatalf("luavs import: exit code %d\n%s", code, &notes)
	}
	return l.policy("imported.lua", policy.String())
}

// haproxyKnowsHealth reports whether exactly the web servers that run are fully up in all backends.
func (l *lab) haproxyKnowsHealth(stats string) bool {
	c, err := net.Dial("unix", stats)
	if err != nil {
		return false
	}
	defer c.Close()
	fmt.Fprintln(c, "show stat")
	text, _ := io.ReadAll(c)
	const nameColumn, statusColumn = 1, 17
	agreeing := 0
	for line := range strings.Lines(string(text)) {
		row := strings.Split(line, ",")
		if len(row) <= statusColumn || web[row[nameColumn]] == "" {
			continue
		}
		status, runs := row[statusColumn], l.servers[row[nameColumn]] != nil
		if runs && (status == "UP" || status == "DRAIN") || !runs && status == "DOWN" {
			agreeing++
		}
	}
	return agreeing == len(haproxyBackends)*len(web)
}

// knowsHealth reports whether exactly the web servers that run are up in all virtual servers.
func (d *daemon) knowsHealth() bool {
	status, err := d.status()
	if err != nil {
		return false
	}
	for _, service := range status.Policies[0].Services {
		if !service.Settled {
			return false
		}
		for _, s := range service.Servers {
			if (s.State == model.StateUp) != (d.l.servers[s.Name] != nil) {
				return false
			}
		}
	}
	return true
}

// A sessionClient uses one backend of one balancer.
type sessionClient struct {
	t    *testing.T
	dial func() (net.Conn, error)
	open map[string]net.Conn // by the step that opened it and its server
}

// experience returns the servers that new connections reach, and the earlier sessions that still work. It keeps
// a session with each of those servers open.
func (c *sessionClient) experience(step int) string {
	prefix := fmt.Sprint(step, ":")
	maps.DeleteFunc(c.open, func(key string, conn net.Conn) bool { return strings.HasPrefix(key, prefix) || askName(conn) == "" })
	survivors := slices.Sorted(maps.Keys(c.open))
	reached := map[string]net.Conn{}
	for range len(web) + 1 {
		conn, err := c.dial()
		if err != nil {
			return err.Error()
		}
		c.t.Cleanup(func() { conn.Close() })
		name := askName(conn)
		if reached[name] != nil {
			conn.Close()
			continue
		}
		reached[name] = conn
		c.open[prefix+name] = conn
	}
	return fmt.Sprintf("new clients reach %q, open sessions are %v", slices.Sorted(maps.Keys(reached)), survivors)
}

// askName returns the name of the server of a session, or "" if it is closed.
func askName(conn net.Conn) string {
	conn.SetDeadline(time.Now().Add(clientTimeout))
	fmt.Fprintln(conn)
	name, _ := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(name)
}
