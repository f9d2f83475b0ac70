package ipvs

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"syscall"
)

// Validate returns an [*Error] for values that the kernel would reject or silently
// change in a destination of the service.
func (d Destination) Validate(of Service) error { return d.validate(of.ServiceKey, byKernel) }

// ValidateForProxy is like [Destination.Validate], but accepts an address of the other family, because a proxy opens a
// connection of its own. With direct routing, which no proxy has, that remains an error.
func (d Destination) ValidateForProxy(of Service) error { return d.validate(of.ServiceKey, byProxy) }

// A forwarder is what carries the traffic of a table.
type forwarder uint8

const (
	byKernel forwarder = iota
	byProxy
)

func (d Destination) validate(of ServiceKey, by forwarder) error {
	f := d.fault(of, by)
	if f == nil {
		return nil
	}
	return f.error(fmt.Sprintf("destination %v of %v", d.Addr, of))
}

func (d Destination) fault(of ServiceKey, by forwarder) *fault {
	return cmp.Or(
		addrFault(d.Addr.Addr()),
		d.unicastFault(),
		d.forwardFault(of, by),
		d.weightFault(),
		d.Encapsulation.fault(),
	)
}

func (d Destination) unicastFault() *fault {
	a := d.Addr.Addr()
	broadcast := netip.AddrFrom4([4]byte{255, 255, 255, 255})
	switch {
	case a.IsUnspecified():
		return invalid("%v is not a server address", a)
	case a.IsMulticast() || a == broadcast:
		return invalid("%v is not a unicast address", a)
	}
	return nil
}

// MixesFamilies reports whether IPVS cannot forward to a destination, because its service has the other address family.
// A tunnel may cross families, and a monitor has none.
func MixesFamilies(of ServiceKey, d Destination) bool {
	hasOtherFamily := d.Addr.IsValid() && FamilyOf(d.Addr.Addr()) != of.Family
	return hasOtherFamily && d.Forward != Tunnel && !of.IsMonitor()
}

// connectsTo reports whether a forwarder opens its own connection to a destination, and so can use either family.
func (by forwarder) connectsTo(d Destination) bool { return by == byProxy && d.Forward != Direct }

func (d Destination) forwardFault(of ServiceKey, by forwarder) *fault {
	switch {
	case !slices.Contains([]ForwardMethod{NAT, Local, Tunnel, Direct}, d.Forward):
		return invalid("forwarding method %v is not nat, local, tunnel or dr", d.Forward)
	case MixesFamilies(of, d) && !by.connectsTo(d):
		return invalid("%v cannot forward %v packets to an %v address; only tunnel can",
			d.Forward, of.Family, FamilyOf(d.Addr.Addr()))
	case d.Forward != Tunnel && d.Encapsulation != Encapsulation{}:
		return invalid("encapsulation is for tunnels, not for %v", d.Forward).in(SettingEncapsulation)
	}
	return nil
}

func (d Destination) weightFault() *fault {
	switch {
	case d.Weight < 0 || d.Weight > math.MaxInt32:
		return faultf(syscall.ERANGE, "weight %d is not within 0 and %d", d.Weight, math.MaxInt32)
	case d.LowerThreshold > d.UpperThreshold:
		return faultf(syscall.ERANGE, "lower threshold %d is above the upper, %d", d.LowerThreshold, d.UpperThreshold).
			in(SettingLowerThreshold)
	case d.UpperThreshold > math.MaxInt32:
		return invalid("upper threshold %d is above %d", d.UpperThreshold, math.MaxInt32).in(SettingUpperThreshold)
	}
	return nil
}

func (e Encapsulation) fault() *fault {
	switch {
	case e.Type > GRE:
		return invalid("tunnel type %d is not ipip, gue or gre", e.Type).in(SettingEncapsulation)
	case e.Type == GUE && e.Port == 0:
		return invalid("gue needs a port above zero").in(SettingEncapsulation)
	case e.Type != GUE && e.Port != 0:
		return invalid("%v has no port", e.Type).in(SettingEncapsulation)
	case !e.Type.supports(e.Flags):
		return invalid("%v has no checksum option %d", e.Type, e.Flags).in(SettingEncapsulation)
	}
	return nil
}

// supports reports whether the encapsulation has the checksum option. Options cannot be combined.
func (t TunnelType) supports(flags TunnelFlags) bool {
	switch flags {
	case TunnelChecksum:
		return t == GUE || t == GRE
	case TunnelRemoteChecksum:
		return t == GUE
	}
	return flags == 0
}
