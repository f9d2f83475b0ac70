package failover

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/vrrp"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
)

const (
	minLifetime     = 5 * time.Second
	defaultLifetime = 10 * time.Second
	maxEvery        = 40 * time.Second // what an advert of version 3 can say
)

// ReadVRRP reads vrrp NAME {...}, without its functions.
func ReadVRRP(name string, f *args.Fields, allow host.Permissions) vrrp.Spec {
	for _, field := range []string{"interface", "id", "addresses"} {
		if !f.Has(field) {
			f.Mistake(field, `is missing; write vrrp "web" { interface = "eth0", id = 51, addresses = { "203.0.113.10" } }`)
		}
	}
	if strings.ContainsAny(name, "/ ") {
		f.Mistake("", "vrrp %q: want a name without spaces and slashes", name)
	}
	s := vrrp.Spec{
		Name: name, Interface: readInterface(f, "interface", ""), ID: uint8(f.Int("id", 1, 1, 255)), Sync: readInterface(f, "sync", ""),
		Every: f.Duration("every", time.Second, 100*time.Millisecond), Priority: uint8(f.Int("priority", 0, 2, 254)),
		Version: uint8(f.Int("version", 3, 2, 3)), Password: f.String("password", ""),
	}
	s.Lifetime = readLifetime(f, max(defaultLifetime, 5*s.Every), max(minLifetime, 5*s.Every))
	s.Addresses = readAddresses(f, s.Interface, allow)
	s.Peers = readPeers(f, s.Addresses)
	s.Prefer = readPreference(f, s.Peers)
	validate(f, s)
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
	if s.Password != "" && s.Version != 2 || len(s.Password) > 8 {
		f.Mistake("password", "needs version = 2, and has at most 8 bytes; keepalived uses the first 8")
	}
	switch advertised := s.Advertised(); {
	case len(s.Addresses) == 0:
	case len(advertised) == 0:
		f.Mistake("peers", "want peers of the family of the addresses")
	case s.Version == 2 && advertised[0].Is6():
		f.Mistake("version", "IPv6 needs version 3")
	}
}

func readInterface(f *args.Fields, field, otherwise string) string {
	name := f.String(field, otherwise)
	if f.Value(field) == lua.LString("") || len(name) > 15 || strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r == '/' || r == ':' }) {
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

func readAddresses(f *args.Fields, on string, allow host.Permissions) (all []vrrp.Address) {
	if text, ok := f.Value("addresses").(lua.LString); ok {
		return []vrrp.Address{{Prefix: readPrefix(f, "addresses", text, allow), Interface: on}}
	}
	list := f.Sub("addresses")
	if list == nil {
		return nil
	}
	for i, item := range list.List() {
		a, place := vrrp.Address{Interface: on}, strconv.Itoa(i+1)
		if item.Type() == lua.LTTable {
			table := list.Item(i + 1)
			a.Interface = readInterface(table, "interface", on)
			if inner := table.List(); len(inner) == 1 {
				item = inner[0]
			}
		}
		if a.Prefix = readPrefix(list, place, item, allow); a.Prefix.IsValid() && slices.Contains(all, a) {
			list.Mistake(place, "%v is there twice", a)
		}
		all = append(all, a)
	}
	if len(all) == 0 || len(all) > math.MaxUint8 {
		f.Mistake("addresses", "want 1 to 255 addresses, got %d", len(all))
	}
	return all
}

func readPrefix(f *args.Fields, field string, v lua.LValue, allow host.Permissions) netip.Prefix {
	p, err := host.ParseNetwork(v.String())
	if ip := p.Addr(); err != nil || !ip.IsGlobalUnicast() && !ip.IsLinkLocalUnicast() {
		f.Mistake(field, `want an address such as "203.0.113.10" or "2001:db8::10/64", got %s`, args.Show(v))
	} else if err := allow.Address(p); err != nil {
		f.Mistake(field, "%v", err)
	}
	return p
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
	if p.This = preferred == lua.LTrue; p.This || lua.LVIsFalse(preferred) {
		return p
	}
	var err error
	if p.Director, err = netip.ParseAddr(preferred.String()); err != nil {
		f.Mistake("prefer", `want a director's address such as "203.0.113.2", or true for this one, got %s`, args.Show(preferred))
	} else if len(peers) > 0 && !slices.Contains(peers, p.Director) {
		f.Mistake("prefer", "%v is not in peers", p.Director)
	}
	return p
}
