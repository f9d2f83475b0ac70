package doctor

import (
	"fmt"
	"math/bits"

	"luavs/ipvs"
)

// How much of a table is in use. Entries expire all the time, so a full one is seldom exactly at its limit.
const (
	nearlyFull = 0.9
	full       = 0.99
)

func (e *ruleContext) usage(entries int, limit sysctl) float64 {
	if e.sysctls[limit] <= 0 {
		return 0
	}
	return float64(entries) / float64(e.sysctls[limit])
}

func (e *ruleContext) conntrackTable() {
	const usualSize = 1 << 16
	if used := e.usage(e.sysctls[conntrackCount], conntrackMax); used >= nearlyFull {
		e.report(Finding{
			Name: ConntrackFull, Severity: e.problemIf(used >= full),
			Effect:   "New connections are dropped whenever the connection tracking table is full.",
			Evidence: e.show(conntrackMax) + ", and all or nearly all entries are in use",
			Fix:      []string{conntrackMax.set(max(2*e.sysctls[conntrackMax], usualSize))},
		})
	}
}

func (e *ruleContext) connectionBuckets() {
	const (
		maxPerBucket = 8  // shorter lists cost little
		packageBits  = 18 // as in cmd/luavs/packaging/modprobe.conf
		maxBits      = 20 // older kernels fall back to their default if they are given more
	)
	connections := 0
	for _, entry := range e.table {
		for _, d := range entry.Destinations {
			connections += int(d.Active) + int(d.Inactive) + int(d.Persistent)
		}
	}
	canGrow := e.buckets > 0 && e.buckets < 1<<maxBits
	if !canGrow || connections <= maxPerBucket*e.buckets {
		return
	}
	wanted := min(max(bits.Len(uint(connections)), packageBits), maxBits)
	e.report(Finding{
		Name: FewBuckets, Severity: Hint,
		Effect:   "Forwarding takes more CPU time than necessary, because the hash table of connections is too small.",
		Evidence: fmt.Sprintf("IPVS has %d connections in %d buckets", connections, e.buckets),
		Fix:      []string{fmt.Sprintf("echo 'options ip_vs conn_tab_bits=%d' >>/etc/modprobe.d/ip_vs.conf", wanted)},
		Advice:   fmt.Sprintf("It takes effect at the next boot. If IPVS is built into the kernel, boot with ip_vs.conn_tab_bits=%d instead.", wanted),
	})
}

func (e *ruleContext) neighbourTables() {
	for family, limit := range map[ipvs.Family]sysctl{ipvs.INET: ipv4Neighbours, ipvs.INET6: ipv6Neighbours} {
		if e.usage(e.learned[family], limit) >= nearlyFull {
			e.report(Finding{
				Name: NeighboursFull, Severity: Hint,
				Effect:   "Packets for servers and clients are dropped whenever the neighbour table is full.",
				Evidence: fmt.Sprintf("%s, and %d entries are in use", e.show(limit), e.learned[family]),
				Fix:      []string{limit.set(2 * max(e.sysctls[limit], e.learned[family]))},
			})
		}
	}
}
