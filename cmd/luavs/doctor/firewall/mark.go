package firewall

import (
	"encoding/json"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A mark counts as set if the rules could produce it in some order. A write that is not understood may produce any mark.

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

const allBits = math.MaxUint32

// A markHolder is what has a mark.
type markHolder uint8

const (
	ofPacket markHolder = iota + 1
	ofConnection
)

// A markWrite is what a rule does to the bits of a mark.
type markWrite struct {
	holder   markHolder
	fixed    uint32 // the bits that it sets or clears
	value    uint32 // those of them that it sets
	computed uint32 // the bits that may get any value
	copied   uint32 // the bits that it takes from the mark of the other holder
}

// parseMarkTarget parses the options of MARK or CONNMARK. iptables-save prints every constant as --set-xmark.
func parseMarkTarget(holder markHolder, options string) markWrite {
	mode, argument, _ := strings.Cut(options, " ")
	switch mode {
	case "--save-mark", "--restore-mark":
		if mode == "--restore-mark" {
			holder = ofPacket
		}
		_, mask, _ := strings.Cut(argument, "--ctmask ")
		if copied, ok := parseBits(mask); ok {
			return markWrite{holder: holder, copied: copied}
		}
	case "--set-xmark":
		first, second, _ := strings.Cut(argument, "/")
		value, hasValue := parseBits(first)
		mask, hasMask := parseBits(second)
		if hasValue && hasMask {
			return markWrite{holder: holder, fixed: mask, value: value & mask, computed: value &^ mask}
		}
	}
	return markWrite{holder: holder, computed: allBits}
}

func parseBits(text string) (uint32, bool) {
	bits, err := strconv.ParseUint(text, 0, 32)
	return uint32(bits), err == nil
}

// markHolder returns whose mark the operand is, or zero if it is no mark.
func (o nftOperand) markHolder() markHolder {
	switch {
	case o.Meta.Key == "mark":
		return ofPacket
	case o.Ct.Key == "mark":
		return ofConnection
	}
	return 0
}

// parseMangle returns what a mangle statement of nftables may do to a mark. A map has one write for each entry.
func parseMangle(body json.RawMessage) (all []markWrite) {
	var statement struct {
		Key   nftOperand
		Value json.RawMessage
	}
	err := json.Unmarshal(body, &statement)
	holder := statement.Key.markHolder()
	if err != nil || holder == 0 {
		return nil
	}
	var literal struct {
		Map struct {
			Data struct{ Set [][2]json.RawMessage }
		}
	}
	err = json.Unmarshal(statement.Value, &literal)
	if err != nil || len(literal.Map.Data.Set) == 0 {
		return []markWrite{parseMarkValue(holder, statement.Value)}
	}
	for _, entry := range literal.Map.Data.Set {
		all = append(all, parseMarkValue(holder, entry[1]))
	}
	return all
}

// parseMarkValue understands constants, marks, and "and" and "or" with a constant.
func parseMarkValue(holder markHolder, raw json.RawMessage) markWrite {
	var constant uint32
	err := json.Unmarshal(raw, &constant)
	if err == nil {
		return markWrite{holder: holder, fixed: allBits, value: constant}
	}
	var expression struct {
		nftOperand
		And []json.RawMessage `json:"&"` // It takes the place of Masked, because each operand is parsed as a mark.
		Or  []json.RawMessage `json:"|"`
	}
	_ = json.Unmarshal(raw, &expression) // what is not understood counts as computed
	if kept, ok := constantOperand(expression.And); ok {
		return parseMarkValue(holder, expression.And[0]).overwritten(^kept, 0)
	}
	if set, ok := constantOperand(expression.Or); ok {
		return parseMarkValue(holder, expression.Or[0]).overwritten(set, set)
	}
	switch expression.markHolder() {
	case 0:
		return markWrite{holder: holder, computed: allBits}
	case holder:
		return markWrite{holder: holder}
	}
	return markWrite{holder: holder, copied: allBits}
}

// constantOperand returns the second of two operands, if that is a number.
func constantOperand(operands []json.RawMessage) (uint32, bool) {
	if len(operands) != 2 {
		return 0, false
	}
	return parseBits(string(operands[1]))
}

// overwritten returns the write that also gives some bits a value afterwards.
func (w markWrite) overwritten(bits, value uint32) markWrite {
	w = w.limitedTo(^bits)
	w.fixed |= bits
	w.value |= value
	return w
}

// limitedTo returns the write without its effect on all other bits.
func (w markWrite) limitedTo(bits uint32) markWrite {
	return markWrite{holder: w.holder, fixed: w.fixed & bits, value: w.value & bits, computed: w.computed & bits, copied: w.copied & bits}
}
