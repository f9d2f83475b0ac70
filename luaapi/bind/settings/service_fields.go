package settings

import (
	"bytes"
	"math/bits"
	"net/netip"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/ipvs"
	"luavs/luaapi/bind/args"
)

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
