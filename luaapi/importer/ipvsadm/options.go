package ipvsadm

import (
	"errors"
	"slices"
	"strings"

	"luavs/ipvs"
	"luavs/luaapi/importer/emit"
)

// separate returns arguments with each option and each value as a word of its own: "-At", "-w3" and
// "--weight=3" are two each.
func separate(arguments []string) (words []string) {
	for _, word := range strings.Fields(strings.Join(arguments, " ")) {
		switch {
		case strings.HasPrefix(word, "--"):
			words = append(words, strings.SplitN(word, "=", 2)...)
		case word[0] != '-' || strings.Trim(word, "-0123456789") == "": // large firewall marks are printed below 0
			words = append(words, word)
		default:
			for i := 1; i < len(word); i++ {
				words = append(words, "-"+word[i:i+1])
				if strings.IndexByte("tufsbpMrwxy", word[i]) >= 0 && i+1 < len(word) {
					words = append(words, word[i+1:])
					break
				}
			}
		}
	}
	return words
}

// parse returns the change that arguments of ipvsadm make. They may have names of hosts and ports, and
// leave ports out.
func (c *converter) parse(at emit.Position, words []string) (ipvs.Change, error) {
	if words[len(words)-1] == "-b" {
		return ipvs.Change{}, errors.New("-b needs scheduler flags; Linux does not have the full NAT that it selects in DPVS")
	}
	family, port := ipvs.INET, uint16(0)
	if slices.Contains(words, "-6") {
		family = ipvs.INET6
	}
	// The service comes first: its port is the default of the server.
	for _, options := range [][]string{{"-t", "-u", "--tcp-service", "--udp-service", "--sctp-service"}, {"-r", "--real-server"}} {
		i := 1 + slices.IndexFunc(words, func(word string) bool { return slices.Contains(options, word) })
		if i == 0 || i == len(words) {
			continue
		}
		addr, err := c.resolve.Address(words[i], family, port, at, &c.remarks)
		if err != nil {
			return ipvs.Change{}, err
		}
		words[i], family, port = addr.String(), ipvs.FamilyOf(addr.Addr()), addr.Port()
	}
	change, err := ipvs.ParseChange(strings.Join(words, " "))
	setsDestination := change.Op == ipvs.AddDestination || change.Op == ipvs.SetDestination
	if err != nil || !setsDestination {
		return change, err
	}
	if d := emit.InKernel(change.Destination, change.Service.ServiceKey); d != change.Destination {
		c.remarks.Note(at, emit.Explained, "%v: only -m can change the port, so ipvsadm uses %v", change.Destination.Addr, d.Addr)
		change.Destination = d
	}
	return change, nil
}
