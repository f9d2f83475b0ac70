package settings

import (
	"math"
	"net/netip"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// These functions read how the kernel forwards to a destination, and adapt that for a server on the director itself.

// ReadDestination reads the fields of a destination that are not its address.
func ReadDestination(f *args.Fields, d *ipvs.Destination) {
	d.Weight = f.Int("weight", d.Weight, 0, math.MaxInt32)
	d.UpperThreshold = uint32(f.Int("upper_threshold", int(d.UpperThreshold), 0, math.MaxInt32))
	d.LowerThreshold = uint32(f.Int("lower_threshold", int(d.LowerThreshold), 0, math.MaxInt32))
	ReadForwarding(f, d)
}

// forwards are the forwarding methods that a user can choose.
var forwards = []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct, ipvs.Tunnel, ipvs.Local}

// forwardWords are their names.
var forwardWords = []string{ipvs.NAT.String(), ipvs.Direct.String(), ipvs.Tunnel.String(), ipvs.Local.String()}

// ReadForwarding reads forward and tunnel. A destination that does not use a tunnel loses the encapsulation that it had
// inherited, which would be invalid.
func ReadForwarding(f *args.Fields, d *ipvs.Destination) {
	word := f.Enum("forward", "", forwardWords...)
	if i := slices.Index(forwardWords, word); i >= 0 {
		d.Forward = forwards[i]
	}
	if f.Has("tunnel") {
		if d.Forward != ipvs.Tunnel {
			f.Mistake("tunnel", `says how packets are wrapped, which needs forward = "tunnel"`)
		}
		d.Encapsulation = readTunnel(f)
	}
	if d.Forward != ipvs.Tunnel {
		d.Encapsulation = ipvs.Encapsulation{}
	}
}

// checksums are the options of an encapsulation, as ipvsadm has them
// (--tun-csum, --tun-remcsum).
var checksums = map[string]ipvs.TunnelFlags{"none": 0, "csum": ipvs.TunnelChecksum, "remcsum": ipvs.TunnelRemoteChecksum}

// readTunnel reads tunnel: a word, or a table with the word as type.
func readTunnel(f *args.Fields) ipvs.Encapsulation {
	var e ipvs.Encapsulation
	types := []string{ipvs.IPIP.String(), ipvs.GUE.String(), ipvs.GRE.String()}
	word := ""
	if _, ok := f.Value("tunnel").(lua.LString); ok {
		word = f.Enum("tunnel", types[0], types...)
	} else if t := f.Sub("tunnel"); t != nil {
		word = t.Enum("type", types[0], types...)
		e.Port = uint16(t.Int("port", 0, 1, math.MaxUint16))
		e.Flags = checksums[t.Enum("checksum", "none", "none", "csum", "remcsum")]
	}
	e.Type = ipvs.TunnelType(max(0, slices.Index(types, word)))
	if e.Type == ipvs.GUE && e.Port == 0 {
		f.Mistake("tunnel", `gue needs a port: tunnel = { type = "gue", port = 5555 }`)
	}
	return e
}

// TunnelValue returns a new table in the form that the field tunnel accepts.
func TunnelValue(L *lua.LState, e ipvs.Encapsulation) lua.LValue {
	t := L.NewTable()
	t.RawSetString("type", lua.LString(e.Type.String()))
	if e.Port > 0 {
		t.RawSetString("port", lua.LNumber(e.Port))
	}
	for word, flags := range checksums {
		if flags == e.Flags {
			t.RawSetString("checksum", lua.LString(word))
		}
	}
	return t
}

// ForwardLocally returns how the kernel reaches a server whose address is a loopback address, such as
// 127.0.0.1:80. By NAT it would drop all packets from other machines. If the server has the port of
// the service, they are delivered as they came, to the virtual address. Other destinations, and
// those of a service that itself has a loopback address, stay as they are.
func ForwardLocally(d ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	keepsPort := of.FWMark > 0 || d.Addr.Port() == of.Addr.Port()
	if d.Forward == ipvs.NAT && isUnreachable(d, of) && keepsPort {
		d.Forward = ipvs.Local
	}
	return d
}

// ForwardToDirector is ForwardLocally for a server that no check tests and no one names: with another
// port, it is forwarded to the virtual address, which this machine has as well. A firewall mark has no such
// address and needs none, because its packets arrive as they came.
func ForwardToDirector(d ipvs.Destination, of ipvs.ServiceKey) ipvs.Destination {
	d = ForwardLocally(d, of)
	if d.Forward != ipvs.Local && of.FWMark == 0 && isUnreachable(d, of) {
		d.Addr = netip.AddrPortFrom(of.Addr.Addr(), d.Addr.Port())
		d.Forward, d.Encapsulation = ipvs.NAT, ipvs.Encapsulation{}
	}
	return d
}

// isUnreachable reports whether the kernel drops what other machines send to a destination by NAT.
func isUnreachable(d ipvs.Destination, of ipvs.ServiceKey) bool {
	return d.Addr.Addr().IsLoopback() && !of.Addr.Addr().IsLoopback()
}
