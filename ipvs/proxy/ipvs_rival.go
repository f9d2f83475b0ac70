package proxy

import (
	"bufio"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"time"

	"luavs/ipvs"
)

// IPVS takes packets before any socket gets them, and its table survives a change of the data plane. The proxy only
// reports such a rival, because it may belong to another program.

const (
	// ipvsFile needs no privilege and loads no module, unlike netlink.
	ipvsFile = "/proc/thread-self/net/ip_vs"

	maxIPVSFile   = 64 << 20
	readIPVSEvery = 5 * time.Second
)

// ipvsServices has the TCP and UDP services of the kernel, as [nameInIPVS] spells them.
type ipvsServices map[string]bool

// followIPVS keeps p.inIPVS up to date until the proxy finishes.
func (p *Proxy) followIPVS() {
	found := readIPVS()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inIPVS = found
	if !p.isFinishing {
		time.AfterFunc(readIPVSEvery, p.followIPVS)
	}
}

func readIPVS() ipvsServices {
	file, err := os.Open(ipvsFile)
	if err != nil { // The kernel has no IPVS.
		return nil
	}
	defer file.Close()
	found := ipvsServices{}
	lines := bufio.NewScanner(io.LimitReader(file, maxIPVSFile))
	for lines.Scan() {
		protocol, rest, _ := strings.Cut(lines.Text(), "  ")
		if protocol == "TCP" || protocol == "UDP" {
			addr, _, _ := strings.Cut(rest, " ")
			found[strings.ToLower(protocol+" "+addr)] = true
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
