// Package firewall reads the rules of iptables and nftables, and predicts what they do to a packet.
//
// A condition that is not understood, or that tests an unknown part of the packet, may or may not match.
// A prediction is certain only if it holds either way.
package firewall

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"luavs/ipvs"
)

// A Hook is a place on a packet's path, named as in nftables.
type Hook string

// The hooks.
const (
	Ingress     Hook = "ingress"
	Prerouting  Hook = "prerouting"
	Input       Hook = "input"
	Forward     Hook = "forward"
	Output      Hook = "output"
	Postrouting Hook = "postrouting"
)

// An Action is what a rule does to a packet that matches.
type Action uint8

// The actions.
const (
	proceed Action = iota
	accept
	leave // return to the calling chain
	jump
	goTo
	untrack
	opaque // it may accept or drop, as a queue does
	Drop
	DNAT
	SNAT
)

// A Ruleset is all chains that are attached to a hook, by priority.
type Ruleset []*Chain

// rules returns the rules that packets of a family may meet, including those of the chains that are called.
func (rs Ruleset) rules(f ipvs.Family) (all []*Rule) {
	chains := slices.DeleteFunc(slices.Clone(rs), func(c *Chain) bool { return !c.table.sees(f) })
	queued := map[*Chain]bool{}
	for i := 0; i < len(chains); i++ {
		all = append(all, chains[i].rules...)
		for _, r := range chains[i].rules {
			if r.target != nil && !queued[r.target] {
				queued[r.target] = true
				chains = append(chains, r.target)
			}
		}
	}
	return all
}

// A Chain is a list of rules.
type Chain struct {
	table    table
	name     string
	hook     Hook // empty if only other chains call it
	priority int
	nat      bool
	rules    []*Rule
	policy   *Rule     // nil: accept
	listed   []nftRule // empty unless nft has listed the chain
}

type table struct {
	program string // that changes it
	family  string // as in nftables
	name    string
}

// VRRP is the protocol number of VRRP.
const VRRP ipvs.Protocol = 112

// protocolNames are those of /etc/protocols.
var protocolNames = map[ipvs.Protocol]string{
	ipvs.TCP: "tcp", ipvs.UDP: "udp", ipvs.SCTP: "sctp", unix.IPPROTO_IPIP: "ipencap", unix.IPPROTO_IPV6: "ipv6", unix.IPPROTO_GRE: "gre",
	VRRP: "vrrp",
}

var (
	familyNames     = map[ipvs.Family]string{ipvs.INET: "ip", ipvs.INET6: "ip6"}
	longFamilyNames = map[ipvs.Family]string{ipvs.INET: "ipv4", ipvs.INET6: "ipv6"}
)

func (t table) sees(f ipvs.Family) bool {
	return t.family == familyNames[f] || t.family == "inet" || t.family == "netdev"
}

// A Rule is a firewall rule, or the policy of a chain.
type Rule struct {
	Text   string // identifies it for the operator
	Action Action

	conditions []condition
	target     *Chain
	testsIPVS  bool // it has the ipvs match of iptables
	marks      []markWrite
	newAddress netip.Addr // of DNAT; zero if it stays, or is not named
	newPort    uint16     // likewise
}

// A State is the state of a packet in connection tracking.
type State string

// The states.
const (
	New         State = "new"
	Established State = "established"
	Invalid     State = "invalid"
	Untracked   State = "untracked"
)

// Flags are the TCP flags of a packet.
type Flags string

// The flags of the packets of a connection, in their order.
const (
	SYN    Flags = "syn"
	SYNACK Flags = "syn,ack"
	ACK    Flags = "ack"
	FIN    Flags = "fin,ack"
)

// A Packet is what is known about a packet. Zero fields are unknown, but an unknown interface is not lo.
type Packet struct {
	Family   ipvs.Family
	Protocol ipvs.Protocol
	From, To netip.AddrPort
	VIP      netip.Addr // what the client sent it to, if IPVS has forwarded it
	In, Out  string
	State    State
	Flags    Flags
	ToLocal  bool // the destination is known to be an address of this host
	AnyPort  bool // an unknown port may be a well-known one
	Diverted bool // DNAT may have given it its destination

	FromRemote bool // the source is known not to be an address of this host
}
