package firewall

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An nftOperand is the left side of a comparison.
type nftOperand struct {
	Payload  struct{ Protocol, Field string }
	Meta, Ct struct{ Key, Dir string }
	Masked   []json.RawMessage `json:"&"` // an operand and its mask
	Fib      nftFib
}

// An nftFib is a lookup in the routing table.
type nftFib struct {
	Result string
	Flags  json.RawMessage
}

// isSourceType reports whether the lookup is "fib saddr type".
func (f nftFib) isSourceType() bool {
	keys, _ := nftValues(f.Flags)
	return f.Result == "type" && slices.Equal(keys, []string{"saddr"})
}

var (
	nftPayloadFields = map[string]field{
		"saddr": source, "daddr": destination, "sport": sourcePort, "dport": destinationPort, "protocol": protocol, "nexthdr": protocol,
	}
	nftMetaFields = map[string]field{
		"nfproto": family, "l4proto": protocol, "iif": inInterface, "iifname": inInterface, "oif": outInterface, "oifname": outInterface,
	}
)

// compare returns the conditions of a comparison, including the one that its header implies.
func (o nftOperand) compare(operator string, right json.RawMessage) (all []condition) {
	if flags, ok := o.compareFlags(operator, right); ok {
		return []condition{{field: protocol, values: []string{"tcp"}}, flags}
	}
	f := nftMetaFields[o.Meta.Key]
	testsDNAT := o.Ct.Key == "status" && string(right) == `"dnat"` // iptables also takes that for a state
	if o.Ct.Key == "state" || testsDNAT {
		f = state
	}
	if o.Ct.Dir == "original" && strings.HasSuffix(o.Ct.Key, "daddr") {
		f = originalDestination
	}
	if o.Fib.isSourceType() {
		f = sourceType
	}
	switch header := o.Payload.Protocol; header {
	case "ip", "ip6":
		all = append(all, condition{field: family, values: []string{header}})
		f = nftPayloadFields[o.Payload.Field]
	case "tcp", "udp", "sctp", "icmp", "icmpv6":
		all = append(all, condition{field: protocol, values: []string{header}})
		f = nftPayloadFields[o.Payload.Field]
	case "th":
		f = nftPayloadFields[o.Payload.Field]
	}
	values, ok := nftValues(right)
	isKnownOperator := operator == "==" || operator == "!=" || operator == "in"
	if !ok || !isKnownOperator {
		f = unknownField
	}
	return append(all, condition{field: f, values: values, negated: operator == "!="})
}

var nftFlagName = regexp.MustCompile(`\b(fin|syn|rst|psh|ack|urg|ecn|cwr)\b`)

// compareFlags returns the condition of a comparison of TCP flags, and whether it is one that is understood.
func (o nftOperand) compareFlags(operator string, right json.RawMessage) (condition, bool) {
	names := func(raw json.RawMessage) string { return strings.Join(nftFlagName.FindAllString(string(raw), -1), ",") }
	mask, set := "", names(right)
	testsEquality := operator == "==" || operator == "!="
	hasKnownFlags := set != "" || string(right) == "0"
	switch {
	case len(o.Masked) == 2 && testsEquality && hasKnownFlags:
		mask = names(o.Masked[1])
		_ = json.Unmarshal(o.Masked[0], &o) // otherwise it has no payload
	case operator == "!":
		mask, set = set, ""
	}
	isFlags := o.Payload.Protocol == "tcp" && o.Payload.Field == "flags"
	understood := isFlags && mask != "" && !bytes.Contains(right, []byte(`"set"`))
	return condition{field: tcpFlags, values: []string{mask + " " + set}, negated: operator == "!="}, understood
}

// nftValues flattens a value, prefix, range or set, and reports whether it understood all of it.
func nftValues(raw json.RawMessage) ([]string, bool) {
	var (
		text   string
		number int
		list   []json.RawMessage
		object struct {
			Set, Range json.RawMessage
			Prefix     *struct {
				Addr string
				Len  int
			}
		}
	)
	switch {
	case json.Unmarshal(raw, &text) == nil:
		return []string{text}, !strings.HasPrefix(text, "@")
	case json.Unmarshal(raw, &number) == nil:
		return []string{strconv.Itoa(number)}, true
	case json.Unmarshal(raw, &list) == nil:
		var all []string
		for _, element := range list {
			values, ok := nftValues(element)
			if !ok {
				return nil, false
			}
			all = append(all, values...)
		}
		return all, true
	case json.Unmarshal(raw, &object) != nil:
		return nil, false
	case object.Prefix != nil:
		return []string{fmt.Sprintf("%s/%d", object.Prefix.Addr, object.Prefix.Len)}, true
	case object.Range != nil:
		ends, ok := nftValues(object.Range)
		return []string{strings.Join(ends, "-")}, ok
	}
	return nftValues(object.Set)
}
