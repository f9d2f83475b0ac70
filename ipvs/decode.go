package ipvs

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"
)

// The functions in this file decode the services, destinations and counters in the kernel's answers; encode.go has their
// counterparts.

// rawService collects the attributes of a service. Some can only be decoded when
// the family is known, which may come after them.
type rawService struct {
	entry   Entry
	addr    []byte
	port    uint16
	netmask attribute
	flags   uint32
	timeout uint32

	// hasStats64 is true once the 64-bit counters are read, which take precedence over those of 32 bits.
	hasStats64 bool
}

// decodeService decodes an answer to GET_SERVICE.
func decodeService(b []byte) (Entry, error) {
	b, err := findNest(b, attrService)
	if err != nil {
		return Entry{}, fmt.Errorf("decode service: %w", err)
	}
	var raw rawService
	var r payloadReader
	for a, err := range attributes(b) {
		if err != nil {
			return Entry{}, fmt.Errorf("decode service: %w", err)
		}
		raw.read(a, &r)
	}
	e, err := raw.service()
	err = errors.Join(r.err, err)
	if err != nil {
		return Entry{}, fmt.Errorf("decode service: %w", err)
	}
	return e, nil
}

func (raw *rawService) read(a attribute, r *payloadReader) {
	e := &raw.entry
	switch a.typ {
	case svcAF:
		e.Family = Family(r.uint16(a))
	case svcProtocol:
		e.Protocol = Protocol(r.uint16(a))
	case svcAddr:
		raw.addr = a.payload
	case svcPort:
		raw.port = r.port(a)
	case svcFWMark:
		e.FWMark = r.uint32(a)
	case svcSchedName:
		e.Scheduler = r.knownName(a, schedulers)
	case svcFlags:
		if r.hasSize(a, flagsAndMaskSize) {
			raw.flags = binary.NativeEndian.Uint32(a.payload)
		}
	case svcTimeout:
		raw.timeout = r.uint32(a)
	case svcNetmask:
		raw.netmask = a
	case svcPEName:
		e.PE = r.name(a)
	case svcStats:
		if !raw.hasStats64 {
			e.Stats.read(a, r)
		}
	case svcStats64:
		e.Stats.read(a, r)
		raw.hasStats64 = true
	}
}

// service decodes the attributes that depend on others.
func (raw *rawService) service() (Entry, error) {
	e := raw.entry
	if e.Family != INET && e.Family != INET6 {
		return Entry{}, fmt.Errorf("unknown %v", e.Family)
	}
	e.OnePacket = raw.flags&flagOnePacket != 0
	e.SchedFlags = SchedFlags(raw.flags & flagsSched)
	if raw.flags&flagPersistent != 0 {
		e.Persistence = time.Duration(raw.timeout) * time.Second
	}
	if e.Persistence > 0 && raw.netmask.payload != nil {
		mask, err := decodeNetmask(raw.netmask, e.Family)
		if err != nil {
			return Entry{}, err
		}
		e.Netmask = normalizeMask(mask)
	}
	if e.FWMark > 0 {
		e.Protocol = 0
		return e, nil
	}
	addr, err := decodeAddr(raw.addr, e.Family)
	if err != nil {
		return Entry{}, err
	}
	e.Addr = netip.AddrPortFrom(addr, raw.port)
	return e, nil
}

// decodeNetmask decodes the mask of an IPv4 service, or the prefix length of an IPv6 service. Both have four bytes.
func decodeNetmask(a attribute, f Family) (netip.Addr, error) {
	var r payloadReader
	length := r.uint32(a)
	switch {
	case r.err != nil:
		return netip.Addr{}, r.err
	case f == INET:
		return netip.AddrFrom4([4]byte(a.payload)), nil
	case length == 0 || length > ipv6Bits:
		return netip.Addr{}, fmt.Errorf("prefix of %d bits", length)
	}
	return prefixMask(int(length)), nil
}

// decodeAddr decodes an address, which the kernel pads to 16 bytes.
func decodeAddr(b []byte, f Family) (netip.Addr, error) {
	switch {
	case f == INET && len(b) >= net.IPv4len:
		return netip.AddrFrom4([4]byte(b)), nil
	case f == INET6 && len(b) >= net.IPv6len:
		return netip.AddrFrom16([16]byte(b)), nil
	}
	return netip.Addr{}, fmt.Errorf("%v address of %d bytes", f, len(b))
}

// rawDestination collects the attributes of a destination. The address can only be
// decoded when the family is known, which may come after it.
type rawDestination struct {
	entry  DestinationEntry
	family Family
	addr   []byte
	port   uint16

	// hasStats64 is true once the 64-bit counters are read, which take precedence over those of 32 bits.
	hasStats64 bool
}

// decodeDestination decodes an answer to GET_DEST. Kernels before 3.18 send no
// family: then it is that of the service.
func decodeDestination(b []byte, service Family) (DestinationEntry, error) {
	b, err := findNest(b, attrDest)
	if err != nil {
		return DestinationEntry{}, fmt.Errorf("decode destination: %w", err)
	}
	raw := rawDestination{family: service}
	var r payloadReader
	for a, err := range attributes(b) {
		if err != nil {
			return DestinationEntry{}, fmt.Errorf("decode destination: %w", err)
		}
		raw.read(a, &r)
	}
	addr, err := decodeAddr(raw.addr, raw.family)
	err = errors.Join(r.err, err)
	if err != nil {
		return DestinationEntry{}, fmt.Errorf("decode destination: %w", err)
	}
	e := raw.entry
	e.Addr = netip.AddrPortFrom(addr, raw.port)
	if e.Forward != Tunnel {
		// The kernel stores an encapsulation for any destination, but uses it only for tunnels.
		e.Encapsulation = Encapsulation{}
	}
	return e, nil
}

func (raw *rawDestination) read(a attribute, r *payloadReader) {
	e := &raw.entry
	switch a.typ {
	case destAddr:
		raw.addr = a.payload
	case destPort:
		raw.port = r.port(a)
	case destForward:
		e.Forward = ForwardMethod(r.uint32(a) & forwardMask)
	case destWeight:
		e.Weight = int(int32(r.uint32(a)))
	case destUThresh:
		e.UpperThreshold = r.uint32(a)
	case destLThresh:
		e.LowerThreshold = r.uint32(a)
	case destActive:
		e.Active = r.uint32(a)
	case destInactive:
		e.Inactive = r.uint32(a)
	case destPersistent:
		e.Persistent = r.uint32(a)
	case destAddrFamily:
		raw.family = cmp.Or(Family(r.uint16(a)), raw.family)
	case destTunType:
		e.Encapsulation.Type = TunnelType(r.uint8(a))
	case destTunPort:
		e.Encapsulation.Port = r.port(a)
	case destTunFlags:
		e.Encapsulation.Flags = TunnelFlags(r.uint16(a))
	case destStats:
		if !raw.hasStats64 {
			e.Stats.read(a, r)
		}
	case destStats64:
		e.Stats.read(a, r)
		raw.hasStats64 = true
	}
}

// read decodes a nest of counters, of 32 or of 64 bits.
func (s *Stats) read(nest attribute, r *payloadReader) {
	for a, err := range attributes(nest.payload) {
		if err != nil {
			r.err = err
			return
		}
		if counter := s.counter(a.typ); counter != nil {
			*counter = r.counter(a)
		}
	}
}

// counter returns the field for a type of attribute, or nil if there is none.
func (s *Stats) counter(typ uint16) *uint64 {
	switch typ {
	case statsConns:
		return &s.Connections
	case statsInPkts:
		return &s.InPackets
	case statsOutPkts:
		return &s.OutPackets
	case statsInBytes:
		return &s.InBytes
	case statsOutBytes:
		return &s.OutBytes
	case statsCPS:
		return &s.ConnectionRate
	case statsInPPS:
		return &s.InPacketRate
	case statsOutPPS:
		return &s.OutPacketRate
	case statsInBPS:
		return &s.InByteRate
	case statsOutBPS:
		return &s.OutByteRate
	}
	return nil
}
