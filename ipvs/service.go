package ipvs

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// A service is identified by its key, which is either a protocol with an address and a port, or a firewall mark.

// A Family is the address family of a service (AF_ in linux/socket.h).
type Family uint16

// The families that IPVS supports.
const (
	INET  Family = 2
	INET6 Family = 10
)

// String returns "inet" or "inet6", as ip(8) does.
func (f Family) String() string {
	switch f {
	case INET:
		return "inet"
	case INET6:
		return "inet6"
	}
	return fmt.Sprintf("family %d", uint16(f))
}

// FamilyOf returns the family of an address.
func FamilyOf(a netip.Addr) Family {
	if a.Is4() || a.Is4In6() {
		return INET
	}
	return INET6
}

// A Protocol is an IP protocol number (linux/in.h).
type Protocol uint16

// The protocols that IPVS supports.
const (
	TCP  Protocol = 6
	UDP  Protocol = 17
	SCTP Protocol = 132
)

// String returns "tcp", "udp" or "sctp".
func (p Protocol) String() string {
	switch p {
	case TCP:
		return "tcp"
	case UDP:
		return "udp"
	case SCTP:
		return "sctp"
	}
	return fmt.Sprintf("protocol %d", uint16(p))
}

// A ServiceKey identifies a service: by protocol, address and port, or by firewall
// mark and family. It is comparable.
type ServiceKey struct {
	Protocol Protocol       // zero with a firewall mark
	Addr     netip.AddrPort // zero with a firewall mark; never a v4-in-v6 address
	FWMark   uint32         // zero for a service with an address
	Family   Family         // of the address, or of the packets with the mark
}

// AddrKey returns the key of a service with an address.
func AddrKey(p Protocol, addr netip.AddrPort) ServiceKey {
	addr = netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
	return ServiceKey{Protocol: p, Addr: addr, Family: FamilyOf(addr.Addr())}
}

// MarkKey returns the key of a service with a firewall mark.
func MarkKey(mark uint32, f Family) ServiceKey {
	return ServiceKey{FWMark: mark, Family: f}
}

// MonitorKey returns a key that no kernel accepts, for servers that are only watched. id is above zero.
func MonitorKey(id uint32) ServiceKey { return ServiceKey{FWMark: id, Family: monitored} }

// monitored is the family of a [MonitorKey]; Linux has no family with this number.
const monitored Family = 0xffff

// IsMonitor reports whether the key is a [MonitorKey].
func (k ServiceKey) IsMonitor() bool { return k.Family == monitored }

// String returns "tcp 10.0.0.1:80", "fwmark 7 inet" or "monitor 7".
func (k ServiceKey) String() string {
	if k.IsMonitor() {
		return fmt.Sprintf("monitor %d", k.FWMark)
	}
	if k.FWMark > 0 {
		return fmt.Sprintf("fwmark %d %v", k.FWMark, k.Family)
	}
	return k.Protocol.String() + " " + k.Addr.String()
}

// SchedFlags are the flags for the scheduler (IP_VS_SVC_F_SCHED1 to 3 in
// linux/ip_vs.h). Their meaning depends on the scheduler; for sh and mh the first
// means fallback and the second port.
type SchedFlags uint32

// The scheduler flags.
const (
	SchedFlag1 SchedFlags = 0x08
	SchedFlag2 SchedFlags = 0x10
	SchedFlag3 SchedFlags = 0x20
)

// A Service is a virtual service, as a client of the kernel sets it. It is
// comparable.
type Service struct {
	ServiceKey

	// Scheduler is the name of a scheduler, such as "wrr": 1 to 15 bytes. The
	// kernel loads the module ip_vs_NAME when it is first used.
	Scheduler  string
	SchedFlags SchedFlags

	// Persistence is how long connections of a client go to the same destination,
	// in whole seconds up to 4294967 s. Zero means that each connection is
	// scheduled on its own.
	Persistence time.Duration

	// Netmask groups clients for persistence: for IPv4 a mask such as
	// 255.255.255.0, for IPv6 the mask of a prefix, such as ffff:ffff::. The zero
	// Addr means a mask of full length: each client on its own.
	Netmask netip.Addr

	// OnePacket schedules every UDP datagram on its own.
	OnePacket bool

	// ProxyProtocol is only for a proxy. The kernel has no such setting, so a [Client] rejects any but the default.
	ProxyProtocol ProxyProtocol

	// LogConnections makes a proxy log each connection that ends. The kernel cannot do that, so a [Client] rejects it.
	LogConnections bool

	// PE is the name of a persistence engine, such as "sip", or empty.
	PE string
}

// A ProxyProtocol is the header with which a proxy tells destinations the address of each client.
type ProxyProtocol uint8

// The values of [Service.ProxyProtocol]. The default leaves the choice to the proxy.
const (
	ProxyProtocolDefault ProxyProtocol = iota
	ProxyProtocolNone
	ProxyProtocolV1
	ProxyProtocolV2
)

// String returns the name that policies use.
func (p ProxyProtocol) String() string {
	switch p {
	case ProxyProtocolNone:
		return "none"
	case ProxyProtocolV1:
		return "v1"
	case ProxyProtocolV2:
		return "v2"
	}
	return "default"
}

// An Entry is a service in the kernel, with its counters and destinations.
type Entry struct {
	Service
	Stats        Stats
	Destinations []DestinationEntry // sorted by address and port
}

// A Table is a list of services, sorted by key.
type Table []Entry

// ParseServiceKey parses the result of [ServiceKey.String].
func ParseServiceKey(text string) (ServiceKey, error) {
	key, err := parseKeyWords(text)
	if err != nil || key.String() != text {
		return ServiceKey{}, fmt.Errorf("service %q is not like tcp 10.0.0.1:80 or fwmark 7 inet", text)
	}
	return key, nil
}

// markFamilies has the family for each word that can follow the number in the text of a key.
var markFamilies = map[string]Family{"inet": INET, "inet6": INET6, "": monitored}

// parseKeyWords parses a key leniently: it also accepts spellings that [ServiceKey.String] never returns.
func parseKeyWords(text string) (ServiceKey, error) {
	kind, rest, _ := strings.Cut(text, " ")
	if kind == "fwmark" || kind == "monitor" {
		number, family, _ := strings.Cut(rest, " ")
		mark, err := parseUnsigned[uint32](number, 32)
		return MarkKey(mark, markFamilies[family]), err
	}
	protocol, err := ParseProtocol(kind)
	if err != nil {
		return ServiceKey{}, err
	}
	addr, err := netip.ParseAddrPort(rest)
	return AddrKey(protocol, addr), err
}

// MarshalText returns the result of String, so that JSON has it, too.
func (k ServiceKey) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText parses the result of String.
func (k *ServiceKey) UnmarshalText(text []byte) (err error) {
	*k, err = ParseServiceKey(string(text))
	return err
}
