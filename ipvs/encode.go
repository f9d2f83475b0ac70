package ipvs

import (
	"cmp"
	"encoding/binary"
	"math"
	"net/netip"
	"time"
)

// The functions in this file encode values that passed Validate; decode.go has
// their counterparts.

// appendKey appends the attributes that identify a service.
func appendKey(b []byte, k ServiceKey) []byte {
	b = appendUint16(b, svcAF, uint16(k.Family))
	if k.FWMark > 0 {
		return appendUint32(b, svcFWMark, k.FWMark)
	}
	b = appendUint16(b, svcProtocol, uint16(k.Protocol))
	b = appendAddr(b, svcAddr, k.Addr.Addr())
	return appendPort(b, svcPort, k.Addr.Port())
}

func appendKeyNest(b []byte, k ServiceKey) []byte {
	start := len(b)
	b = appendKey(openNest(b, attrService), k)
	closeNest(b, start)
	return b
}

// appendService appends all fields of a service. The mask of the flags is full, so
// each flag is set or cleared. Without a name the kernel removes the persistence
// engine.
func appendService(b []byte, s Service) []byte {
	start := len(b)
	b = appendKey(openNest(b, attrService), s.ServiceKey)
	b = appendName(b, svcSchedName, s.Scheduler)
	if s.PE != "" {
		b = appendName(b, svcPEName, s.PE)
	}
	var flags [flagsAndMaskSize]byte
	binary.NativeEndian.PutUint32(flags[:4], serviceFlags(s))
	binary.NativeEndian.PutUint32(flags[4:], math.MaxUint32)
	b = appendAttr(b, svcFlags, flags[:]...)
	b = appendUint32(b, svcTimeout, uint32(s.Persistence/time.Second))
	b = appendNetmask(b, s.Netmask, s.Family)
	closeNest(b, start)
	return b
}

func serviceFlags(s Service) uint32 {
	flags := uint32(s.SchedFlags)
	if s.Persistence > 0 {
		flags |= flagPersistent
	}
	if s.OnePacket {
		flags |= flagOnePacket
	}
	return flags
}

func appendNetmask(b []byte, mask netip.Addr, f Family) []byte {
	if f == INET6 {
		return appendUint32(b, svcNetmask, prefixLen(mask))
	}
	return appendAddr(b, svcNetmask, cmp.Or(mask, fullMask4))
}

// appendAddr appends the 4 or 16 bytes of an address.
func appendAddr(b []byte, typ uint16, a netip.Addr) []byte {
	if a.Is4() {
		four := a.As4()
		return appendAttr(b, typ, four[:]...)
	}
	full := a.As16()
	return appendAttr(b, typ, full[:]...)
}

// appendDestinationKey appends the attributes that identify a destination. Without
// the family the kernel would truncate an IPv6 address in an IPv4 service.
func appendDestinationKey(b []byte, addr netip.AddrPort) []byte {
	b = appendUint16(b, destAddrFamily, uint16(FamilyOf(addr.Addr())))
	b = appendAddr(b, destAddr, addr.Addr())
	return appendPort(b, destPort, addr.Port())
}

func appendDestinationKeyNest(b []byte, addr netip.AddrPort) []byte {
	start := len(b)
	b = appendDestinationKey(openNest(b, attrDest), addr)
	closeNest(b, start)
	return b
}

// appendDestination appends all fields of a destination. A tunnel always has its
// encapsulation, because the kernel would reset a missing one to plain IPIP.
func appendDestination(b []byte, d Destination) []byte {
	start := len(b)
	b = appendDestinationKey(openNest(b, attrDest), d.Addr)
	b = appendUint32(b, destForward, uint32(d.Forward))
	b = appendUint32(b, destWeight, uint32(d.Weight))
	b = appendUint32(b, destUThresh, d.UpperThreshold)
	b = appendUint32(b, destLThresh, d.LowerThreshold)
	if d.Forward == Tunnel {
		b = appendAttr(b, destTunType, byte(d.Encapsulation.Type))
		b = appendPort(b, destTunPort, d.Encapsulation.Port)
		b = appendUint16(b, destTunFlags, uint16(d.Encapsulation.Flags))
	}
	closeNest(b, start)
	return b
}

// commands has the kernel's command for each operation.
var commands = [...]uint8{
	AddService:     cmdNewService,
	SetService:     cmdSetService,
	DelService:     cmdDelService,
	AddDestination: cmdNewDest,
	SetDestination: cmdSetDest,
	DelDestination: cmdDelDest,
}

// appendChange appends the request for a change. It asks for no acknowledgement,
// so the kernel answers only if the change fails.
func appendChange(b []byte, family uint16, seq uint32, c Change) []byte {
	start := len(b)
	b = openMessage(b, family, 0, seq, commands[c.Op])
	switch c.Op {
	case AddService, SetService:
		b = appendService(b, c.Service)
	default:
		b = appendKeyNest(b, c.Service.ServiceKey)
	}
	switch c.Op {
	case AddDestination, SetDestination:
		b = appendDestination(b, c.Destination)
	case DelDestination:
		b = appendDestinationKeyNest(b, c.Destination.Addr)
	}
	closeMessage(b, start)
	return b
}
