//go:build kernel

package e2e

import (
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// TestExtendedKernelNetworkPage sets up a director and two servers as docs/how-to/network.md says, for each way of
// forwarding. A client must get answers from both servers.
//
//	client 10.0.0.9 ─┬─ 10.0.0.2 director 192.168.0.254 ─┬─ web1 192.168.0.1
//	                 └─ 10.0.0.253 router 192.168.0.253 ─┴─ web2 192.168.0.2
func TestExtendedKernelNetworkPage(t *testing.T) {
	for _, method := range []string{"nat", "dr", "tunnel"} {
		t.Run(method, func(t *testing.T) { followNetworkPage(t, method) })
	}
}

// followNetworkPage creates new hosts for one method. IPVS connections outlive their virtual server and keep its
// method, so a client that reused a port of the previous method would fail.
func followNetworkPage(t *testing.T, method string) {
	l := &lab{t: t, dir: t.TempDir(), servers: map[string]*http.Server{}}
	l.segment("outer", "eth0", map[string]string{"client": "10.0.0.9/24", "director": "10.0.0.2/24", "router": "10.0.0.253/24"})
	l.segment("inner", "eth1", map[string]string{
		"director": "192.168.0.254/24", "router": "192.168.0.253/24", "web1": "192.168.0.1/24", "web2": "192.168.0.2/24",
	})
	l.sh("ip netns exec router sysctl -qw net.ipv4.ip_forward=1")
	servers := map[string]string{"web1": "192.168.0.1", "web2": "192.168.0.2"}
	for name := range servers {
		l.start(name)
		l.ip("-n "+name, "route add default via 192.168.0.253") // the usual router
	}
	l.client = &http.Client{Timeout: clientTimeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: l.dialFrom("client")}}

	director := doctest.Snippet(t, networkPage, method+"-director")
	server := doctest.Snippet(t, networkPage, method+"-server")
	l.sh("ip netns exec director sh -ec '%s'", director)
	for name, ip := range servers {
		l.sh("ip netns exec %s sh -ec '%s'", name, strings.Replace(server, "local 192.168.0.1", "local "+ip, 1))
	}

	policy := doctest.Snippet(t, networkPage, method+"-policy")
	d := l.runOn("director", l.policy("site.lua", strings.ReplaceAll(policy, ":8080", ":80")))
	answered := map[string]bool{}
	eventually(t, "both servers answer", func() bool {
		name, err := l.askAt("10.0.0.1:80")
		answered[name] = err == nil
		return answered["web1"] && answered["web2"]
	})
	d.expectNoAlarm()
	l.scan("client", "10.0.0.1:80")
	d.expectNoAlarm()
	if out, code := (&clinic{lab: l}).doctor("--client", "10.0.0.9"); code != 0 {
		t.Errorf("luavs doctor raises a false alarm:\n%s", out)
	}
	d.end()
}

func TestKernelNetworkPageClosesOtherPorts(t *testing.T) {
	l := newSetupsLab(t)
	l.start("web1")
	l.start("web2")
	var sshd net.Listener
	var listenErr error
	err := l.threadsOf("director")(func() { sshd, listenErr = net.Listen("tcp4", ":22") })
	if err != nil || listenErr != nil {
		t.Fatal(err, listenErr)
	}
	defer sshd.Close()
	d := l.runSetup(strings.ReplaceAll(doctest.Snippet(t, networkPage, "nat-policy"), ":8080", ":80"))
	l.program("iptables", `exec iptables-legacy "$@"`) // User Mode Linux has no nftables for IPv4.
	t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	l.expectConnections("client", "10.0.0.1:22", true)

	l.follow("director", networkPage, "close-ports")

	l.expectConnections("client", "10.0.0.1:22", false)
	l.expectConnections("client", "10.0.0.2:22", true)
	if _, err := l.askAt("10.0.0.1:80"); err != nil {
		t.Errorf("the virtual server no longer responds: %v", err)
	}
	if out, code := (&clinic{lab: l}).doctor("--client", "10.0.0.9"); code != 0 {
		t.Errorf("luavs doctor raises a false alarm:\n%s", out)
	}
	d.end()
}
