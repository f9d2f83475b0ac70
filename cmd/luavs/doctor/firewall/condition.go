package firewall

import (
	"net/netip"
	"strconv"
	"strings"
)

// truth is ordered so that min is "and", and max is "or".
type truth uint8

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

// A field is the part of a packet that a condition tests.
type field uint8

const (
	unknownField field = iota
	family
	protocol
	source
	destination
	originalDestination
	sourcePort
	destinationPort
	inInterface
	outInterface
	state
	sourceType
	destinationType
	tcpFlags
)

// A condition holds if a field has one of some values. Ranges are written LOW-HIGH.
type condition struct {
	field   field
	values  []string
	negated bool
	isSet   bool // the values are a set of nftables
}

func (r *Rule) matches(p Packet) truth {
	all := yes
	for _, c := range r.conditions {
		all = min(all, c.holds(p))
	}
	return all
}

func (c condition) holds(p Packet) truth {
	if c.field == unknownField {
		return maybe
	}
	found := no
	for _, value := range c.values {
		found = max(found, p.has(c.field, value))
	}
	if c.negated {
		return yes - found
	}
	return found
}

func (p Packet) has(f field, value string) truth {
	switch f {
	case family:
		return truthOf(value == familyNames[p.Family] || value == longFamilyNames[p.Family])
	case protocol:
		if p.Protocol != 0 {
			return truthOf(value == protocolNames[p.Protocol] || value == strconv.Itoa(int(p.Protocol)))
		}
	case source:
		return addressIn(p.From.Addr(), value)
	case destination:
		return addressIn(p.To.Addr(), value)
	case originalDestination:
		return addressIn(p.VIP, value)
	case sourcePort:
		return p.portIn(p.From.Port(), value)
	case destinationPort:
		return p.portIn(p.To.Port(), value)
	case inInterface:
		return interfaceIs(p.In, value)
	case outInterface:
		return interfaceIs(p.Out, value)
	case state:
		if p.State != "" && !(p.Diverted && strings.EqualFold(value, "dnat")) {
			return truthOf(strings.EqualFold(value, string(p.State)))
		}
	case sourceType:
		if p.FromRemote && strings.EqualFold(value, "local") {
			return no
		}
	case destinationType:
		if p.ToLocal {
			return truthOf(strings.EqualFold(value, "local"))
		}
		if p.To.Addr().IsMulticast() {
			return truthOf(strings.EqualFold(value, "multicast"))
		}
	case tcpFlags:
		return flagsAre(string(p.Flags), value)
	}
	return maybe
}

func bounds(value string) (low, high string) {
	low, high, isRange := strings.Cut(value, "-")
	if !isRange {
		return low, low
	}
	return low, high
}

func addressIn(a netip.Addr, value string) truth {
	if !a.IsValid() {
		return maybe
	}
	if prefix, err := netip.ParsePrefix(value); err == nil {
		return truthOf(prefix.Contains(a))
	}
	from, to := bounds(value)
	low, errLow := netip.ParseAddr(from)
	high, errHigh := netip.ParseAddr(to)
	if errLow != nil || errHigh != nil {
		return maybe
	}
	return truthOf(!a.Less(low) && !high.Less(a))
}

// firstClientPort is the lowest port that an unknown one is taken to be.
const firstClientPort = 1024

func (p Packet) portIn(port uint16, value string) truth {
	from, to := bounds(value)
	low, errLow := strconv.Atoi(from)
	high, errHigh := strconv.Atoi(to)
	mayIncludeUnknownPort := p.AnyPort || high >= firstClientPort
	isUndecided := port == 0 && mayIncludeUnknownPort
	if errLow != nil || errHigh != nil || isUndecided {
		return maybe
	}
	return truthOf(port != 0 && low <= int(port) && int(port) <= high)
}

func interfaceIs(name, pattern string) truth {
	if name == "" && pattern != "lo" {
		return maybe
	}
	if prefix := strings.TrimRight(pattern, "+*"); prefix != pattern {
		return truthOf(strings.HasPrefix(name, prefix))
	}
	return truthOf(name == pattern)
}

// flagsAre tests a value such as "SYN,ACK SYN": of the first flags, exactly the second are set.
func flagsAre(flags, value string) truth {
	if flags == "" {
		return maybe
	}
	mask, set, _ := strings.Cut(strings.ToLower(value), " ")
	for flag := range strings.SplitSeq(mask, ",") {
		if strings.Contains(flags, flag) != strings.Contains(set, flag) {
			return no
		}
	}
	return yes
}

// required returns the values of which a field must have one; nil if the rule does not list them.
func (r *Rule) required(f field) []string {
	for _, c := range r.conditions {
		if c.field == f && !c.negated {
			return c.values
		}
	}
	return nil
}

// MayTargetServers is false for a rule that selects only by source, like one that gives a private network
// access to the Internet.
func (r *Rule) MayTargetServers() bool {
	return r.required(destination) != nil || !r.SelectsSource()
}

// SinglesOutServers reports whether the rule lists destinations or tests for IPVS, unlike a general one.
func (r *Rule) SinglesOutServers() bool {
	return r.required(destination) != nil || r.required(originalDestination) != nil || r.testsIPVS
}

// SelectsSource reports whether the rule lists the source addresses to which it applies.
func (r *Rule) SelectsSource() bool { return r.required(source) != nil }

// SelectsSourcePort reports whether the rule lists the source ports to which it applies.
func (r *Rule) SelectsSourcePort() bool { return r.required(sourcePort) != nil }
