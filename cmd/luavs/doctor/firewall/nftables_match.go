package firewall

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A comparison of nftables has an operand, an operator and a value. Unless all three are understood, its condition tests
// unknownField, and so may or may not hold.

// An nftOperator says how an operand is compared with a value.
type nftOperator string

const (
	nftEquals  nftOperator = "=="
	nftDiffers nftOperator = "!="
	nftHasAny  nftOperator = "in" // of some flags, such as states
	nftHasNone nftOperator = "!"
)

// An nftComparison is the body of a match statement.
type nftComparison struct {
	Left  nftOperand
	Op    nftOperator
	Right nftValue
}

// conditions returns the condition of the comparison, preceded by any that its protocol header implies.
func (c nftComparison) conditions() []condition {
	isNegated := c.Op == nftDiffers
	if mask, set := c.testedFlags(); mask != nil {
		value := strings.Join(mask, ",") + " " + strings.Join(set, ",")
		return []condition{{field: protocol, values: []string{"tcp"}}, {field: tcpFlags, values: []string{value}, negated: isNegated}}
	}

	f := c.testedField()
	values, ok := c.Right.flatten()
	isKnownOperator := c.Op == nftEquals || c.Op == nftDiffers || c.Op == nftHasAny
	if !ok || !isKnownOperator {
		f = unknownField
	}
	return append(c.Left.impliedConditions(), condition{field: f, values: values, negated: isNegated})
}

// testedFlags returns the TCP flags that the comparison looks at, and those of them that must be set. The mask is nil
// unless this is a comparison of flags that is understood.
func (c nftComparison) testedFlags() (mask, set []string) {
	named := c.Right.flagNames()
	testsEquality := c.Op == nftEquals || c.Op == nftDiffers
	hasKnownFlags := named != nil || c.Right.isZero()
	switch {
	case c.Op == nftHasNone && c.Left.isTCPFlags():
		return named, nil
	case testsEquality && hasKnownFlags:
		return c.Left.maskOfFlags(), named
	}
	return nil, nil
}

var (
	nftPayloadFields = map[string]field{
		"saddr": source, "daddr": destination, "sport": sourcePort, "dport": destinationPort, "protocol": protocol, "nexthdr": protocol,
	}
	nftMetaFields = map[string]field{
		"nfproto": family, "l4proto": protocol, "iif": inInterface, "iifname": inInterface, "oif": outInterface, "oifname": outInterface,
	}

	// nftHeaders has the field that each known header implies.
	nftHeaders = map[string]field{
		"ip": family, "ip6": family, "tcp": protocol, "udp": protocol, "sctp": protocol, "icmp": protocol, "icmpv6": protocol,
	}
)

func (c nftComparison) testedField() field {
	o := c.Left
	testsDNAT := o.Ct.Key == "status" && c.Right.text() == "dnat" // iptables also takes that for a state
	lookupKeys, _ := o.Fib.Flags.flatten()
	_, isKnownHeader := nftHeaders[o.Payload.Protocol]
	switch {
	case isKnownHeader, o.Payload.Protocol == "th": // The latter is that of any transport protocol.
		return nftPayloadFields[o.Payload.Field]
	case o.Fib.Result == "type" && slices.Equal(lookupKeys, []string{"saddr"}):
		return sourceType
	case o.Ct.Dir == "original" && strings.HasSuffix(o.Ct.Key, "daddr"):
		return originalDestination
	case o.Ct.Key == "state", testsDNAT:
		return state
	}
	return nftMetaFields[o.Meta.Key]
}

// An nftOperand is a part of a packet, or something that the kernel knows of it. The zero operand is not understood.
type nftOperand struct {
	Payload  struct{ Protocol, Field string }
	Meta, Ct struct{ Key, Dir string }
	Masked   []nftValue `json:"&"` // an operand and its mask

	// Fib is a lookup in the routing table, such as "fib saddr type".
	Fib struct {
		Result string
		Flags  nftValue
	}
}

// impliedConditions returns the condition that a packet has the header of the operand, if that is a known one.
func (o nftOperand) impliedConditions() []condition {
	header := o.Payload.Protocol
	if f, isKnown := nftHeaders[header]; isKnown {
		return []condition{{field: f, values: []string{header}}}
	}
	return nil
}

func (o nftOperand) isTCPFlags() bool {
	return o.Payload.Protocol == "tcp" && o.Payload.Field == "flags"
}

// maskOfFlags returns the flags in an operand such as "tcp flags & (syn|ack)", and nil for any other.
func (o nftOperand) maskOfFlags() []string {
	if len(o.Masked) != 2 {
		return nil
	}
	operand, mask := o.Masked[0].object, o.Masked[1]
	if operand == nil || !operand.isTCPFlags() {
		return nil
	}
	return mask.flagNames()
}

// An nftValue has one of the forms of an expression in JSON. The zero value has none, and is not understood.
type nftValue struct {
	word   *string
	number *int
	list   []nftValue
	object *nftCompound
}

// An nftCompound is an expression in the form of an object, whose only key says what it is.
type nftCompound struct {
	nftOperand
	Set    nftValue
	Range  []nftValue
	Or     []nftValue `json:"|"`
	Prefix *struct {
		Addr string
		Len  int
	}
}

// UnmarshalJSON never fails, because a value that is not understood must not hide the other rules.
func (v *nftValue) UnmarshalJSON(text []byte) error {
	switch text[0] {
	case '"', 'n': // Null is the empty word.
		*v = nftValue{word: decodeOrNil[string](text)}
	case '[':
		*v = nftValue{list: *decodeOrNil[[]nftValue](text)} // None of its elements can fail.
	case '{':
		*v = nftValue{object: decodeOrNil[nftCompound](text)}
	default:
		*v = nftValue{number: decodeOrNil[int](text)}
	}
	return nil
}

func decodeOrNil[T any](text []byte) *T {
	var value T
	if err := json.Unmarshal(text, &value); err != nil {
		return nil
	}
	return &value
}

// text returns the word, or "" if the value has another form.
func (v nftValue) text() string {
	if v.word == nil {
		return ""
	}
	return *v.word
}

func (v nftValue) isZero() bool { return v.number != nil && *v.number == 0 }

// flatten returns the values of a [condition] for a word, number, prefix, range or set, and whether it understood all of
// it. It does not understand the name of a set.
func (v nftValue) flatten() (all []string, ok bool) {
	switch {
	case v.word != nil:
		return []string{*v.word}, !strings.HasPrefix(*v.word, "@")
	case v.number != nil:
		return []string{strconv.Itoa(*v.number)}, true
	case v.list != nil:
		for _, element := range v.list {
			values, ok := element.flatten()
			if !ok {
				return nil, false
			}
			all = append(all, values...)
		}
		return all, true
	case v.object == nil:
		return nil, false
	case v.object.Prefix != nil:
		return []string{fmt.Sprintf("%s/%d", v.object.Prefix.Addr, v.object.Prefix.Len)}, true
	case v.object.Range != nil:
		ends, ok := nftValue{list: v.object.Range}.flatten()
		return []string{strings.Join(ends, "-")}, ok
	}
	return v.object.Set.flatten()
}

var tcpFlagNames = []string{"fin", "syn", "rst", "psh", "ack", "urg", "ecn", "cwr"}

// flagNames returns the TCP flags that a value combines. Versions of nft list them as an array or with "|". A set has
// alternatives instead, and so no names.
func (v nftValue) flagNames() (names []string) {
	if slices.Contains(tcpFlagNames, v.text()) {
		return []string{v.text()}
	}
	parts := v.list
	if o := v.object; o != nil {
		parts = o.Or
	}
	for _, part := range parts {
		names = append(names, part.flagNames()...)
	}
	return names
}
