package proxy

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"iter"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"luavs/ipvs"
)

// Some clients never reach a worker, because the kernel passes them to IPVS or cannot reply to them. The proxy
// therefore reads the kernel's network tables, which needs no privilege and loads no module, unlike netlink.

const (
	tablesDirectory   = "/proc/thread-self/net/"
	maxTableSize      = 64 << 20
	watchNetworkEvery = 5 * time.Second
)

// watchNetwork repeats itself until the proxy finishes.
func (p *Proxy) watchNetwork() {
	inIPVS := readIPVS()
	isGatewayDead := hasDeadGateway()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inIPVS = inIPVS
	for _, s := range p.services {
		s.judgeDrops(isGatewayDead, p.second())
	}
	if !p.isFinishing {
		time.AfterFunc(watchNetworkEvery, p.watchNetwork)
	}
}

// rowsOf yields the columns of each line of a table that has at least so many. A table that the kernel lacks is empty.
func rowsOf(table string, columns int) iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		file, err := os.Open(tablesDirectory + table)
		if err != nil {
			return
		}
		defer file.Close()
		lines := bufio.NewScanner(io.LimitReader(file, maxTableSize))
		for lines.Scan() {
			row := strings.Fields(lines.Text())
			if len(row) >= columns && !yield(row) {
				return
			}
		}
	}
}

// IPVS takes packets before any socket gets them, and its table survives a change of the data plane. The proxy only
// reports such a rival, because it may belong to another program.

// ipvsServices has the TCP and UDP services of the kernel, as [nameInIPVS] spells them.
type ipvsServices map[string]bool

func readIPVS() ipvsServices {
	const protocolColumn, addressColumn = 0, 1
	found := ipvsServices{}
	for row := range rowsOf("ip_vs", addressColumn+1) {
		protocol := row[protocolColumn]
		if protocol == "TCP" || protocol == "UDP" {
			found[strings.ToLower(protocol+" "+row[addressColumn])] = true
		}
	}
	return found
}

func nameInIPVS(key ipvs.ServiceKey) string {
	ip, port := key.Addr.Addr(), key.Addr.Port()
	if ip.Is6() {
		return fmt.Sprintf("%v [%s]:%04x", key.Protocol, ip.StringExpanded(), port)
	}
	return fmt.Sprintf("%v %x:%04x", key.Protocol, ip.AsSlice(), port)
}

// rivalOf returns the service of the kernel that takes the clients from the listeners of one of the proxy.
func (all ipvsServices) rivalOf(key ipvs.ServiceKey, listeners []*listener) (rival ipvs.ServiceKey, found bool) {
	const everyPort = 0
	for _, l := range listeners {
		ip := l.addr.Addr()
		if ip.IsUnspecified() {
			ip = key.Addr.Addr()
		}
		for _, port := range []uint16{l.addr.Port(), everyPort} {
			rival = ipvs.AddrKey(key.Protocol, netip.AddrPortFrom(ip, port))
			if len(all) > 0 && all[nameInIPVS(rival)] {
				return rival, true
			}
		}
	}
	return ipvs.ServiceKey{}, false
}

// deleteCommand quotes the address, because a shell would expand the brackets of IPv6.
func deleteCommand(key ipvs.ServiceKey) string {
	if key.Protocol == ipvs.UDP {
		return fmt.Sprintf("ipvsadm -D -u '%v'", key.Addr)
	}
	return fmt.Sprintf("ipvsadm -D -t '%v'", key.Addr)
}

// The kernel counts a handshake as a drop of the listener if an IPv4 gateway does not respond to ARP. Banned and forged
// clients cause drops too, so drops count as failures only while the gateway is dead.

// judgeDrops notes the handshakes that the kernel has given up since the last call. They have never become connections.
// It needs the proxy's lock.
func (s *service) judgeDrops(isGatewayDead bool, now int64) {
	count := s.newDrops()
	isIPv4 := s.firstListener().addr.Addr().Is4()
	if count > 0 && isGatewayDead && isIPv4 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.failureStreak.noteFailures(count, noGateway, now)
	}
}

func (s *service) newDrops() (count int) {
	if s.isUDP() {
		return 0
	}
	for _, l := range s.listeners {
		total := l.drops()
		count += int(total - l.knownDrops)
		l.knownDrops = total
	}
	return count
}

// hasDeadGateway reports whether the kernel fails to find the hardware address of the default gateway.
func hasDeadGateway() bool {
	const addressColumn, flagsColumn = 0, 2
	const unresolved = "0x0"
	gateway := defaultGateway().String()
	for row := range rowsOf("arp", flagsColumn+1) {
		if row[addressColumn] == gateway {
			return row[flagsColumn] == unresolved
		}
	}
	return false
}

// defaultGateway returns the gateway of the first route, which is the preferred default route if there is one. It reads
// no further, because a director with BGP may have a million routes.
func defaultGateway() netip.Addr {
	const gatewayColumn = 2
	for row := range rowsOf("route", gatewayColumn+1) {
		number, err := strconv.ParseUint(row[gatewayColumn], 16, 32)
		if err == nil { // Otherwise the row is the heading.
			var ip [4]byte
			binary.NativeEndian.PutUint32(ip[:], uint32(number))
			return netip.AddrFrom4(ip)
		}
	}
	return netip.Addr{}
}
