//go:build kernel

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"
)

// crowdSize is how many clients with addresses of their own ask in the tests below. Schedulers that hash
// the address, and persistence, treat each of them differently.
const crowdSize = 24

// crowd adds the addresses of the clients.
func (l *lab) crowd() {
	l.t.Helper()
	var commands strings.Builder
	for i := range crowdSize {
		fmt.Fprintf(&commands, "addr add 10.10.31.%d/24 dev eth0\n", 10+i)
	}
	l.ip("-n client", "%s", commands.String())
}

// nextCrowdPort returns a source port that the clients have not used yet. The kernel would sometimes choose an earlier
// one again. With persistence and without expire_nodest_conn, IPVS then finds the old connection, and drops the request
// if the server of that connection has been removed.
func (l *lab) nextCrowdPort() int {
	const belowEphemeralPorts = 20000
	l.crowdRounds++
	return belowEphemeralPorts + l.crowdRounds
}

// askAll sends a request from each client, and returns how many each web server got. None may fail.
func (l *lab) askAll(when string) map[string]int {
	l.t.Helper()
	answered := map[string]int{}
	port := l.nextCrowdPort()
	for i := range crowdSize {
		from := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(10, 10, 31, byte(10+i)), Port: port}}
		of := *l
		of.client = &http.Client{Timeout: 2 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, DialContext: l.dialWith("client", from)}}
		name, err := of.ask()
		if err != nil {
			l.t.Errorf("%s: client %d: %v", when, i, err)
		}
		answered[name]++
	}
	l.t.Logf("%s: %v\n%s", when, answered, l.sh("ipvsadm -Ln"))
	return answered
}

// crowdLab starts all web servers, and a crowd of clients.
func crowdLab(t *testing.T) *lab {
	t.Helper()
	l := newLab(t)
	l.crowd()
	for name := range web {
		l.start(name)
	}
	return l
}

// crowdPolicy is a policy with all web servers, and additional fields.
const crowdPolicy = `
virtual_server "10.10.31.100:80" {
  drain = "1h", %s
  check = check.http { path = "/", every = "1s", timeout = "900ms", rise = 1, fall = 2 },
  real_server "192.168.31.101:80", real_server "192.168.31.102:80", real_server "192.168.31.103:80",
}`

// TestKernelDrainRefusesNoClient drains one of three servers that still has a connection, with the
// schedulers that select a server by the client's address.
func TestKernelDrainRefusesNoClient(t *testing.T) {
	l := crowdLab(t)
	for _, scheduler := range []string{"sh", "mh"} {
		// The service is there already, as an earlier version has made it. Its new flag costs no connection.
		l.sh(`ipvsadm -A -t %[1]s -s %[2]s
for n in 101 102 103; do ipvsadm -a -t %[1]s -r 192.168.31.$n:80 -m -w 1; done`, vipAddr, scheduler)
		known := l.visit()
		policy := l.policy("web.lua", fmt.Sprintf(crowdPolicy, `scheduler = "`+scheduler+`",`))
		plan, err := luavs("plan", "--listen", "none", policy).Output()
		if want := fmt.Sprintf("~ tcp %s %[2]s flags %[2]s-fallback (was %[2]s)\n", vipAddr, scheduler); err != nil || string(plan) != want {
			t.Errorf("luavs plan: %v\n%s\nwant\n%s", err, plan, want)
		}
		d := l.run(policy)
		eventually(t, "the service has the flag", func() bool { return strings.Contains(l.rules(), "-b "+scheduler+"-fallback") })
		d.serving("web1", "web2", "web3")
		d.order("drain", ipOf(known.server)+":80")
		got := l.askAll(scheduler + " while " + known.server + " drains")
		if got[known.server] > 0 || len(got) != 2 {
			t.Errorf("%s: answers came from %v, want both other servers", scheduler, got)
		}
		l.stay(known)
		known.leave()
		d.end()
		l.sh("ipvsadm -C; rm -r %s/state", l.dir)
	}
}

// TestKernelPersistenceKeepsNoClientFromService has persistence, and policies that keep servers with
// weight 0: no client may be led to a server that is down, or stay on the sorry page.
func TestKernelPersistenceKeepsNoClientFromService(t *testing.T) {
	l := crowdLab(t)
	l.join("sorry")
	l.start("sorry")
	d := l.run(l.policy("web.lua", fmt.Sprintf(crowdPolicy, `scheduler = "rr", persistence = 300,
  policy = policy.keepalived { inhibit_on_failure = true, sorry_server = "192.168.31.109:80", sorry_server_inhibit = true },`)))
	d.serving("web1", "web2", "web3")
	l.askAll("all are up")
	l.stop("web1")
	l.holds("web2", "web3")
	if got := l.askAll("web1 is down"); got["web2"] == 0 || got["web3"] == 0 {
		t.Errorf("answers came from %v, want web2 and web3", got)
	}
	l.stop("web2")
	l.stop("web3")
	l.holds("sorry")
	if got := l.askAll("all are down"); got["sorry"] != crowdSize {
		t.Errorf("answers came from %v, want the sorry server", got)
	}
	l.start("web1")
	l.holds("web1")
	if got := l.askAll("web1 is back"); got["web1"] != crowdSize {
		t.Errorf("answers came from %v, want web1", got)
	}

	// With this sysctl, weight 0 is harmless, and what the policy says counts.
	l.sh("sysctl -qw net.ipv4.vs.expire_quiescent_template=1")
	l.holds("sorry=0", "web1", "web2=0", "web3=0")
	l.start("web2")
	l.holds("sorry=0", "web1", "web2", "web3=0")
	l.stop("web1")
	l.holds("sorry=0", "web1=0", "web2", "web3=0")
	if got := l.askAll("web1 is down, with weight 0"); got["web2"] != crowdSize {
		t.Errorf("answers came from %v, want web2", got)
	}
}
