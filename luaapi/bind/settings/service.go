package settings

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"net/netip"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

// These functions read the fields of an IPVS service: the key that identifies it, and its scheduling.

// The words for protocols and address families.
var (
	protocols = map[string]ipvs.Protocol{"tcp": ipvs.TCP, "udp": ipvs.UDP, "sctp": ipvs.SCTP}
	families  = map[string]ipvs.Family{"inet": ipvs.INET, "inet6": ipvs.INET6}
)

// ReadProtocol reads the field protocol. Without it, the protocol is that of the word def,
// or 0 for "".
func ReadProtocol(f *args.Fields, def string) ipvs.Protocol {
	return protocols[f.Enum("protocol", def, "tcp", "udp", "sctp")]
}

// ReadFamily reads the field family, which is "inet" by default.
func ReadFamily(f *args.Fields) ipvs.Family {
	return families[f.Enum("family", "inet", "inet", "inet6")]
}

// ReadKey reads the fields that identify a service: addr, port and protocol, or fwmark
// and family.
func ReadKey(f *args.Fields) ipvs.ServiceKey {
	if !f.Has("fwmark") {
		if f.Has("family") {
			f.Mistake("family", "follows from the address; set it only with fwmark")
		}
		return ipvs.AddrKey(ReadProtocol(f, "tcp"), ReadAddr(f))
	}
	for _, name := range []string{"addr", "port", "protocol"} {
		if f.Has(name) {
			f.Mistake(name, "cannot be combined with fwmark")
		}
	}
	return ipvs.MarkKey(uint32(f.Int("fwmark", 0, 1, math.MaxUint32)), ReadFamily(f))
}

// ParseKey parses the key of a service in the kernel as a user writes it: "10.0.0.1:80", "udp 10.0.0.1:53",
// "fwmark 7" or "fwmark 7 inet6". It only spells out the text for [ipvs.ParseServiceKey]. Save a key as an
// [ipvs.ServiceKey] instead, which may also be that of a monitor.
func ParseKey(text string) (ipvs.ServiceKey, error) {
	words := strings.Fields(text)
	if len(words) == 1 {
		words = []string{"tcp", words[0]}
	}
	switch {
	case len(words) == 2 && protocols[words[0]] != 0:
		addr, err := ParseServer(words[1])
		if err != nil {
			return ipvs.ServiceKey{}, err
		}
		words[1] = addr.String()
	case len(words) >= 2 && words[0] == "fwmark":
		words[1] = strings.TrimLeft(words[1], "0")
		if len(words) == 2 {
			words = append(words, "inet")
		}
	}
	key, err := ipvs.ParseServiceKey(strings.Join(words, " "))
	if err != nil || key.IsMonitor() {
		return ipvs.ServiceKey{}, fmt.Errorf(`want a service such as "10.0.0.1:80", "udp 10.0.0.1:53" or "fwmark 7 inet6", got %q`, text)
	}
	return key, nil
}

// HasKey reports whether the address or mark of a service could be read. If not, that mistake is recorded,
// and whether other settings fit the service cannot be told.
func HasKey(s ipvs.Service) bool { return s.FWMark > 0 || s.Addr.IsValid() }

// DefaultScheduler is the scheduler of a service that names none, as in ipvsadm.
const DefaultScheduler = "wlc"

// FallbackFlags returns the flags of a scheduler that sends clients to another server while theirs
// has weight 0 or is overloaded. Without them, sh and mh refuse such clients. Zero: the scheduler
// has none.
func FallbackFlags(scheduler string) ipvs.SchedFlags {
	if scheduler == "sh" || scheduler == "mh" {
		return ipvs.SchedFlag1
	}
	return 0
}

// maxPersistence is the longest persistence the kernel keeps without wrapping.
const maxPersistence = 4294967 * time.Second

// ReadScheduling reads the fields of a service that are not its key.
func ReadScheduling(f *args.Fields, s *ipvs.Service) {
	s.Scheduler = f.String("scheduler", s.Scheduler)
	if len(s.Scheduler) == 0 || len(s.Scheduler) > 15 {
		f.Mistake("scheduler", "want the name of a scheduler, 1 to 15 bytes, got %q", s.Scheduler)
	}
	if f.Has("scheduler_flags") {
		s.SchedFlags = readSchedFlags(f, s.Scheduler)
	}
	s.Persistence = f.Duration("persistence", s.Persistence, 0)
	if s.Persistence%time.Second != 0 || s.Persistence > maxPersistence {
		f.Mistake("persistence", "want whole seconds, at most %d, got %v", int(maxPersistence.Seconds()), s.Persistence)
	}
	if f.Has("persistence_netmask") {
		s.Netmask = readNetmask(f, s.Family)
	}
	s.OnePacket = f.Bool("one_packet", s.OnePacket)
	s.PE = f.String("pe", s.PE)
	if len(s.PE) > 15 {
		f.Mistake("pe", "want the name of a persistence engine, at most 15 bytes, got %q", s.PE)
	}
}

func readSchedFlags(f *args.Fields, scheduler string) ipvs.SchedFlags {
	var all ipvs.SchedFlags
	for _, word := range f.Strings("scheduler_flags") {
		flag, err := ipvs.ParseSchedFlags(scheduler, word)
		if err != nil {
			f.Mistake("scheduler_flags", "%v, which are those of %s", err, scheduler)
		}
		all |= flag
	}
	return all
}

// readNetmask reads a mask such as "255.255.255.0" or the length of a prefix.
// The mask of a single address is the zero Addr.
func readNetmask(f *args.Fields, family ipvs.Family) netip.Addr {
	const name = "persistence_netmask"
	size := 128 // also if the address of the service is a mistake
	if family == ipvs.INET {
		size = 32
	}
	v := f.Value(name)
	if text, ok := v.(lua.LString); ok && family != ipvs.INET6 {
		mask, err := netip.ParseAddr(string(text))
		if err != nil || !mask.Is4() {
			f.Mistake(name, `want a mask such as "255.255.255.0", or the length of a prefix, got %s`, args.Show(v))
			return netip.Addr{}
		}
		if mask == PrefixMask(32, 32) {
			return netip.Addr{}
		}
		return mask
	}
	length, ok := args.Whole(v, 1, size)
	if !ok {
		f.Mistake(name, "want the length of a prefix from 1 to %d, got %s", size, args.Show(v))
		return netip.Addr{}
	}
	if length == size {
		return netip.Addr{}
	}
	return PrefixMask(length, size)
}

// PrefixMask returns the mask of a prefix in an address of size bits, 32 or 128.
func PrefixMask(length, size int) netip.Addr {
	ones, _ := netip.AddrFromSlice(bytes.Repeat([]byte{0xff}, size/8))
	return netip.PrefixFrom(ones, length).Masked().Addr()
}

// NetmaskValue returns the Lua value of persistence_netmask: nil for none, a mask for
// IPv4, the length of the prefix for IPv6.
func NetmaskValue(mask netip.Addr) lua.LValue {
	switch {
	case !mask.IsValid():
		return lua.LNil
	case mask.Is4():
		return lua.LString(mask.String())
	}
	return lua.LNumber(PrefixLength(mask))
}

// PrefixLength returns how many ones a mask begins with.
func PrefixLength(mask netip.Addr) int {
	length := 0
	for _, b := range mask.AsSlice() {
		length += bits.LeadingZeros8(^b)
	}
	return length
}
