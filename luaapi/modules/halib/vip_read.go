package halib

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

// The declarations vrrp and announce are read into a [vrrp.Spec], with only the addresses that the operator allows.

const (
	minLifetime     = 5 * time.Second
	defaultLifetime = 10 * time.Second
	maxEvery        = 40 * time.Second // what an advert of version 3 can say
	maxNameSize     = 15               // of an interface, and of a label
)

// ReadVRRP reads vrrp NAME {...}, without its functions.
func ReadVRRP(name string, f *args.Fields, allow host.Permissions) vrrp.Spec {
	for _, field := range []string{"interface", "id"} {
		if !f.Has(field) {
			f.Mistake(field, `is missing; write vrrp "web" { interface = "eth0", id = 51, addresses = { "203.0.113.10" } }`)
		}
	}
	if strings.ContainsAny(name, "/ ") {
		f.Mistake("", "vrrp %q: want a name without spaces and slashes", name)
	}
	s := vrrp.Spec{
		Name: name, Interface: readInterface(f, "interface", ""), ID: uint8(f.Int("id", 1, 1, 255)), Sync: readInterface(f, "sync", ""),
		Every: f.Duration("every", time.Second, 100*time.Millisecond), Priority: uint8(f.Int("priority", 0, 1, 255)),
		StrictTrack: f.Bool("strict_track", false), IgnoresLink: !f.Bool("track_link", true),
		Version: uint8(f.Int("version", 3, 2, 3)), Password: f.String("password", ""),
		Group: f.String("group", ""), VirtualMAC: f.Bool("virtual_mac", false), Checksum: readChecksum(f),
	}
	s.Lifetime = readLifetime(f, max(defaultLifetime, 5*s.Every), max(minLifetime, 5*s.Every))
	readSyncID(f, &s)
	s.Addresses = readAddresses(f, s.Interface, allow)
	s.Peers = readPeers(f, s.Addresses)
	s.Prefer = readPreference(f, s.Peers)
	s.Multicast = readMulticast(f)
	s.GARP = readGARP(f)
	s.Routes, s.Rules = readRouting(f, allow)
	validate(f, s)
	validateAddresses(f, s)
	return s
}

// ReadAnnounce reads announce ADDRESS {...}, without its functions.
func ReadAnnounce(addr string, f *args.Fields, allow host.Permissions) vrrp.Spec {
	a := vrrp.Address{Prefix: readPrefix(f, "", lua.LString(addr), allow), Interface: readInterface(f, "interface", "lo")}
	if a.Prefix.IsValid() && !a.Prefix.IsSingleIP() {
		f.Mistake("", "announce %q: want a single address; on lo, the director would answer for the whole network", addr)
	}
	return vrrp.Spec{Name: a.Prefix.String(), Interface: a.Interface, Addresses: []vrrp.Address{a}, Lifetime: readLifetime(f, 0, minLifetime)}
}

func validate(f *args.Fields, s vrrp.Spec) {
	step := 10 * time.Millisecond
	if s.Version == 2 {
		step = time.Second
	}
	if s.Every > maxEvery || s.Every%step != 0 {
		f.Mistake("every", "version %d wants a multiple of %v up to %v, got %v", s.Version, step, maxEvery, s.Every)
	}
	isPasswordUnsupported := s.Password != "" && s.Version != 2
	if isPasswordUnsupported || len(s.Password) > 8 {
		f.Mistake("password", "needs version = 2, and has at most 8 bytes; keepalived uses the first 8")
	}
	if s.Checksum == vrrp.ChecksumRFC9568 && s.Version != 3 {
		f.Mistake("checksum", "needs version 3; version 2 has only one checksum")
	}
	if s.Multicast.IsValid() && len(s.Peers) > 0 {
		f.Mistake("multicast", "has no effect with peers; remove one of the two")
	}
	if s.Version == 2 && usesIPv6(s) {
		f.Mistake("version", "IPv6 needs version 3")
	}
}

func usesIPv6(s vrrp.Spec) bool {
	sendsOverIPv6 := s.Multicast.Is6() || slices.ContainsFunc(s.Peers, netip.Addr.Is6)
	return sendsOverIPv6 || slices.ContainsFunc(s.Advertised(), netip.Addr.Is6)
}

func readChecksum(f *args.Fields) vrrp.Checksum {
	usual, standard := vrrp.ChecksumKeepalived.String(), vrrp.ChecksumRFC9568.String()
	if f.Enum("checksum", usual, usual, standard) == standard {
		return vrrp.ChecksumRFC9568
	}
	return vrrp.ChecksumKeepalived
}

func readGARP(f *args.Fields) vrrp.GARP {
	table := f.Sub("garp")
	if table == nil {
		return vrrp.GARP{}
	}
	return vrrp.GARP{
		Count:   table.Int("count", 1, 1, vrrp.MaxGARPCount),
		Delay:   table.Duration("delay", 0, time.Second),
		Refresh: table.Duration("refresh", 0, time.Second),
	}
}

func readMulticast(f *args.Fields) netip.Addr {
	text := f.String("multicast", "")
	ip, err := netip.ParseAddr(text)
	isGroup := err == nil && ip.IsMulticast() && ip.Zone() == "" && !ip.Is4In6()
	if text != "" && !isGroup {
		f.Mistake("multicast", `want a multicast group such as "224.0.0.81", got %q`, text)
		return netip.Addr{}
	}
	return ip
}

func readInterface(f *args.Fields, field, otherwise string) string {
	name := f.String(field, otherwise)
	if f.Value(field) == lua.LString("") || len(name) > maxNameSize || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == '/' || r == ':' }) {
		f.Mistake(field, `want the name of an interface such as "eth0", got %q`, name)
	}
	return name
}

func readLifetime(f *args.Fields, otherwise, low time.Duration) time.Duration {
	if f.Value("lifetime") == lua.LFalse {
		return 0
	}
	return f.Duration("lifetime", otherwise, low)
}

func readPeers(f *args.Fields, virtual []vrrp.Address) (all []netip.Addr) {
	for _, text := range f.Strings("peers") {
		switch ip, err := netip.ParseAddr(text); {
		case err != nil || ip.Zone() != "" || ip.IsMulticast() || slices.ContainsFunc(virtual, func(a vrrp.Address) bool { return a.Prefix.Addr() == ip }):
			f.Mistake("peers", `want the directors' own addresses, such as "203.0.113.2", got %q`, text)
		case len(all) > 0 && all[0].Is6() != ip.Is6():
			f.Mistake("peers", "want addresses of one family, got %v and %v", all[0], ip)
		default:
			all = append(all, ip)
		}
	}
	return all
}

func readPreference(f *args.Fields, peers []netip.Addr) (p vrrp.Preference) {
	preferred := f.Value("prefer")
	if preferred.Type() == lua.LTTable {
		table := f.Sub("prefer")
		p.After = table.Duration("after", 0, 0)
		if items := table.List(); len(items) == 1 {
			preferred = items[0]
		}
	}
	p.This = preferred == lua.LTrue
	if p.This || lua.LVIsFalse(preferred) {
		return p
	}
	var err error
	p.Director, err = netip.ParseAddr(preferred.String())
	if err != nil {
		f.Mistake("prefer", `want a director's address such as "203.0.113.2", or true for this one, got %s`, args.Show(preferred))
	} else if len(peers) > 0 && !slices.Contains(peers, p.Director) {
		f.Mistake("prefer", "%v is not in peers", p.Director)
	}
	return p
}

// readSyncID reads the field sync_id, which a director needs beside a peer whose sync ID is not its router ID.
func readSyncID(f *args.Fields, s *vrrp.Spec) {
	s.HasSyncID = f.Has("sync_id")
	s.SyncID = uint8(f.Int("sync_id", 0, 0, math.MaxUint8))
	if s.HasSyncID && s.Sync == "" {
		f.Mistake("sync_id", "it has no effect without sync; add sync = INTERFACE")
	}
}

const (
	maxAdvertised = math.MaxUint8
	maxAddresses  = 1024 // with those that are not advertised; each has to be renewed
)

func readAddresses(f *args.Fields, on string, allow host.Permissions) (all []vrrp.Address) {
	if text, ok := f.Value("addresses").(lua.LString); ok {
		return []vrrp.Address{{Prefix: readPrefix(f, "addresses", text, allow), Interface: on}}
	}
	list := f.Sub("addresses")
	if list == nil {
		return nil
	}
	items := list.List()
	if len(items) > maxAddresses {
		f.Mistake("addresses", "want at most %d addresses, got %d", maxAddresses, len(items))
		return nil
	}
	for i, item := range items {
		a, place := vrrp.Address{Interface: on}, strconv.Itoa(i+1)
		if table := list.Item(i + 1); table != nil {
			a.Interface = readInterface(table, "interface", on)
			a.Label = readLabel(table)
			a.Excluded = !table.Bool("advertise", true)
			if inner := table.List(); len(inner) == 1 {
				item = inner[0]
			}
		}
		a.Prefix = readPrefix(list, place, item, allow)
		if a.Prefix.IsValid() && slices.ContainsFunc(all, func(b vrrp.Address) bool { return b.Prefix == a.Prefix && b.Interface == a.Interface }) {
			list.Mistake(place, "%v is listed twice", a)
		}
		if a.Label != "" && a.Prefix.Addr().Is6() {
			list.Mistake(place, "only an IPv4 address can have a label")
		}
		all = append(all, a)
	}
	return all
}

func readLabel(f *args.Fields) string {
	label := f.String("label", "")
	if len(label) > maxNameSize || strings.ContainsFunc(label, func(r rune) bool { return r <= ' ' }) {
		f.Mistake("label", `want up to %d characters such as "eth0:web", got %q`, maxNameSize, label)
	}
	return label
}

func validateAddresses(f *args.Fields, s vrrp.Spec) {
	advertised := len(s.Advertised())
	wantsAdvert := slices.ContainsFunc(s.Addresses, func(a vrrp.Address) bool { return !a.Excluded })
	switch {
	case advertised > maxAdvertised:
		f.Mistake("addresses", "an advertisement holds %d addresses, got %d; give the others advertise = false", maxAdvertised, advertised)
	case advertised == 0 && wantsAdvert && len(s.Peers) > 0:
		f.Mistake("peers", "want peers of the family of the addresses")
	case advertised == 0 && wantsAdvert:
		f.Mistake("multicast", "want a group of the family of the addresses")
	}
	if s.VirtualMAC && !slices.ContainsFunc(s.Addresses, func(a vrrp.Address) bool { return a.Interface == s.Interface }) {
		f.Mistake("virtual_mac", "applies to the addresses on %s, and there is none", s.Interface)
	}
}

func readPrefix(f *args.Fields, field string, v lua.LValue, allow host.Permissions) netip.Prefix {
	p, err := host.ParseNetwork(v.String())
	isUnicast := p.Addr().IsGlobalUnicast() || p.Addr().IsLinkLocalUnicast()
	if err != nil || !isUnicast {
		f.Mistake(field, `want an address such as "203.0.113.10" or "2001:db8::10/64", got %s`, args.Show(v))
	} else if err := allow.Address(p); err != nil {
		f.Mistake(field, "%v", err)
	}
	return p
}
