package keepalived

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

const maxAdvertised = 255 // keepalived excludes the addresses beyond

// A virtualAddress is a line of virtual_ipaddress or virtual_ipaddress_excluded.
type virtualAddress struct {
	line          *entry
	ip            netip.Addr
	device, label string
	excluded      bool
	untracked     bool // it has no_track
}

// readAddresses reads the addresses, and the family that follows from them.
func (in *instance) readAddresses() {
	advertised := in.list("virtual_ipaddress")
	if first := slices.Concat(advertised, in.peers); len(first) > 0 {
		in.is6 = strings.Contains(first[0].value(0), ":")
	} else if in.has("native_ipv6") {
		in.notes.Note(in.line("native_ipv6").at, emit.Changed, `native_ipv6: without addresses, vrrp uses IPv4; set multicast = "ff02::12" and version = 3`)
	}
	for i, e := range slices.Concat(advertised, in.list("virtual_ipaddress_excluded")) {
		ip, err := netip.ParseAddr(withoutPrefix(e.value(0)))
		if err != nil {
			in.decide(e, "expected an IP address")
			continue
		}
		if i < len(advertised) && ip.Is6() != in.is6 {
			in.notes.Note(e.at, emit.LeftOut, "%s: keepalived ignores it, because the first address is of the other family", e.text)
			continue
		}
		a := virtualAddress{line: e, ip: ip, device: in.device, excluded: i >= min(len(advertised), maxAdvertised)}
		in.readAddressOptions(&a)
		in.addresses = append(in.addresses, a)
	}
}

func (in *instance) readAddressOptions(a *virtualAddress) {
	e := a.line
	var unsupported []string
	for i := 1; i < len(e.words); i++ {
		switch word := e.words[i]; word {
		case "dev":
			i++
			a.device = cmp.Or(e.value(i), a.device)
		case "label":
			i++
			a.label = e.value(i)
		case "brd", "broadcast":
			i++
			in.notes.Note(e.at, emit.Changed, "%s: LuaVS sets no broadcast address", e.text)
		case "scope":
			i++
			if e.value(i) != "global" {
				in.notes.Note(e.at, emit.Changed, "%s: the address gets its default scope", e.text)
			}
		case "no_track":
			a.untracked = true
			in.noteRestored(e)
		case "nodad", "-nodad":
		default:
			unsupported = append(unsupported, word)
		}
	}
	if len(unsupported) > 0 {
		in.decide(e, "vrrp addresses do not support "+strings.Join(unsupported, " ")+"; remove it, or leave the address to keepalived")
	}
}

// noteRestored reports an address, route or rule with no_track, which keepalived lets other programs delete.
func (in *instance) noteRestored(e *entry) {
	in.notes.Note(e.at, emit.Changed, "%s: if another program deletes it, the director stays master, but LuaVS restores it", e.text)
}

func (in *instance) hasAddressOn(device string) bool {
	return slices.ContainsFunc(in.addresses, func(a virtualAddress) bool { return a.device == device })
}

func (c *converter) addressFields(in *instance) (f emit.Fields) {
	var all emit.Fields
	for _, a := range in.addresses {
		item := emit.Texts(a.line.value(0))
		if a.device != in.device {
			item.Text("interface", a.device)
		}
		if a.ip.Is4() {
			item.Text("label", a.label)
		}
		if a.excluded {
			item.Code("advertise", false)
		}
		all = append(all, item.OneOrList())
		c.p.Needs.Address(a.ip)
	}
	if len(all) > 0 {
		f.Code("addresses", all)
	}
	in.noteAccept()
	if in.hasVirtualMAC() {
		f.Code("virtual_mac", true)
	}
	return f
}

func (in *instance) hasVirtualMAC() bool {
	e := in.line("use_vmac")
	if e.text == "" {
		return false
	}
	if slices.ContainsFunc(e.words, func(word string) bool { return strings.Contains(word, ":") }) {
		in.decide(e, "virtual_mac has only the standard MAC address; first remove this one on all directors")
	}
	in.notes.Note(e.at, emit.Changed, "%s: the macvlan interface gets another name that starts with vrrp; review firewall rules that name it", e.text)
	return in.hasAddressOn(in.device)
}

// noteAccept reports the firewall rules with which keepalived drops packets to the addresses.
func (in *instance) noteAccept() {
	refuses, accepts := in.has("no_accept"), in.has("accept")
	overridesStrict := accepts && in.version != 2
	switch {
	case in.priority == ownerPriority:
	case refuses:
		in.decide(in.line("no_accept"), "LuaVS adds no firewall rules; drop packets to the VIPs in your own firewall")
	case in.strict && !overridesStrict:
		in.notes.Note(in.head.at, emit.Changed, "%s: in strict mode, keepalived drops packets to the addresses; LuaVS adds no firewall rules", in.head.text)
	}
}
