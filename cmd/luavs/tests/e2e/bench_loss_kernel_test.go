//go:build kernel && soak

package e2e

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// The tests in this file are measurements, which `make bench-loss` runs. They print rows of tables.

// TestKernelLossByDefault is the headline. It compares the bare policy with keepalived, both with wlc, which is LuaVS's
// default scheduler.
func TestKernelLossByDefault(t *testing.T) {
	const largestShare = 0.1
	printRow("Failed requests at 100 a second: median", serverKilled, serverSilent, serverFrozen, "Together")
	sumOf := func(name string, start func(*lossLab), setup lossSetup) (sum int) {
		t.Run(name, func(t *testing.T) {
			l := newLossLab(t, setup)
			cells := []any{name}
			for _, how := range []serverFault{serverKilled, serverSilent, serverFrozen} {
				lost := l.repeat((*lossLab).lost, start, how)
				if lost == nil {
					t.Fatalf("a run with a %s server is incomplete", how)
				}
				sum += lost[len(lost)/2]
				cells = append(cells, lost[len(lost)/2])
			}
			printRow(append(cells, sum)...)
		})
		return sum
	}
	peer := sumOf("keepalived", (*lossLab).startKeepalived, lossSetup{forward: "nat", scheduler: "wlc"})
	own := sumOf("LuaVS with no option", (*lossLab).startLuaVS, lossSetup{forward: "nat", bare: true})
	if peer > 0 && float64(own) > largestShare*float64(peer) {
		t.Errorf("LuaVS lost %d requests, want at most a tenth of keepalived's %d", own, peer)
	}
}

// TestKernelLossByFault counts failed requests for each balancer and fault.
func TestKernelLossByFault(t *testing.T) {
	printRow("Failed requests: median (range)", serverKilled, serverSilent, serverFrozen)
	for _, row := range []struct {
		name  string
		start func(*lossLab)
		setup lossSetup
	}{
		{"keepalived", (*lossLab).startKeepalived, lossSetup{forward: "nat", scheduler: "rr"}},
		{"no option, DR", (*lossLab).startLuaVS, lossSetup{forward: "dr", bare: true}},
		{"no observe", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", defaultTimeout: true}},
		{"no observe, 1 s", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr"}},
		{"no observe, 1 s, fail_open", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", failOpen: true}},
		{"observe, 3 s", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", defaultTimeout: true, observe: true}},
		{"HAProxy", (*lossLab).startHAProxy, lossSetup{forward: "nat", scheduler: "rr"}},
		{"observe", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", observe: true}},
		{"observe, fail_open", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", observe: true, failOpen: true}},
		{"observe, DR", (*lossLab).startLuaVS, lossSetup{forward: "dr", scheduler: "rr", observe: true}},
		{"observe, tunnel", (*lossLab).startLuaVS, lossSetup{forward: "tunnel", scheduler: "rr", observe: true}},
		{"observe, IPv6", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", ipv6: true, observe: true}},
		{"observe, wrr", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "wrr", observe: true}},
		{"observe, mh", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "mh", observe: true}},
		{"observe, wlc", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "wlc", observe: true}},
		{"observe, 1000 idle", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", observe: true, idleServices: 1000}},
		{"observe, busy CPU", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "rr", observe: true, busyCPU: true}},
		{"keepalived, busy CPU", (*lossLab).startKeepalived, lossSetup{forward: "nat", scheduler: "rr", busyCPU: true}},
		{"no observe, wlc", (*lossLab).startLuaVS, lossSetup{forward: "nat", scheduler: "wlc", defaultTimeout: true}},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := newLossLab(t, row.setup)
			printRow(row.name,
				l.medianLoss(row.start, serverKilled),
				l.medianLoss(row.start, serverSilent),
				l.medianLoss(row.start, serverFrozen))
		})
	}
}

// TestKernelLossOfPatientClients counts the requests that a silent server costs clients that repeat their SYN.
func TestKernelLossOfPatientClients(t *testing.T) {
	printRow("Failed requests of patient clients", "Forwarding", "Median (range)")
	for _, row := range []struct {
		name  string
		start func(*lossLab)
		setup lossSetup
	}{
		{"keepalived", (*lossLab).startKeepalived, lossSetup{forward: "nat", expireNodestConn: true}},
		{"keepalived", (*lossLab).startKeepalived, lossSetup{forward: "dr", expireNodestConn: true}},
		{"HAProxy", (*lossLab).startHAProxy, lossSetup{forward: "nat"}},
		{"observe", (*lossLab).startLuaVS, lossSetup{forward: "nat", observe: true, expireNodestConn: true}},
		{"observe", (*lossLab).startLuaVS, lossSetup{forward: "dr", observe: true, expireNodestConn: true}},
		{"observe, fail_open", (*lossLab).startLuaVS, lossSetup{forward: "nat", observe: true, failOpen: true, expireNodestConn: true}},
		{"observe, no sysctl", (*lossLab).startLuaVS, lossSetup{forward: "nat", observe: true}},
		{"observe, no sysctl", (*lossLab).startLuaVS, lossSetup{forward: "dr", observe: true}},
	} {
		t.Run(row.name+", "+row.setup.forward, func(t *testing.T) {
			row.setup.scheduler = "rr"
			row.setup.patient = true
			l := newLossLab(t, row.setup)
			printRow(row.name, row.setup.forward, l.medianLoss(row.start, serverSilent))
		})
	}
}

// medianLoss returns the median and the range of the requests that a fault costs.
func (l *lossLab) medianLoss(start func(*lossLab), how serverFault) string {
	return l.medianOf((*lossLab).lost, start, how)
}

// A lossMeasure makes the first server fail at a phase after one of its scheduled checks, and returns the damage.
type lossMeasure func(l *lossLab, how serverFault, phase time.Duration, seed uint64) int

// medianOf returns the median and the range of the results of repeat.
func (l *lossLab) medianOf(measure lossMeasure, start func(*lossLab), how serverFault) string {
	lost := l.repeat(measure, start, how)
	if lost == nil {
		return "incomplete"
	}
	return fmt.Sprintf("%d (%d to %d)", lost[len(lost)/2], lost[0], lost[len(lost)-1])
}

// repeat spreads some runs evenly over the check interval. It returns their sorted results, or nil if one has failed.
func (l *lossLab) repeat(measure lossMeasure, start func(*lossLab), how serverFault) []int {
	const runs = 5
	const step = checkInterval / runs
	var lost []int
	for run := range runs {
		phase := step/2 + time.Duration(run)*step
		l.t.Run(fmt.Sprint(how, "-", phase), func(t *testing.T) {
			trial := l.trial(t)
			start(trial)
			lost = append(lost, measure(trial, how, phase, uint64(run)))
			t.Logf("result: %d", lost[len(lost)-1])
		})
	}
	if len(lost) < runs {
		return nil
	}
	slices.Sort(lost)
	return lost
}

// TestKernelLossWhenHealthy sends the same arrivals to healthy servers, without and with observe.
func TestKernelLossWhenHealthy(t *testing.T) {
	capacity := float64(len(lossHosts)) / requestTime.Seconds() // of servers with one worker
	plain := lossSetup{forward: "nat", scheduler: "rr"}
	queueing := lossSetup{forward: "nat", scheduler: "rr", oneWorker: true}
	printRow("Healthy servers", "Requests", "Failed without", "Failed with", "Checks without", "Checks with", "Suspensions")
	for _, row := range []struct {
		name  string
		rate  float64
		setup lossSetup
		netem string // for packets from the director to the servers
	}{
		{"70% of capacity", 0.7 * capacity, queueing, ""},
		{"90% of capacity", 0.9 * capacity, queueing, ""},
		{"100% of capacity", capacity, queueing, ""},
		{"120% of capacity", 1.2 * capacity, queueing, ""},
		{"50 ms delay", impatientClients.rate, plain, "delay 50ms"},
		{"1% packet loss", impatientClients.rate, plain, "loss 1%"},
		{"busy CPU", impatientClients.rate, lossSetup{forward: "nat", scheduler: "rr", busyCPU: true}, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			l := newLossLab(t, row.setup)
			if row.netem != "" {
				l.sh("tc qdisc add dev inner root netem %s", row.netem)
			}
			without := l.healthyRun(row.rate, false)
			with := l.healthyRun(row.rate, true)
			printRow(row.name, with.sent, without.failed, with.failed, without.checks, with.checks, with.suspensions)
		})
	}
}

type healthyResult struct{ sent, failed, checks, suspensions int }

func (l *lossLab) healthyRun(rate float64, observe bool) (result healthyResult) {
	const lasts = 30 * time.Second
	l.t.Run(fmt.Sprint("observe=", observe), func(t *testing.T) {
		trial := l.trial(t)
		trial.observe = observe
		d := trial.run(trial.writePolicy(1))
		clients := trial.startTraffic(clientProfile{rate: rate, timeout: impatientClients.timeout}, 1)
		before := trial.checks()
		time.Sleep(lasts)
		result.checks = trial.checks() - before
		result.failed = clients.stop()
		result.sent = int(clients.sent.Load())
		result.suspensions = d.suspensions()
	})
	return result
}

// checks returns how many checks have reached the servers.
func (l *lossLab) checks() (n int) {
	for _, s := range l.servers {
		n += int(s.checks.Load())
	}
	return n
}

// TestKernelLossCPU measures the machine's CPU time with 1,000 idle virtual servers, and one that is busy. That one has
// a connection that stays open, because traffic would cost more than what is measured.
func TestKernelLossCPU(t *testing.T) {
	l := newLossLab(t, lossSetup{forward: "nat", scheduler: "rr", idleServices: 1000})
	printRow("1,000 idle virtual servers", "Share of a core")
	for _, observe := range []bool{false, true} {
		name := fmt.Sprint("observe = ", observe)
		t.Run(name, func(t *testing.T) {
			trial := l.trial(t)
			trial.observe = observe
			d := trial.run(trial.writePolicy(1))
			eventually(t, "all servers are in IPVS", func() bool { return len(trial.weights()) == len(lossHosts) })
			sockets := &clientSockets{inside: trial.threadsOf("client"), to: trial.vip()}
			defer sockets.close()
			open, err := sockets.connect()
			if err != nil {
				t.Fatal(err)
			}
			defer open.Close()
			time.Sleep(10 * time.Second) // the start has aftereffects
			printRow(name, fmt.Sprintf("%.1f%%", 100*busyMinute().Minutes()))
			if n := d.suspensions(); n > 0 {
				t.Errorf("%d healthy servers were suspended", n)
			}
		})
	}
}

func printRow(cells ...any) {
	fmt.Printf(strings.Repeat("| %v ", len(cells))+"|\n", cells...)
}

func (l *lossLab) startLuaVS() { l.run(l.writePolicy(1)) }

func (l *lossLab) startKeepalived() {
	conf := fmt.Sprintf(`virtual_server %s %d {
  protocol TCP
  lb_kind %s
  lb_algo %s
  delay_loop 2
  connect_timeout 1
  retry 2
  delay_before_retry 2
`, l.vip().Addr(), l.port, strings.ToUpper(l.forward), l.scheduler)
	for _, name := range lossHosts {
		conf += fmt.Sprintf(`  real_server %s %d {
    HTTP_GET {
      connect_port %d
      url {
        path /
      }
    }
  }
`, ipOf(name), l.port, healthPort)
	}
	l.keepalived(conf + "}")
}

// startHAProxy starts an HAProxy that is tuned to lose few requests: it retries on another server after
// 200 ms, marks a server down after three errors, and repeats a failed check after 100 ms.
func (l *lossLab) startHAProxy() {
	conf := fmt.Sprintf(`listen web
  mode tcp
  bind %s
  balance roundrobin
  option httpchk
  option redispatch 1
  timeout connect 200ms
  timeout check 1s
  timeout client 30s
  timeout server 30s
  default-server check port %d inter 2s fastinter 100ms fall 3 observe layer4 error-limit 3 on-error mark-down
`, l.vip(), healthPort)
	for _, name := range lossHosts {
		conf += fmt.Sprintf("  server %s %s\n", name, l.addrOf(name))
	}
	l.haproxy(conf)
}

// haproxy runs HAProxy until the test ends.
func (l *lab) haproxy(conf string) {
	cmd := exec.Command("/usr/sbin/haproxy", "-db", "-n", "1000", "-f", l.policy("haproxy.cfg", conf))
	cmd.Stderr = l.t.Output()
	if err := cmd.Start(); err != nil {
		l.t.Fatalf("haproxy (apt-get install haproxy): %v", err)
	}
	l.t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
}

// longestOutage is by when every balancer has given up on a server that refuses connections.
const longestOutage = 10 * time.Second

// longestSilence is the same for a server that does not respond, whose checks must first time out.
const longestSilence = 15 * time.Second

// awaitServersUp returns just after a scheduled check of the first server.
func (l *lossLab) awaitServersUp() {
	l.t.Helper()
	const checksUntilUp = 3
	for range checksUntilUp {
		l.servers[0].nextCheck()
	}
}

// startTraffic starts clients just after a scheduled check of the first server, when all servers are up.
func (l *lossLab) startTraffic(profile clientProfile, seed uint64) *arrivals {
	l.t.Helper()
	l.awaitServersUp()
	if l.busyCPU {
		keepBusy(l.t, seed)
	}
	return l.arrive(l.vip(), profile, seed)
}

// failUnderTraffic makes the first server fail, at a phase after one of its scheduled checks.
func (l *lossLab) failUnderTraffic(how serverFault, phase time.Duration, seed uint64) *arrivals {
	l.t.Helper()
	profile := impatientClients
	if l.patient {
		profile = patientClients
	}
	clients := l.startTraffic(profile, seed)
	time.Sleep(checkInterval + phase)
	for _, s := range l.servers {
		if s.served.Load() == 0 {
			l.t.Fatalf("%s served no request before the fault", s.name)
		}
	}
	if failed := len(clients.failures()); failed > 0 {
		l.t.Fatalf("%d requests failed before the fault", failed)
	}
	l.servers[0].fail(how)
	return clients
}

// lost returns how many requests fail until the first server is removed from IPVS, or in longestSilence.
func (l *lossLab) lost(how serverFault, phase time.Duration, seed uint64) int {
	l.t.Helper()
	clients := l.failUnderTraffic(how, phase, seed)
	l.awaitRemoval()
	return clients.stop()
}

// awaitRemoval waits until a server is removed from IPVS, or for longestSilence.
func (l *lossLab) awaitRemoval() {
	servertest.Poll(longestSilence, nil, func() error { // a server that stays is a result, too
		return servertest.Want(len(l.weights()) == len(lossHosts)-1, "the server is in IPVS")
	})
}
