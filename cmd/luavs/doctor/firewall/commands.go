package firewall

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"luavs/ipvs"
)

// A Command is a program and its arguments.
type Command []string

var (
	// nftIdentifier matches names that nft cannot take for further commands.
	nftIdentifier = regexp.MustCompile(`^[A-Za-z_][\w.-]*$`)

	// ufwChain matches the chains that ufw fills from /etc/ufw/before.rules and before6.rules.
	ufwChain = regexp.MustCompile(`^ufw6?-before-(input|output|forward)$`)

	ufwFiles = map[ipvs.Family]string{ipvs.INET: "/etc/ufw/before.rules", ipvs.INET6: "/etc/ufw/before6.rules"}
)

// IsFirewalld reports whether firewalld owns the chain. It takes no foreign rules there.
func (c *Chain) IsFirewalld() bool { return c.table.name == "firewalld" }

// ufwEntry returns the name of the chain through which ufw filters the packets of this one; empty if it does not.
func (c *Chain) ufwEntry() string {
	for _, r := range c.rules {
		if r.target != nil && len(r.target.rules) > 0 && ufwChain.MatchString(r.target.name) {
			return r.target.name
		}
	}
	return ""
}

// Admit returns a command that lets all packets with the protocol, addresses and ports of p pass the chain, including
// those that open a connection. It is nil if no such command is known.
func (c *Chain) Admit(p Packet) Command {
	isRequest := c.hook == Input && p.Protocol != 0 && p.To.Port() != 0
	switch {
	case c.hook == Input && p.Protocol == VRRP && c.IsFirewalld():
		return Command{"firewall-cmd", "--add-protocol=vrrp"}
	case isRequest && c.IsFirewalld():
		rule := "rule family=" + longFamilyNames[p.Family]
		if p.From.IsValid() {
			rule += " source address=" + p.From.Addr().String()
		}
		rule += fmt.Sprintf(" destination address=%v port port=%d protocol=%s accept", p.To.Addr(), p.To.Port(), protocolNames[p.Protocol])
		return Command{"firewall-cmd", "--add-rich-rule", rule}
	case isRequest && c.ufwEntry() != "":
		words := Command{"ufw", "allow", "proto", protocolNames[p.Protocol]}
		if p.From.IsValid() {
			words = append(words, "from", p.From.Addr().String())
		}
		return append(words, "to", p.To.Addr().String(), "port", strconv.Itoa(int(p.To.Port())))
	}
	p.Flags = ""
	return c.insertAccept(p)
}

// Exempt returns the commands that let packets like p pass the chain; nil if none are known. Unless p is a SYN, they
// do not apply to SYNs, and so admit nobody whom the chain rejects now.
func (c *Chain) Exempt(p Packet) []Command {
	if entry := c.ufwEntry(); entry != "" {
		rule := strings.Join(slices.Concat([]string{"-I", entry}, iptablesMatch(p), []string{"-j", "ACCEPT"}), " ")
		return []Command{{"sed", "-i", "-e", "$a *filter", "-e", "$a " + rule, "-e", "$a COMMIT", ufwFiles[p.Family]}, {"ufw", "reload"}}
	}
	if words := c.insertAccept(p); words != nil {
		return []Command{words}
	}
	return nil
}

// UntrackInFirewalld returns the commands that hide packets with the protocol and destination of p from connection
// tracking. The zones of firewalld then filter each of them like the first of a connection.
func UntrackInFirewalld(p Packet) []Command {
	match := iptablesMatch(Packet{Protocol: p.Protocol, To: p.To})
	rule := slices.Concat([]string{"--direct", "--add-rule", longFamilyNames[p.Family], "raw", "PREROUTING", "0"}, match, []string{"-j", "CT", "--notrack"})
	return []Command{append(Command{"firewall-cmd"}, rule...), append(Command{"firewall-cmd", "--permanent"}, rule...)}
}

func (c *Chain) insertAccept(p Packet) Command {
	t := c.table
	switch {
	case t.program != "nft":
		return slices.Concat(Command{t.program, "-t", t.name, "-I", c.name}, iptablesMatch(p), Command{"-j", "ACCEPT"})
	case !c.IsFirewalld() && nftIdentifier.MatchString(t.name) && nftIdentifier.MatchString(c.name):
		return slices.Concat(Command{t.program, "insert", "rule", t.family, t.name, c.name}, nftMatch(p), Command{"accept"})
	}
	return nil
}

// ends calls address and port for the known parts of the source ("s") and the destination ("d").
func (p Packet) ends(address, port func(side, value string)) {
	visit := func(side string, end netip.AddrPort) {
		if end.Addr().IsValid() {
			address(side, end.Addr().String())
		}
		if end.Port() != 0 && p.Protocol != 0 {
			port(side, strconv.Itoa(int(end.Port())))
		}
	}
	visit("s", p.From)
	visit("d", p.To)
}

func iptablesMatch(p Packet) (words Command) {
	if p.Protocol != 0 {
		words = Command{"-p", protocolNames[p.Protocol]}
	}
	p.ends(
		func(side, address string) { words = append(words, "-"+side, address) },
		func(side, port string) { words = append(words, "--"+side+"port", port) },
	)
	switch p.Flags {
	case ACK, FIN:
		words = append(words, "--tcp-flags", "SYN", "NONE")
	case SYNACK:
		words = append(words, "!", "--tcp-flags", "SYN,ACK", "SYN")
	}
	return words
}

func nftMatch(p Packet) (words Command) {
	if p.Protocol != 0 {
		words = Command{"meta", "l4proto", strconv.Itoa(int(p.Protocol))}
	}
	p.ends(
		func(side, address string) { words = append(words, familyNames[p.Family], side+"addr", address) },
		func(side, port string) { words = append(words, protocolNames[p.Protocol], side+"port", port) },
	)
	switch p.Flags {
	case ACK, FIN:
		words = append(words, "tcp flags & syn == 0")
	case SYNACK:
		words = append(words, "tcp flags & (syn|ack) != syn")
	}
	return words
}
