package firewall

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A Destination is where marked packets go.
type Destination struct {
	Network netip.Prefix
	Example ipvs.ServiceKey // its protocol and port may be zero
}

// Marked reports whether any rule may give the packets of other hosts the mark of a service. It also returns where
// they go, as far as the rules name addresses.
func (rs Ruleset) Marked(key ipvs.ServiceKey) (destinations []Destination, possible bool) {
	isTooLate := func(c *Chain) bool { return c.hook != Ingress && c.hook != Prerouting && c.hook != Input }
	rules := slices.DeleteFunc(slices.Clone(rs), isTooLate).rules(key.Family)
	restored := restoredBits(rules)
	var writes []markWrite
	for _, r := range rules {
		possible = possible || r.Action == opaque
		setsIt := false
		for _, w := range r.marks {
			if w.holder == ofConnection {
				w = w.limitedTo(restored)
			}
			writes = append(writes, w)
			setsIt = setsIt || w.value == key.FWMark
		}
		if setsIt {
			destinations = append(destinations, r.destinationsAmong(rules, key.Family)...)
		}
	}
	return destinations, possible || canProduce(writes, key.FWMark)
}

// restoredBits returns the bits that packets may get from the mark of their connection.
func restoredBits(rules []*Rule) (bits uint32) {
	for _, r := range rules {
		for _, w := range r.marks {
			if w.holder == ofPacket {
				bits |= w.copied
			}
		}
	}
	return bits
}

// canProduce reports whether some of the writes, in any order, give an unmarked packet a mark. It works backwards: a
// write that agrees with the mark can be the last, and then it does not matter what earlier ones do to its bits.
func canProduce(writes []markWrite, mark uint32) bool {
	open := uint32(allBits)
	for mark&open != 0 {
		before := open
		for _, w := range writes {
			wrong := (w.value ^ mark) & w.fixed
			if wrong&open == 0 {
				open &^= w.fixed | w.computed
			}
		}
		if open == before {
			return false
		}
	}
	return true
}

// destinationsAmong returns those that the rule names, or else those of the rules that call its chain.
func (r *Rule) destinationsAmong(rules []*Rule, f ipvs.Family) (all []Destination) {
	if r.required(destination) != nil {
		return r.destinations(f)
	}
	for _, caller := range rules {
		if caller.target != nil && slices.Contains(caller.target.rules, r) {
			both := Rule{conditions: slices.Concat(r.conditions, caller.conditions)}
			all = append(all, both.destinations(f)...)
		}
	}
	return all
}

func (r *Rule) destinations(f ipvs.Family) (all []Destination) {
	var transport ipvs.Protocol
	if values := r.required(protocol); len(values) > 0 {
		transport, _ = ipvs.ParseProtocol(values[0])
	}
	var port uint64
	if values := r.required(destinationPort); len(values) > 0 {
		port, _ = strconv.ParseUint(values[0], 10, 16) // zero for a range, since servers need not use all of it
	}
	for _, value := range r.required(destination) {
		first, _, _ := strings.Cut(value, "/")
		addr, err := netip.ParseAddr(first)
		if err != nil || ipvs.FamilyOf(addr) != f {
			continue
		}
		network, err := netip.ParsePrefix(value)
		if err != nil {
			network = netip.PrefixFrom(addr, addr.BitLen())
		}
		if !network.IsSingleIP() { // the first address is seldom a host's
			addr = addr.Next()
		}
		all = append(all, Destination{Network: network, Example: ipvs.AddrKey(transport, netip.AddrPortFrom(addr, uint16(port)))})
	}
	return all
}
