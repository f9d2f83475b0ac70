//go:build kernel && soak

package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/checks/database"
	"luavs/internal/testkit/servertest"
)

// The test in this file is a measurement, which `make bench-switchover` runs.

const (
	roleInterval  = time.Second
	writeInterval = 20 * time.Millisecond
	writeTimeout  = 2 * time.Second
)

// A replicatedPair is a primary and its replica on loopback.
type replicatedPair struct {
	primary, replica *servertest.Server

	check   string // for LuaVS
	backend string // for HAProxy

	// write reports whether a write succeeds over a new connection.
	write func(netip.AddrPort) bool

	// promote makes the replica the primary, and rejoin then makes the former primary its replica.
	promote, rejoin func()
}

// TestKernelSwitchoverGap measures the longest gap in writes during a switchover.
func TestKernelSwitchoverGap(t *testing.T) {
	printRow("Longest gap in writes", "Balancer", "Median (range)", "Of HAProxy's")
	for name, start := range map[string]func(*testing.T) *replicatedPair{"Redis": startRedisPair, "PostgreSQL": startPostgresPair} {
		t.Run(name, func(t *testing.T) {
			pair := start(t)
			var ofHAProxy float64
			for _, balancer := range []string{"HAProxy", "proxy", "kernel"} {
				t.Run(balancer, func(t *testing.T) {
					gaps := pair.gaps(t, balancer)
					median := gaps[len(gaps)/2]
					if balancer == "HAProxy" {
						ofHAProxy = median
					}
					seconds := fmt.Sprintf("%.2f s (%.2f to %.2f)", median, gaps[0], gaps[len(gaps)-1])
					printRow(name, balancer, seconds, fmt.Sprintf("%.2f", median/ofHAProxy))
				})
			}
		})
	}
}

const switchoverHAProxy = `listen database
  bind ADDR
  timeout connect 1s
  timeout client 1m
  timeout server 1m
  default-server check inter %v on-marked-down shutdown-sessions
%s`

// startBalancer starts HAProxy, or LuaVS with the named data plane, and returns its address.
func (p *replicatedPair) startBalancer(t *testing.T, name string) netip.AddrPort {
	if name == "HAProxy" {
		s := servertest.New(t, servertest.Root)
		s.Write("haproxy.cfg", fmt.Sprintf(switchoverHAProxy, roleInterval, p.backend))
		s.Start("haproxy", "/usr/sbin/haproxy -db -f DIR/haproxy.cfg", s.Listening)
		return s.Addr
	}
	const policy = `virtual_server %q { check = %s, policy = policy.primary {}, forward = "nat", real_server %q, real_server %q }`
	vip := servertest.Port(t)
	l := &lab{t: t, dir: t.TempDir()}
	if name == "kernel" {
		l.sysctl("net.ipv4.vs.expire_nodest_conn", 1)
	}
	l.run(l.policy("database.lua", fmt.Sprintf(policy, vip, p.check, p.primary.Addr, p.replica.Addr)), "--dataplane", name)
	return vip
}

// gaps returns the gaps of several switchovers in seconds, sorted. Redis completes a switchover on a timer that has the
// same interval as the checks. Each run therefore starts a new balancer, and both that start and the switchover are
// spread evenly over the interval, in different orders.
func (p *replicatedPair) gaps(t *testing.T, balancer string) (gaps []float64) {
	const runs, stride = 9, 4
	const step = roleInterval / runs
	const settling, watching = 3 * roleInterval, 5 * roleInterval
	awaitPhase := func(after, phase time.Duration) {
		time.Sleep(time.Until(time.Now().Add(after).Truncate(roleInterval).Add(phase % roleInterval)))
	}
	for run := range runs {
		ok := t.Run(fmt.Sprint(run), func(t *testing.T) {
			awaitPhase(roleInterval, time.Duration(run*stride)*step)
			vip := p.startBalancer(t, balancer)
			eventually(t, "a write succeeds", func() bool { return p.write(vip) })
			awaitPhase(settling, time.Duration(run)*step)

			gap := make(chan time.Duration, 1)
			go func() { gap <- p.longestGap(vip, watching) }()
			p.promote()
			gaps = append(gaps, (<-gap).Seconds())
		})
		if !ok {
			t.FailNow()
		}
		p.rejoin()
		p.primary, p.replica = p.replica, p.primary
	}
	slices.Sort(gaps)
	return gaps
}

// longestGap writes for some time, and returns the longest wait for a success.
func (p *replicatedPair) longestGap(vip netip.AddrPort, duration time.Duration) (longest time.Duration) {
	start, last := time.Now(), time.Now()
	for ticks := time.Tick(writeInterval); time.Since(start) < duration; <-ticks {
		succeeded := p.write(vip)
		longest = max(longest, time.Since(last))
		if succeeded {
			last = time.Now()
		}
	}
	return longest
}

// askRedis returns the first line of the response to a command, or "" after an error.
func askRedis(addr netip.AddrPort, command string) string {
	conn, err := net.DialTimeout("tcp", addr.String(), writeTimeout)
	if err != nil {
		return ""
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(writeTimeout))
	fmt.Fprint(conn, command, "\r\n")
	lines := bufio.NewScanner(conn)
	lines.Scan()
	return lines.Text()
}

const redisBackend = `  option tcp-check
  tcp-check send INFO\ replication\r\n
  tcp-check expect string role:master
  server a %v
  server b %v
`

func startRedisPair(t *testing.T) *replicatedPair {
	const redis = "/usr/bin/redis-server --bind 127.0.0.1 --port PORT --dir DIR --repl-diskless-sync-delay 0"
	a, b := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	a.Start("redis-server", redis, a.Listening)
	b.Start("redis-server", redis+" --replicaof 127.0.0.1 "+a.Port(), b.Listening)

	p := &replicatedPair{primary: a, replica: b, backend: fmt.Sprintf(redisBackend, a.Addr, b.Addr), rejoin: func() {}}
	p.check = fmt.Sprintf(`check.redis { role = "master", every = %q }`, roleInterval)
	p.write = func(addr netip.AddrPort) bool { return askRedis(addr, "SET key value") == "+OK" }
	p.promote = func() {
		if response := askRedis(p.primary.Addr, "FAILOVER"); response != "+OK" {
			t.Errorf("FAILOVER: got %q", response)
		}
	}
	return p
}

// postgresProbe returns a function that reports whether a server passes a check.
func postgresProbe(t *testing.T, settings database.Settings) func(netip.AddrPort) bool {
	probe, err := database.NewPostgreSQL(settings)
	if err != nil {
		t.Fatal(err)
	}
	return func(addr netip.AddrPort) bool {
		ctx, cancel := context.WithTimeout(t.Context(), writeTimeout)
		defer cancel()
		return probe.Check(ctx, check.Target{Addr: addr}).Outcome == check.Pass
	}
}

// postgresBackend gives each server an HTTP endpoint like Patroni's /primary, because HAProxy cannot ask for a role.
func postgresBackend(t *testing.T, servers ...*servertest.Server) string {
	isPrimary := postgresProbe(t, database.Settings{Role: database.Primary})
	backend := "  option httpchk\n"
	for i, s := range servers {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !isPrimary(s.Addr) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
		t.Cleanup(api.Close)
		backend += fmt.Sprintf("  server pg%d %v port %d\n", i, s.Addr, api.Listener.Addr().(*net.TCPAddr).Port)
	}
	return backend
}

func startPostgresPair(t *testing.T) *replicatedPair {
	servertest.Installed(t, "postgresql")
	dirs, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	bin := dirs[len(dirs)-1] + "/"
	tool := func(s *servertest.Server, line string) {
		output, err := s.Command("postgresql", bin+line+" -D DIR/data").CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", line, err, output)
		}
	}
	isReady := postgresProbe(t, database.Settings{})
	start := func(s *servertest.Server) {
		ready := func() error { return servertest.Want(isReady(s.Addr), "it accepts no login") }
		s.Start("postgresql", bin+"postgres -D DIR/data -h 127.0.0.1 -p PORT -k DIR -c fsync=off -c wal_keep_size=64", ready)
	}
	follow := func(replica, primary *servertest.Server) {
		replica.Write("data/standby.signal", "")
		replica.Write("data/postgresql.auto.conf", "primary_conninfo = 'user=postgres host=127.0.0.1 port="+primary.Port()+"'\n")
		start(replica)
	}
	a, b := servertest.New(t, servertest.Nobody), servertest.New(t, servertest.Nobody)
	tool(a, "initdb -U postgres -N -A trust --no-locale")
	start(a)
	tool(b, "pg_basebackup -U postgres -N -c fast -h 127.0.0.1 -p "+a.Port())
	follow(b, a)

	p := &replicatedPair{primary: a, replica: b, backend: postgresBackend(t, a, b)}
	p.check = fmt.Sprintf(`check.postgresql { role = "primary", every = %q }`, roleInterval)
	// Only a primary can assign a transaction ID.
	p.write = postgresProbe(t, database.Settings{Query: "SELECT txid_current()"})
	p.promote = func() {
		tool(p.primary, "pg_ctl stop")
		tool(p.replica, "pg_ctl promote")
	}
	p.rejoin = func() { follow(p.primary, p.replica) }
	return p
}
