package halib

import (
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/ha/vrrp"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
)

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
