package vrrp

import (
	"encoding/binary"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// ARP and neighbour discovery serve two purposes: to announce that a VIP is here, and to probe which other hosts have it.

// An announcer sends ARP and neighbour discovery messages. It keeps its sockets, because closing one takes tens of
// milliseconds.
type announcer struct {
	// sending guards sockets, which has a file descriptor for each address family.
	sending sync.Mutex
	sockets map[uint8]int
}

func (a *announcer) announce(l link, ip netip.Addr) error {
	if !l.hasNeighbours() {
		return nil
	}
	a.sending.Lock()
	defer a.sending.Unlock()
	fd, err := a.socketFor(ip)
	if err != nil {
		return err
	}
	if ip.Is4() {
		return unix.Sendto(fd, arpRequest(l.mac, ip, ip), 0, arpBroadcast(l.index))
	}
	allNodes := sockaddr6(netip.IPv6LinkLocalAllNodes(), l.index)
	return unix.Sendto(fd, neighbourAdvertisement(l.mac, ip), 0, allNodes)
}

// socketFor returns the socket for the family of an address, and opens it if necessary.
func (a *announcer) socketFor(ip netip.Addr) (int, error) {
	if fd, isOpen := a.sockets[family(ip)]; isOpen {
		return fd, nil
	}
	fd, err := neighbourSocket(ip)
	if err != nil {
		return 0, err
	}
	a.sockets[family(ip)] = fd
	return fd, nil
}

// neighbourSocket opens a socket for ARP or for neighbour discovery, depending on the family of an address.
func neighbourSocket(ip netip.Addr) (int, error) {
	if ip.Is4() {
		return unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|socketFlags, 0)
	}
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_RAW|socketFlags, unix.IPPROTO_ICMPV6)
	if err != nil {
		return 0, err
	}
	options := map[int]int{unix.IPV6_MULTICAST_HOPS: hopLimit, unix.IPV6_MULTICAST_LOOP: 0}
	if err := setOptions(fd, unix.SOL_IPV6, options); err != nil {
		unix.Close(fd)
		return 0, err
	}
	return fd, nil
}

// arpBroadcast returns the destination of ARP requests on the interface with an index.
func arpBroadcast(index int) *unix.SockaddrLinklayer {
	inNetworkOrder := binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP)
	return &unix.SockaddrLinklayer{
		Ifindex:  index,
		Protocol: binary.NativeEndian.Uint16(inNetworkOrder),
		Halen:    macSize,
		Addr:     [8]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff},
	}
}

// sockaddr6 returns an IPv6 destination on the interface with an index.
func sockaddr6(ip netip.Addr, index int) *unix.SockaddrInet6 {
	return &unix.SockaddrInet6{Addr: ip.As16(), ZoneId: uint32(index)}
}

const (
	// probeTimeout is how long a probe collects answers.
	probeTimeout = 100 * time.Millisecond

	maxAnswerSize = 128
)

// A probeKey is what the targets that share a socket have in common.
type probeKey struct {
	index int
	is6   bool
}

// probe probes all interfaces and address families concurrently.
func (*announcer) probe(all []target) probeAnswers {
	batches := map[probeKey][]target{}
	for _, t := range all {
		key := probeKey{index: t.index, is6: t.ip.Is6()}
		batches[key] = append(batches[key], t)
	}
	results := make(chan probeAnswers)
	for key, batch := range batches {
		go func() { results <- probeBatch(key, batch) }()
	}
	answers := probeAnswers{}
	for range len(batches) {
		maps.Copy(answers, <-results)
	}
	return answers
}

// probeBatch returns no answers if it cannot use a socket. Announcements then fail too, and that is reported.
func probeBatch(key probeKey, batch []target) probeAnswers {
	fd, err := neighbourSocket(batch[0].ip)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	if !key.is6 {
		if err := unix.Bind(fd, arpBroadcast(key.index)); err != nil {
			return nil
		}
	}

	probed := map[netip.Addr]target{}
	for _, t := range batch {
		if err := sendProbe(fd, t); err == nil {
			probed[t.ip] = t
		}
	}
	return collectAnswers(fd, key.is6, probed)
}

// sendProbe asks which host has an address, without claiming it.
func sendProbe(fd int, t target) error {
	if t.ip.Is4() {
		return unix.Sendto(fd, arpRequest(t.mac[:], netip.IPv4Unspecified(), t.ip), 0, arpBroadcast(t.index))
	}
	return unix.Sendto(fd, neighbourSolicitation(t.mac[:], t.ip), 0, sockaddr6(solicitedNodeGroup(t.ip), t.index))
}

// collectAnswers reads for the whole timeout, because several hosts may answer for one address.
func collectAnswers(fd int, is6 bool, probed map[netip.Addr]target) probeAnswers {
	answers := probeAnswers{}
	buffer := make([]byte, maxAnswerSize)
	deadline := time.Now().Add(probeTimeout)
	for left := probeTimeout; left > 0; left = time.Until(deadline) {
		roundedUp := int(left.Milliseconds()) + 1
		awaitReadable(fd, roundedUp)
		size, err := unix.Read(fd, buffer)
		if err != nil {
			continue
		}
		ip, mac := parseAnswer(buffer[:size], is6)
		if t, ok := probed[ip]; ok {
			answers[t] = append(answers[t], slices.Clone(mac))
		}
	}
	return answers
}
