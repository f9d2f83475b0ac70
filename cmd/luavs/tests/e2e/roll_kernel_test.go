//go:build kernel

package e2e

import (
	"bufio"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"luavs/internal/testkit/checktest"
	"luavs/internal/testkit/registrytest"
)

const (
	rolledServers = 6
	rolledPort    = 8000
	rollRate      = 30 // connections per second

	// deployScript announces its server, and exits when the test has created a file with that name in $0. Consul
	// has the node before a slash.
	deployScript = `name=${LUAVS_SERVER_NAME##*/}; echo "deploy $name"; until [ -e "$0/$name" ]; do sleep 0.3; done`
)

var rollClients = clientProfile{rate: rollRate, timeout: time.Second}

// A rollLab has six web servers that run in this process. Stopping one cuts off its connections.
type rollLab struct {
	*lab
	names   []string
	running map[string]*lossServer
	apiEnv  []string // leads commands to the API

	onStop func(registrytest.Server) // is called when an update has stopped a server
	listed map[string]registrytest.Server
}

// newRollLab declares the servers in the policy, or else registers them in Consul.
func newRollLab(t *testing.T, consul *registrytest.Registry) *rollLab {
	t.Helper()
	l := &rollLab{lab: newLab(t), running: map[string]*lossServer{}, listed: map[string]registrytest.Server{}, onStop: func(registrytest.Server) {}}
	policy := fmt.Sprintf(`virtual_server "10.10.31.100:%d" { name = "www", scheduler = "rr",
  check = check.http { port = %d, every = "1s", timeout = "10s", rise = 1, fall = 3 },`, rolledPort, healthPort)
	for n := 1; n <= rolledServers; n++ {
		name, ip := fmt.Sprint("web", n), fmt.Sprint("192.168.31.10", n)
		if _, exists := web[name]; !exists {
			l.host(name, ip+"/24", "192.168.31.1", "link set to-"+name+" master inner")
		}
		l.names = append(l.names, name)
		l.running[name] = l.lossServer(name, rolledPort, false)
		l.listed[name] = registrytest.Server{Name: name, Addr: netip.AddrPortFrom(netip.MustParseAddr(ip), rolledPort)}
		if consul != nil {
			consul.Register("www", l.listed[name])
		} else {
			policy += fmt.Sprintf("\n  real_server '%s:%d' { name = %q },", ip, rolledPort, name)
		}
	}
	if consul != nil {
		policy += fmt.Sprintf("\n  servers_from = source.consul { service = 'www', address = %q, token = %q },", consul.URL, registrytest.Token)
	}
	l.runWithAPI(l.policy("www.lua", policy+"\n}"))
	eventually(t, "all servers are in rotation", func() bool { return l.inRotation() == rolledServers })
	return l
}

// runWithAPI starts the daemon with TLS on its API, and creates a key for the virtual server.
func (l *rollLab) runWithAPI(policy string) {
	l.t.Helper()
	const ip, addr = "10.10.31.100", "10.10.31.100:9756"
	authority := checktest.NewAuthority(l.t)
	template := checktest.CertificateFor(ip, time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	pair := authority.Issue(l.t, l.dir, "api", template, false)
	roots := filepath.Join(l.dir, "roots.crt")
	checktest.Write(l.t, roots, authority.Certificate())
	d := l.run(policy, "--api", addr, "--api-certificate", pair+".crt", "--api-key", pair+".key")
	key := d.order("key", "create", "deploy", "--role", "operate", "--service", "www")
	l.apiEnv = []string{"LUAVS_API=https://" + addr, "LUAVS_KEY=" + strings.TrimSpace(key), "LUAVS_ROOTS=" + roots}
}

func (l *rollLab) inRotation() int { return strings.Count(l.rules(), "-w 1") }

// roll deploys a release from the client's host, and returns the servers that got it and the output.
// A broken release does not start.
func (l *rollLab) roll(clients *arrivals, isBroken bool, timeout string, flags ...string) (deployed []string, output string, err error) {
	l.t.Helper()
	done := l.t.TempDir()
	cmd := luavsOn("client", "roll", "www", "--timeout", timeout)
	cmd.Args = slices.Concat(cmd.Args, flags, []string{"--", "sh", "-c", deployScript, done})
	cmd.Env = append(cmd.Env, l.apiEnv...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		l.t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		l.t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		output += lines.Text() + "\n"
		name, isDeploy := strings.CutPrefix(lines.Text(), "deploy ")
		if !isDeploy {
			continue
		}
		deployed = append(deployed, name)
		l.restartServer(name, clients, isBroken)
		if err := os.WriteFile(filepath.Join(done, name), nil, 0o644); err != nil {
			l.t.Error(err)
		}
	}
	return deployed, output, cmd.Wait()
}

func (l *rollLab) restartServer(name string, clients *arrivals, isBroken bool) {
	l.running[name].fail(serverKilled)
	l.onStop(l.listed[name])
	clients.await(l.t, rollRate/2) // some would be lost if the server still got any
	if !isBroken {
		l.running[name] = l.lossServer(name, rolledPort, false)
	}
}

func TestExtendedKernelRoll(t *testing.T) {
	l := newRollLab(t, nil)
	vip := netip.AddrPortFrom(netip.MustParseAddrPort(vipAddr).Addr(), rolledPort)

	clients := l.arrive(vip, rollClients, 1)
	deployed, output, err := l.roll(clients, false, "1m")
	if err != nil || !slices.Equal(deployed, l.names) || l.inRotation() != rolledServers {
		t.Fatalf("a good release: %v, deployed to %v, %d in rotation\n%s", err, deployed, l.inRotation(), output)
	}
	eventually(t, "the last server gets clients", func() bool { return l.running["web6"].served.Load() > 0 })
	expectNoLoss(t, "a good release", clients)

	clients = l.arrive(vip, rollClients, 2)
	deployed, output, err = l.roll(clients, true, "5s")
	if err == nil || !slices.Equal(deployed, l.names[:1]) || l.inRotation() != rolledServers-1 {
		t.Errorf("a broken release: %v, deployed to %v, %d in rotation\n%s", err, deployed, l.inRotation(), output)
	}
	for _, want := range []string{"it did not come back", "refused", "still out of rotation: web1"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
	expectNoLoss(t, "a broken release", clients)
}

// Consul lists each restarting server as critical, or not at all, until two seconds after it is back.
func TestExtendedKernelRollWithConsul(t *testing.T) {
	const lag = 2500 * time.Millisecond
	consul := registrytest.RealOrFake(t, registrytest.Consul)
	l := newRollLab(t, consul)
	var returns sync.WaitGroup
	defer returns.Wait()
	l.onStop = func(s registrytest.Server) {
		if slices.Index(l.names, s.Name)%2 == 0 {
			consul.Deregister("www", s.Name)
		} else {
			consul.Register("www", registrytest.Server{Name: s.Name, Addr: s.Addr, Health: registrytest.Critical})
		}
		returns.Go(func() {
			time.Sleep(lag)
			consul.Register("www", s)
		})
	}
	clients := l.arrive(netip.AddrPortFrom(netip.MustParseAddrPort(vipAddr).Addr(), rolledPort), rollClients, 1)
	deployed, output, err := l.roll(clients, false, "1m")
	if err != nil || !slices.Equal(deployed, l.names) || l.inRotation() != rolledServers {
		t.Errorf("%v, deployed to %v, %d in rotation\n%s", err, deployed, l.inRotation(), output)
	}
	expectNoLoss(t, "a good release", clients)
}

func expectNoLoss(t *testing.T, what string, clients *arrivals) {
	t.Helper()
	clients.await(t, rollRate)
	if failed := clients.stop(); failed > 0 {
		t.Errorf("%s: %d of %d requests failed", what, failed, clients.sent.Load())
	}
}
