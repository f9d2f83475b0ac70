package doctor

import (
	"fmt"
	"net/netip"
	"strings"

	"luavs/cmd/luavs/doctor/firewall"
	"luavs/internal/textfmt"
	"luavs/ipvs"
)

var iptablesFor = map[ipvs.Family]string{ipvs.INET: "iptables", ipvs.INET6: "ip6tables"}

// command returns a shell command. The start is copied, and each argument stays one word whatever it contains.
func command[T any](start string, args ...T) string {
	words := []string{start}
	for _, arg := range args {
		words = append(words, textfmt.ShellWord(fmt.Sprint(arg)))
	}
	return strings.Join(words, " ")
}

func shellLine(words firewall.Command) string { return command(words[0], words[1:]...) }

func shellLines(commands []firewall.Command) (all []string) {
	for _, words := range commands {
		all = append(all, shellLine(words))
	}
	return all
}

// ip returns a command of iproute2 for the family of an address.
func ip(family netip.Addr, verb string, args ...any) string {
	if family.Is6() {
		return command("ip -6 "+verb, args...)
	}
	return command("ip "+verb, args...)
}

func hostPrefix(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, a.BitLen()) }

// addAddress returns the command that adds a VIP. An IPv6 VIP is never preferred, because the host would otherwise send
// its own traffic from it, such as health checks, and the replies would go to another host that has the VIP.
func addAddress(p netip.Prefix, device string) string {
	add := ip(p.Addr(), "addr replace", p, "dev", device)
	if p.Addr().Is6() {
		return add + " nodad preferred_lft 0"
	}
	return add
}
