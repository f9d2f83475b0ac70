//go:build !race

package e2e

import (
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

const (
	soakOpeningRushes   = 8
	soakOpeningRushTime = 4 * time.Second

	// A round begins with a rush of checks, which may be more than the machine can do. It is judged in the calm that
	// follows, and lasts until all servers have the right state.
	soakRushTime = 15 * time.Second
	soakCalmTime = 5 * time.Second

	// The first rounds show how much the daemon needs, and the others whether that grows.
	soakFirstRounds = 2
	soakLeastRounds = 2 * soakFirstRounds
)

// TestExtendedSoakOnABadNetwork runs checks, sources, notifiers, reloads and the proxy over a slow link, against servers
// with many faults. It takes a few minutes, or as long as LUAVS_SOAK says.
//
// No verdict depends on the speed of the machine. What must become true is awaited, and a timeout is never held against
// the daemon.
func TestExtendedSoakOnABadNetwork(t *testing.T) {
	servertest.Extended(t)
	servertest.AsRoot(t)
	servertest.Installed(t, "curl", "nginx", "nsd", "redis-server")
	if os.Getenv(soakInsideVariable) == "" {
		repeatInNamespaces(t)
		return
	}
	began, lasts := time.Now(), soakTime(t, 0)
	connectDirector(t)
	farm := startBadFarm(t)
	director := startSoakDirector(t)
	idle := director.lowestUsage(time.Second)

	// The races between the poller and its askers are likeliest while policies start, and nothing else fills the link.
	for range soakOpeningRushes {
		director.load(bulkPolicies(rushServers))
		time.Sleep(soakOpeningRushTime)
		director.load(bulkPolicies(calmServers))
	}

	director.load(farm.policies(calmServers))
	stopClients := startSoakClients(t, director)
	var usual soakUsage
	for round := 1; round <= soakLeastRounds || time.Since(began) < lasts; round++ {
		farm.setVanished(round%2 == 0)
		director.load(farm.policies(rushServers))
		time.Sleep(soakRushTime)
		director.load(farm.policies(calmServers))
		director.awaitStates(farm)
		usage := director.lowestUsage(soakCalmTime)
		t.Logf("round %d: %v", round, usage)
		if round <= soakFirstRounds {
			usual = usual.atLeast(usage)
		}
	}
	director.await(farm.wasNotified)
	director.awaitUsage("usage keeps growing", usual.withRoom())

	stopClients()
	director.load(nil)
	director.awaitUsage("something outlives the policies", idle.withCaches())
	director.stop()
}

// soakTime returns the duration in LUAVS_SOAK, if that is set.
func soakTime(t *testing.T, otherwise time.Duration) time.Duration {
	t.Helper()
	text := os.Getenv("LUAVS_SOAK")
	if text == "" {
		return otherwise
	}
	lasts, err := time.ParseDuration(text)
	if err != nil {
		t.Fatalf("LUAVS_SOAK: %v", err)
	}
	return lasts
}

// soakInsideVariable is set for the copy of the test that runs in the namespaces.
const soakInsideVariable = "LUAVS_TEST_SOAK_INSIDE"

// repeatInNamespaces runs the test again with a network and processes of its own, so that no packet leaves and no
// process survives it. The shell stays, because process 1 has to reap orphans.
func repeatInNamespaces(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
		"sh", "-c", `"$@"; exit $?`, "sh", os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), soakInsideVariable+"=1")
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Run(); err != nil {
		t.Fatalf("in the namespaces: %v", err)
	}
}

// inDirector is the prefix of a command that runs in the network namespace of the director. The test itself, with all
// servers and clients, is at the other end of the link.
var inDirector = []string{"ip", "netns", "exec", "director"}

// The addresses of the director, at which it serves all virtual servers.
var (
	directorIPv4 = netip.MustParseAddr("10.8.0.1")
	directorIPv6 = netip.MustParseAddr("fd08::1")
	directorIPs  = []netip.Addr{directorIPv4, directorIPv6}
)

// connectDirector makes the director's namespace and its link, behind which are 10.9.0.0/16 and fd09::/64.
//
// The token bucket delays bursts, and loses packets when its queue is full. Some races need a connection that opens
// slowly and then gets its response at once, which neither loopback nor a constant delay provides.
func connectDirector(t *testing.T) {
	const bucket = " root tbf rate 50mbit burst 1600 limit 256k"
	runScript(t, nil, `
		mount -t tmpfs run /run
		ip netns add director
		ip link set lo up
		ip link add far type veth peer name near netns director
		ip address add 10.8.0.2/24 dev far
		ip address add fd08::2/64 dev far nodad
		ip link set far up
		ip route add local 10.9.0.0/16 dev lo
		ip route add local fd09::/64 dev lo
		echo 1 >/proc/sys/net/ipv6/ip_nonlocal_bind
		tc qdisc add dev far`+bucket)
	runScript(t, inDirector, `
		ip link set lo up
		ip address add `+directorIPv4.String()+`/24 dev near
		ip address add `+directorIPv6.String()+`/64 dev near nodad
		ip link set near up
		ip route add 10.9.0.0/16 via 10.8.0.2
		ip route add fd09::/64 via fd08::2
		tc qdisc add dev near`+bucket)
}

// runScript runs shell commands, behind a prefix that may be nil.
func runScript(t *testing.T, prefix []string, script string) {
	t.Helper()
	words := slices.Concat(prefix, []string{"sh", "-exc", script})
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
}
