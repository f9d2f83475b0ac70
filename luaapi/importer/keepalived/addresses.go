package keepalived

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// maxRange bounds the addresses of one line of a group.
const maxRange = 4096

// endpoint returns an address and port as require "keepalived" reads them. Without a port, it is 0.
func endpoint(ip, port string) (text string, addr netip.Addr, ok bool) {
	addr, err := netip.ParseAddr(withoutPrefix(ip))
	if err != nil || addr.Zone() != "" {
		return "", addr, false
	}
	n, err := strconv.ParseUint(cmp.Or(port, "0"), 10, 16)
	return fmt.Sprintf("%s %d", addr, n), addr, err == nil
}

// withoutPrefix returns an address without the length of a prefix, which keepalived ignores in that of a host.
func withoutPrefix(text string) string {
	ip, _, _ := strings.Cut(text, "/")
	return ip
}

// group writes the addresses of a virtual_server_group, unless they stand there already.
func (c *converter) group(e *entry) {
	name := e.value(1)
	if c.groups[name] != nil {
		if c.groups[name] != e {
			c.p.Note(e.at, emit.Explained, "%s: line %d already declares this group", e.text, c.groups[name].at.Line)
		}
		return
	}
	c.groups[name] = e
	c.p.Open("virtual_server_group "+emit.Quote(name)+" {", e.comment)
	for _, line := range e.inner {
		var made result
		if len(line.words) > 0 {
			made = groupLine(line)
		}
		write(c.p, line, made)
	}
	c.p.Close("")
}

func groupLine(e *entry) result {
	if e.words[0] == "fwmark" {
		if _, err := strconv.ParseUint(e.value(1), 10, 32); err != nil {
			return leftOut("keepalived expects a number")
		}
		return result{code: emit.Quote(strings.TrimSpace("fwmark " + e.value(1) + " " + e.value(2)))}
	}
	first, last, ok := addressRange(e.words[0])
	if !ok {
		return leftOut("keepalived cannot read this address")
	}
	var all []string
	for addr := first; ; addr = addr.Next() {
		text, _, ok := endpoint(addr.String(), e.value(1))
		if !ok {
			return leftOut("keepalived cannot read this port")
		}
		all = append(all, emit.Quote(text))
		if addr == last || !addr.IsValid() {
			return result{code: strings.Join(all, ", ")}
		}
		if len(all) == maxRange {
			return impossible("it has more than %d addresses", maxRange)
		}
	}
}

// addressRange reads 10.0.0.1, 10.0.0.1-9, 10.0.0.1-10.0.0.9 or 10.0.0.0/29.
func addressRange(text string) (first, last netip.Addr, ok bool) {
	if prefix, err := netip.ParsePrefix(text); err == nil && prefix == prefix.Masked() {
		last := prefix.Addr().AsSlice()
		for bit := prefix.Bits(); bit < len(last)*8; bit++ {
			last[bit/8] |= 0x80 >> (bit % 8)
		}
		end, _ := netip.AddrFromSlice(last)
		return prefix.Addr(), end, true
	}
	from, to, isRange := strings.Cut(text, "-")
	first, err := netip.ParseAddr(from)
	if err != nil || !isRange {
		return first, first, err == nil
	}
	last, err = netip.ParseAddr(to)
	if err != nil {
		last, err = netip.ParseAddr(from[:strings.LastIndexAny(from, ".:")+1] + to)
	}
	return first, last, err == nil && first.BitLen() == last.BitLen() && first.Less(last)
}
