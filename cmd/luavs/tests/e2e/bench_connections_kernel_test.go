//go:build kernel && soak

package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/ipvs"
)

// The tests named TestKernelSizing print the kernel's tables in README.md.
// make bench-connections runs them.

// These are values of conn_tab_bits.
const (
	kernelBits  = 12
	packageBits = 18
	largestBits = 20 // that every kernel accepts
)

// A sizingLab has one virtual server, and generated clients.
type sizingLab struct {
	*lab
	clients *generator
}

// reloadIPVS gives IPVS an empty connection table with 2^bits buckets, and default settings.
func (l *lab) reloadIPVS(bits int) {
	l.t.Helper()
	if !strings.Contains(l.sh("cat /proc/cpuinfo"), "User Mode Linux") {
		l.t.Skip("this unloads IPVS, so it needs LUAVS_KERNEL=uml")
	}
	l.sh("%s; modprobe ip_vs conn_tab_bits=%d", unloadIPVS, bits)
}

func newSizingLab(t *testing.T, bits int) *sizingLab {
	l := newLab(t)
	l.reloadIPVS(bits)
	l.direct("web1")
	l.routeGeneratedClients()
	l.sh("ipvsadm -A -t %s -s rr; ipvsadm -a -t %[1]s -r %s -g", vipAddr, ipOf("web1"))
	return &sizingLab{lab: l, clients: l.generator(netip.MustParseAddrPort(vipAddr))}
}

// fill opens further connections, and checks that IPVS has them all.
func (l *sizingLab) fill(n int) []flow {
	l.t.Helper()
	before := l.entries()
	flows := l.clients.establish(n)
	if added := l.entries() - before; added != n {
		l.t.Fatalf("IPVS has %d of %d connections", added, n)
	}
	return flows
}

func (l *sizingLab) entries() int { return countEntries(l.table()) }

func countEntries(table ipvs.Table) (n int) {
	for _, service := range table {
		for _, d := range service.Destinations {
			n += int(d.Active + d.Inactive)
		}
	}
	return n
}

// number returns the output of a script.
func (l *lab) number(script string, args ...any) int {
	l.t.Helper()
	n, err := strconv.Atoi(strings.TrimSpace(l.sh(script, args...)))
	if err != nil {
		l.t.Fatal(err)
	}
	return n
}

// medianTime returns the time that a step takes.
func medianTime(runs int, step func()) time.Duration {
	var times []time.Duration
	for range runs {
		began := time.Now()
		step()
		times = append(times, time.Since(began))
	}
	slices.Sort(times)
	return times[runs/2]
}

// packetTime returns the microseconds from the client to the server for packets of random connections.
func (l *sizingLab) packetTime(flows []flow) float64 {
	const runs, packets = 201, packetsPerCall // short runs keep the work of other processes out of the median
	some := make([]flow, packets)
	took := medianTime(runs, func() {
		for i := range some {
			some[i] = flows[rand.N(len(flows))]
		}
		l.clients.send(some, tcpACK)
	})
	return float64(took.Microseconds()) / packets
}

// listTime returns the time to read the whole connection table.
func (l *sizingLab) listTime(runs int) time.Duration {
	list := func(kernel *ipvs.Client) error {
		for _, err := range kernel.Connections(ipvs.ConnectionFilter{}) {
			if err != nil {
				return err
			}
		}
		return nil
	}
	return medianTime(runs, func() { l.withIPVS(list) }).Round(time.Millisecond)
}

func TestKernelSizingBuckets(t *testing.T) {
	printRow("conn_tab_bits", "µs per packet with 10,000 connections", "100,000", "500,000")
	for _, bits := range []int{kernelBits, packageBits, largestBits} {
		t.Run(fmt.Sprint(bits), func(t *testing.T) {
			l := newSizingLab(t, bits)
			row := []any{bits}
			var flows []flow
			for _, n := range []int{10_000, 100_000, 500_000} {
				flows = append(flows, l.fill(n-len(flows))...)
				row = append(row, fmt.Sprintf("%.1f", l.packetTime(flows)))
			}
			printRow(row...)
		})
	}
}

func TestKernelSizingListing(t *testing.T) {
	printRow("conn_tab_bits", "Time to list no connections", "2,000", "10,000", "100,000")
	for _, bits := range []int{kernelBits, packageBits, largestBits} {
		t.Run(fmt.Sprint(bits), func(t *testing.T) {
			l := newSizingLab(t, bits)
			row := []any{bits}
			for _, size := range []struct{ entries, runs int }{{0, 5}, {2000, 5}, {10_000, 3}, {100_000, 1}} {
				l.fill(size.entries - l.entries())
				row = append(row, l.listTime(size.runs))
			}
			printRow(row...)
		})
	}
}

func TestKernelSizingMemory(t *testing.T) {
	const connections = 100_000
	printRow("100,000 connections with NAT", "Bytes for each", "Entries in conntrack")
	for _, tracking := range []int{0, 1} {
		name := fmt.Sprint("conntrack=", tracking)
		t.Run(name, func(t *testing.T) {
			l := newSizingLab(t, packageBits)
			l.sh("ipvsadm -e -t %s -r %s -m; iptables-legacy -A INPUT -m conntrack --ctstate NEW", vipAddr, ipOf("web1"))
			t.Cleanup(func() { l.sh("iptables-legacy -F") })
			l.sysctl("net.netfilter.nf_conntrack_checksum", 0)
			l.sysctl("net.netfilter.nf_conntrack_max", 2*connections)
			l.sysctl("net.ipv4.vs.conntrack", tracking)
			slabBytes := func() int { return l.number("awk '/^SUnreclaim/ { print $2 }' /proc/meminfo") << 10 }
			time.Sleep(time.Minute) // the kernel frees the memory of the previous test
			before := slabBytes()
			l.fill(connections)
			printRow(name, (slabBytes()-before)/connections, l.number("sysctl -n net.netfilter.nf_conntrack_count"))
		})
	}
}

// observedPolicy needs values for forward and observe. Only NAT makes LuaVS listen for the resets of servers.
const observedPolicy = `virtual_server "10.10.31.100:80" {
  scheduler = "rr", forward = %q, observe = %v, check = check.tcp {},
  real_server "192.168.31.101:80", real_server "192.168.31.102:80",
}`

func (l *sizingLab) runObserved(forward string, observe bool) *daemon {
	d := l.run(l.policy("web.lua", fmt.Sprintf(observedPolicy, forward, observe)))
	l.holds("web1", "web2")
	return d
}

func TestKernelSizingObserve(t *testing.T) {
	const rounds = 9
	printRow("µs per packet", "Without observe: median (range)", "With observe", "Difference")
	for _, forward := range []string{"nat", "dr"} {
		t.Run(forward, func(t *testing.T) {
			l := newSizingLab(t, packageBits)
			l.direct("web2")
			l.start("web1")
			l.start("web2")
			l.runObserved(forward, false).end()
			flows := l.fill(10_000)
			measure := func(observe bool) float64 {
				d := l.runObserved(forward, observe)
				defer d.end()
				time.Sleep(3 * time.Second) // the start has aftereffects
				return l.packetTime(flows)
			}
			var without, with, extra []float64
			for i := range rounds {
				without = append(without, measure(false))
				with = append(with, measure(true))
				extra = append(extra, with[i]-without[i])
			}
			printRow(forward, medianAndRange(without), medianAndRange(with), medianAndRange(extra))
		})
	}
}

func medianAndRange(values []float64) string {
	slices.Sort(values)
	return fmt.Sprintf("%.2f (%.2f to %.2f)", values[len(values)/2], values[0], values[len(values)-1])
}

// TestKernelSizingDiagnosis has the costliest table for the diagnosis: its sample reaches to the last bucket, and new
// clients of a NAT server keep calling for one.
func TestKernelSizingDiagnosis(t *testing.T) {
	const lasts, clientEvery = 5 * time.Minute, 4 * time.Second
	printRow("conn_tab_bits", "The daemon's share of a core with 2,000 connections")
	for _, bits := range []int{kernelBits, packageBits, largestBits} {
		t.Run(fmt.Sprint(bits), func(t *testing.T) {
			l := newSizingLab(t, bits)
			l.start("web1")
			d := l.run(l.policy("web.lua", fmt.Sprintf(`virtual_server %q { real_server "%s:80" }`, vipAddr, ipOf("web1"))))
			d.awaitDiagnosis()
			l.fill(2000)
			before := l.cpuTimeOf(d)
			for range lasts / clientEvery {
				l.askMany(1)
				time.Sleep(clientEvery)
			}
			used := l.cpuTimeOf(d) - before
			printRow(bits, fmt.Sprintf("%.2f%%", 100*used.Seconds()/lasts.Seconds()))
		})
	}
}

func (l *lab) cpuTimeOf(d *daemon) time.Duration {
	const clockTick = 10 * time.Millisecond
	return clockTick * time.Duration(l.number("awk '{ print $14 + $15 }' /proc/%d/stat", d.cmd.Process.Pid))
}

func TestKernelSizingSYNFlood(t *testing.T) {
	const rate, seconds, idle = 1000, 120, 1000
	printRow("1,000 SYNs per second", "Half-open entries after two minutes", "Of 1,000 idle connections", "Of 1,000 new ones")
	for _, setting := range []string{"drop_entry=0", "drop_entry=3", "drop_packet=3", "secure_tcp=3"} {
		t.Run(setting, func(t *testing.T) {
			l := newSizingLab(t, packageBits)
			g := l.generator(l.clients.vip, "web1")
			old := g.establish(idle)
			g.send(old, tcpACK) // a request
			l.sh("sysctl -w net.ipv4.vs.%s", setting)
			pulse := time.NewTicker(time.Second)
			for range seconds {
				<-pulse.C
				g.send(g.newFlows(rate), tcpSYN)
			}
			entries := l.entries()
			kept := len(g.trace(old, tcpACK))
			admitted := len(g.trace(g.establish(idle), tcpACK))
			printRow(setting, entries-kept, kept, admitted)
		})
	}
}
