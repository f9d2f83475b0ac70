package ipvs

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"
)

// A fault is a reason not to send a value: the kernel would reject it with this
// errno, or silently change it.
type fault struct {
	errno  syscall.Errno
	reason string

	// setting is empty unless one of the [Setting] values is at fault.
	setting Setting
}

func faultf(errno syscall.Errno, format string, args ...any) *fault {
	return &fault{errno: errno, reason: fmt.Sprintf(format, args...)}
}

func invalid(format string, args ...any) *fault { return faultf(syscall.EINVAL, format, args...) }

// in records which setting is at fault, and returns f.
func (f *fault) in(setting Setting) *fault {
	f.setting = setting
	return f
}

// error returns the fault as an error of op, or nil if there is no fault.
func (f *fault) error(op string) error {
	if f == nil {
		return nil
	}
	return &Error{Op: op, Errno: f.errno, Reason: f.reason, Setting: f.setting}
}

// fault checks the fields that the operation uses.
func (c Change) fault(by forwarder) *fault {
	key := c.Service.ServiceKey
	switch c.Op {
	case AddService, SetService:
		return c.Service.fault()
	case DelService:
		return key.fault()
	case AddDestination, SetDestination:
		return cmp.Or(key.fault(), c.Destination.fault(key, by))
	case DelDestination:
		return cmp.Or(key.fault(), addrFault(c.Destination.Addr.Addr()))
	}
	return invalid("unknown operation")
}

// validateKeys returns an error for the first key that no service can have.
func validateKeys(keys []ServiceKey) error {
	for _, key := range keys {
		if f := key.fault(); f != nil {
			return f.error("get service " + key.String())
		}
	}
	return nil
}

// fitsName reports whether the kernel can store the name of a scheduler, a persistence engine or an interface.
func fitsName(name string) bool { return len(name) <= maxName && !strings.ContainsRune(name, 0) }

func (k ServiceKey) fault() *fault {
	hasAddress := k.Protocol != 0 || k.Addr != netip.AddrPort{}
	switch {
	case k.Family != INET && k.Family != INET6:
		return faultf(syscall.EAFNOSUPPORT, "%v is neither inet nor inet6", k.Family)
	case k.FWMark > 0 && hasAddress:
		return invalid("a firewall mark replaces protocol and address; set one or the other")
	case k.FWMark > 0:
		return nil
	case !k.Addr.IsValid():
		return invalid("needs an address or a firewall mark above zero")
	case k.Protocol == 0 || k.Protocol > math.MaxUint8:
		return invalid("%v is not a protocol number", k.Protocol)
	case FamilyOf(k.Addr.Addr()) != k.Family:
		return invalid("the address is not %v", k.Family)
	}
	return addrFault(k.Addr.Addr())
}

// addrFault rejects addresses that the kernel's format cannot express.
func addrFault(a netip.Addr) *fault {
	switch {
	case !a.IsValid():
		return invalid("needs an address")
	case a.Is4In6():
		return invalid("%v is an IPv4 address in IPv6 form; write %v", a, a.Unmap())
	case a.Zone() != "":
		return invalid("%v has a zone, which IPVS does not support", a)
	}
	return nil
}

// Validate returns an [*Error] for values that the kernel would reject or silently
// change. Client and Memory validate each change.
func (s Service) Validate() error {
	f := s.fault()
	if f == nil {
		return nil
	}
	return f.error("service " + s.ServiceKey.String())
}

func (s Service) fault() *fault {
	return cmp.Or(
		s.ServiceKey.fault(),
		s.portFault(),
		s.nameFault(),
		s.flagFault(),
		s.persistenceFault(),
		s.netmaskFault(),
	)
}

func (s Service) portFault() *fault {
	switch {
	case s.FWMark > 0:
		return nil
	case s.Protocol != TCP && s.Protocol != UDP && s.Protocol != SCTP:
		return invalid("%v is not tcp, udp or sctp", s.Protocol)
	case s.Addr.Port() == 0 && s.Persistence == 0:
		return invalid("port 0 means all ports and needs persistence")
	}
	return nil
}

func (s Service) nameFault() *fault {
	if s.Scheduler == "" {
		return faultf(syscall.ENOENT, "needs a scheduler, such as wlc")
	}
	for _, name := range []string{s.Scheduler, s.PE} {
		if !fitsName(name) {
			return invalid("name %q is not 1 to %d bytes without NUL", name, maxName)
		}
	}
	return nil
}

func (s Service) flagFault() *fault {
	switch {
	case uint32(s.SchedFlags)&^flagsSched != 0:
		return invalid("unknown scheduler flags %#x", uint32(s.SchedFlags)&^flagsSched)
	case s.OnePacket && s.FWMark == 0 && s.Protocol != UDP:
		return invalid("one-packet scheduling is for udp services").in(SettingOnePacket)
	}
	return nil
}

// maxPersistence is the highest value that does not overflow in a kernel with 1000
// ticks a second.
const maxPersistence = 4294967 * time.Second

func (s Service) persistenceFault() *fault {
	switch {
	case s.Persistence < 0 || s.Persistence > maxPersistence:
		return invalid("persistence %v is not within 0 and %d s", s.Persistence, int64(maxPersistence/time.Second)).
			in(SettingPersistence)
	case s.Persistence%time.Second != 0:
		return invalid("persistence %v is not in whole seconds", s.Persistence).in(SettingPersistence)
	}
	return nil
}

func (s Service) netmaskFault() *fault {
	switch {
	case !s.Netmask.IsValid():
		return nil
	case s.Persistence == 0:
		return invalid("netmask %v has no meaning without persistence", s.Netmask).in(SettingNetmask)
	case FamilyOf(s.Netmask) != s.Family || s.Netmask.Is4In6() || s.Netmask.Zone() != "":
		return invalid("netmask %v is not an %v mask", s.Netmask, s.Family).in(SettingNetmask)
	case s.Family == INET6 && !isPrefixMask(s.Netmask):
		return invalid("netmask %v is not the mask of a prefix of 1 to 128 bits", s.Netmask).in(SettingNetmask)
	}
	return nil
}

// kernelFault rejects what only a proxy can do, which the kernel would silently ignore.
func (c Change) kernelFault() *fault {
	writesService := c.Op == AddService || c.Op == SetService
	switch {
	case !writesService:
	case c.Service.ProxyProtocol != ProxyProtocolDefault:
		return invalid("IPVS sends no PROXY protocol header")
	case c.Service.LogConnections:
		return invalid("IPVS logs no connections")
	}
	return nil
}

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
