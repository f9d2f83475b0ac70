//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// newSetupsLab returns the NAT network that the page of common setups assumes.
func newSetupsLab(t *testing.T) *lab {
	l := &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}
	l.segment("outer", "eth0", map[string]string{"client": "10.0.0.9/24", "director": "10.0.0.2/24"})
	l.segment("inner", "eth1", map[string]string{"director": "192.168.0.254/24", "web1": "192.168.0.1/24", "web2": "192.168.0.2/24"})
	l.follow("director", "how-to/network.md", "nat-director")
	l.follow("web1", "how-to/network.md", "nat-server")
	l.follow("web2", "how-to/network.md", "nat-server")
	l.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: l.dialFrom("client")}}
	return l
}

// follow runs the marked commands of a page on a host.
func (l *lab) follow(host, page, marker string) {
	l.t.Helper()
	l.sh("ip netns exec %s sh -ec '%s'", host, doctest.Snippet(l.t, page, marker))
}

// runSetup starts the director with a policy of the page, and waits until both servers are in rotation.
func (l *lab) runSetup(policy string) *daemon {
	l.t.Helper()
	d := l.runOn("director", l.policy("setup.lua", policy))
	eventually(l.t, "both servers are in rotation", func() bool {
		return strings.Count(l.sh("ip netns exec director ipvsadm -Sn"), "-m -w 1") == 2
	})
	return d
}

func TestExtendedKernelSetupWithStickySessions(t *testing.T) {
	l := newSetupsLab(t)
	l.start("web1")
	l.start("web2")
	l.follow("director", setupsPage, "sticky-director")
	d := l.runSetup(doctest.Snippet(t, setupsPage, "sticky") + doctest.Snippet(t, setupsPage, "idle"))
	onlyServer := func() (name string) {
		for range 10 {
			got, err := l.askAt("10.0.0.1:80")
			if err != nil || name != "" && got != name {
				t.Fatalf("after %q, got %q, %v", name, got, err)
			}
			name = got
		}
		return name
	}
	first := onlyServer()
	d.order("weight", "192.168.0."+strings.TrimPrefix(first, "web"), "0") // as during a drain
	if onlyServer() == first {
		t.Errorf("the client stays on %s at weight 0", first)
	}
	if got := l.sh("ip netns exec director ipvsadm -L --timeout"); !strings.Contains(got, " 10800 ") {
		t.Errorf("the timeout of TCP is not three hours: %s", got)
	}
}

func TestExtendedKernelSetupWithAFirewallMark(t *testing.T) {
	l := newSetupsLab(t)
	for _, host := range []string{"web1", "web2"} {
		l.start(host)
		var https net.Listener
		var err error
		failed := l.threadsOf(host)(func() { https, err = net.Listen("tcp", ":443") })
		if failed != nil || err != nil {
			t.Fatal(failed, err)
		}
		go l.servers[host].Serve(https)
	}
	l.program("iptables", `exec iptables-legacy "$@"`) // User Mode Linux has no nftables for IPv4.
	t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	l.follow("director", setupsPage, "fwmark-director")
	l.runSetup(doctest.Snippet(t, setupsPage, "fwmark"))

	server, err := l.askAt("10.0.0.1:80")
	if err != nil {
		t.Fatal(err)
	}
	got, err := l.askAt("10.0.0.1:443")
	if got != server {
		t.Errorf("port 80 leads to %s, but port 443 to %q (%v)", server, got, err)
	}

	connections := l.sh("ip netns exec director %s", doctest.Snippet(t, "how-to/troubleshooting.md", "find-client"))
	ip := "192.168.0." + strings.TrimPrefix(server, "web")
	for _, want := range []string{ip + ":80", ip + ":443", "10.0.0.9:0 "} {
		if !strings.Contains(connections, want) {
			t.Errorf("the client's connections lack %q:\n%s", want, connections)
		}
	}
}

func TestExtendedKernelSetupForFTP(t *testing.T) {
	servertest.Installed(t, "vsftpd", "curl")
	l := newSetupsLab(t)
	l.startFTP("web1")
	l.startFTP("web2")
	l.follow("director", setupsPage, "ftp-director")
	d := l.runSetup(strings.Replace(doctest.Snippet(t, setupsPage, "ftp"), "check =", `scheduler = "rr", check =`, 1)) // each server in turn
	for _, mode := range []string{"--epsv", "--disable-epsv --no-ftp-skip-pasv-ip", "--ftp-port -", "--ftp-port - --disable-eprt"} {
		got := l.sh("for i in 1 2; do ip netns exec client curl -sS -m 20 %s ftp://10.0.0.1/name; done", mode)
		if !strings.Contains(got, "web1") || !strings.Contains(got, "web2") {
			t.Errorf("%s: got %q, want the files of both servers", mode, got)
		}
	}
	d.expectNoAlarm()
}

// startFTP runs vsftpd on a host. Its file "name" has the name of the host.
func (l *lab) startFTP(host string) {
	s := servertest.New(l.t, servertest.Root)
	for _, path := range []string{s.Dir, s.Write("name", host)} {
		if err := os.Chmod(path, 0o555); err != nil {
			l.t.Fatal(err)
		}
	}
	s.Mkdir("empty")
	conf := s.Write("vsftpd.conf", `listen=YES
background=NO
anonymous_enable=YES
ftp_username=daemon
anon_root=DIR
secure_chroot_dir=DIR/empty
connect_from_port_20=YES
seccomp_sandbox=NO
isolate=NO
isolate_network=NO
`)
	dial := l.dialFrom(host)
	s.Start("vsftpd", fmt.Sprintf("/bin/ip netns exec %s /usr/sbin/vsftpd %s", host, conf), func() error {
		c, err := dial(l.t.Context(), "tcp", "127.0.0.1:21")
		if err != nil {
			return err
		}
		return c.Close()
	})
}

func TestExtendedKernelSetupOfAPair(t *testing.T) {
	p := newPair(t, "10.0.0.1")
	p.addServers()
	p.policy("web.lua", p.withSecret(doctest.Snippet(t, failoverPage, "vrrp-policy")))
	p.bootBoth()
	master, backup := p.awaitMaster()
	conns := p.connect()
	backup.awaitSynchronised(conns)
	master.cut("outer")
	master.cut("inner")
	p.expectAlive("master loses power", conns, len(conns))
}
