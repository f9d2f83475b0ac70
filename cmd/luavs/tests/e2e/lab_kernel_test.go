//go:build kernel

package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// lab is the network of examples/web-nat. The test runs on the director. The other hosts are network
// namespaces:
//
//	client 10.10.31.1 ── 10.10.31.100 director 192.168.31.1 ─┬─ web1 192.168.31.101
//	                                                         ├─ web2 192.168.31.102
//	                                                         └─ web3 192.168.31.103
type lab struct {
	t        *testing.T
	dir      string
	servers  map[string]*http.Server // by host
	client   *http.Client
	launches int // of daemons

	// crowdRounds counts the calls of askAll.
	crowdRounds int
}

const vipAddr = "10.10.31.100:80"

// clientTimeout is when a client gives up a request. It is not for waits of the test.
const clientTimeout = 5 * time.Second

// web gives the number in the address of each web server, spare that of those
// that are there only if a test has them join.
var (
	web   = map[string]string{"web1": "101", "web2": "102", "web3": "103"}
	spare = map[string]string{"web4": "104", "sorry": "109"}
)

// ipOf returns the address of a web server.
func ipOf(name string) string {
	if number, ok := spare[name]; ok {
		return "192.168.31." + number
	}
	return "192.168.31." + web[name]
}

func hostOf(addr string) string {
	for _, all := range []map[string]string{web, spare} {
		for name := range all {
			if addr == ipOf(name)+":80" {
				return name
			}
		}
	}
	return addr
}

func newLab(t *testing.T) *lab {
	t.Helper()
	l := &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}
	l.loadIPVS()
	l.sysctl("net.ipv4.ip_forward", 1)
	// These are as in a kernel that has just started.
	l.sysctl("net.ipv4.vs.expire_nodest_conn", 0)
	l.sysctl("net.ipv4.vs.expire_quiescent_template", 0)
	// A bridge without an address of its own takes the lowest of its ports, and loses it when that server is cut off.
	l.ip("", "link add inner address 02:00:00:00:31:01 up type bridge\naddr add 192.168.31.1/24 dev inner")
	t.Cleanup(func() { l.ip("", "link del inner") })
	l.host("client", "10.10.31.1/24", "10.10.31.100", "addr add 10.10.31.100/24 dev to-client")
	for name := range web {
		l.join(name)
	}
	l.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: l.dialFrom("client"),
	}}
	t.Cleanup(l.clearIPVS)
	return l
}

// sysctl changes a setting of the director.
func (l *lab) sysctl(name string, value int) {
	l.t.Helper()
	if err := os.WriteFile("/proc/sys/"+strings.ReplaceAll(name, ".", "/"), fmt.Append(nil, value), 0); err != nil {
		l.t.Fatal(err)
	}
}

// join creates the host of a web server.
func (l *lab) join(name string) {
	l.t.Helper()
	l.host(name, ipOf(name)+"/24", "192.168.31.1", "link set to-"+name+" master inner")
}

// host creates a network namespace with an address, linked to the director. attach is an ip command for the
// director's end of that link.
func (l *lab) host(name, addr, gateway, attach string) {
	l.t.Helper()
	// The link goes first: the kernel takes its time with a namespace.
	l.t.Cleanup(func() { l.ip("", "link del to-%[1]s\nnetns del %[1]s", name) })
	l.ip("", `netns add %[1]s
link add to-%[1]s type veth peer name eth0 netns %[1]s
link set to-%[1]s up
%[2]s`, name, attach)
	l.ip("-n "+name, `link set lo up
addr add %s dev eth0
link set eth0 up
route add default via %s`, addr, gateway)
}

// segment creates a network, and connects hosts to it with a device that has an address. It creates the
// hosts that do not exist.
func (l *lab) segment(name, device string, addrs map[string]string) {
	l.t.Helper()
	create := fmt.Sprintf("link add %s up type bridge\n", name)
	remove := fmt.Sprintf("link del %s\n", name)
	for host := range addrs {
		if _, err := os.Stat("/run/netns/" + host); err != nil {
			create += fmt.Sprintf("netns add %s\n", host)
			remove += fmt.Sprintf("netns del %s\n", host)
		}
		create += fmt.Sprintf("link add %[1]s-%[2]s master %[2]s up type veth peer name %[3]s netns %[1]s\n", host, name, device)
		// As in host, the link goes first.
		remove = fmt.Sprintf("link del %s-%s\n", host, name) + remove
	}
	l.t.Cleanup(func() { l.ip("", "%s", remove) })
	l.ip("", "%s", create)
	for host, addr := range addrs {
		l.ip("-n "+host, "link set lo up\naddr add %s dev %[2]s\nlink set %[2]s up", addr, device)
	}
}

// ip runs several ip commands, one on each line, in one process. In a guest of User Mode Linux, a
// process takes longer than all the commands.
func (l *lab) ip(options, commands string, args ...any) {
	l.t.Helper()
	batch := fmt.Sprintf(commands, args...)
	cmd := exec.Command("ip", strings.Fields(options+" -batch -")...)
	cmd.Stdin = strings.NewReader(batch + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		l.t.Fatalf("ip %s: %s: %v\n%s", options, batch, err, out)
	}
}

// sh runs a script on the director, and returns its output.
func (l *lab) sh(script string, args ...any) string {
	l.t.Helper()
	script = fmt.Sprintf(script, args...)
	out, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		l.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// start starts a web server on a host, which replies with the name of the host. It runs in this process:
// to start another one takes long in User Mode Linux.
func (l *lab) start(name string) {
	l.t.Helper()
	var at net.Listener
	var err error
	if failed := l.threadsOf(name)(func() { at, err = net.Listen("tcp", ":80") }); failed != nil || err != nil {
		l.t.Fatal(failed, err)
	}
	srv := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, name) })}
	l.servers[name] = srv
	l.t.Cleanup(func() { srv.Close() })
	go srv.Serve(at)
}

// stop stops the web server of a host, if it runs.
func (l *lab) stop(name string) {
	if srv := l.servers[name]; srv != nil {
		srv.Close()
		delete(l.servers, name)
	}
}

// ask sends a request from the client to the virtual server, and returns the name of the server that
// replied.
func (l *lab) ask() (string, error) { return l.askAt(vipAddr) }

// askAt sends a request to another virtual server.
func (l *lab) askAt(addr string) (string, error) {
	res, err := l.client.Get("http://" + addr + "/")
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, 1024))
	return strings.TrimSpace(string(body)), err
}

// askMany sends n requests, and returns how many each web server got. None may fail.
func (l *lab) askMany(n int) map[string]int {
	l.t.Helper()
	answered := map[string]int{}
	for i := range n {
		name, err := l.ask()
		if err != nil {
			l.t.Fatalf("request %d of %d: %v\n%s", i+1, n, err, l.sh("ipvsadm -Ln"))
		}
		answered[name]++
	}
	return answered
}

// policy replaces a policy file atomically, as an editor does, and returns its path.
func (l *lab) policy(name, text string) string {
	l.t.Helper()
	path := filepath.Join(l.dir, "policies", name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		l.t.Fatal(err)
	}
	if err := os.WriteFile(path+"~", []byte(text), 0o644); err != nil {
		l.t.Fatal(err)
	}
	if err := os.Rename(path+"~", path); err != nil {
		l.t.Fatal(err)
	}
	return path
}

// program writes an executable shell script, and returns its path.
func (l *lab) program(name, script string) string {
	l.t.Helper()
	path := filepath.Join(l.dir, name)
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
		l.t.Fatal(err)
	}
	return path
}

// eventually is [servertest.Await] for a condition without an error. A failure shows the IPVS table, and each daemon
// adds its log.
func eventually(t *testing.T, what string, so func() bool) {
	t.Helper()
	err := servertest.Poll(servertest.Patience, nil, func() error { return servertest.Want(so(), "not so: %s", what) })
	if err != nil {
		table, _ := exec.Command("ipvsadm", "-Ln").CombinedOutput()
		t.Fatalf("%v\n%s", err, table)
	}
}
