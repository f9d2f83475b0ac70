package ipvsadm

import (
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"
)

// A script that may run twice looks an entry up before it adds it. The import begins with an empty table, so a lookup
// certainly fails if no rule has added that address. Any other lookup stays undecided.

var (
	listsTable      = regexp.MustCompile(`^(-n )?(-[LlS]|--list|--save)( -n| --numeric)?( -[tu] (?P<service>\S+))?( -n)?$`)
	grepsForAddress = regexp.MustCompile(`^grep( -[qswFE]+)* ((TCP|UDP) +)?(?P<address>(\d+\.){3}\d+(:\d+)?) ?$`)
)

// listedBy returns the addresses that a command may print, if it lists the table or one service.
func (c *converter) listedBy(args []string) (addresses []string, isListing bool) {
	match := listsTable.FindStringSubmatch(strings.Join(separate(args), " "))
	if match == nil {
		return nil, false
	}
	selected := match[listsTable.SubexpIndex("service")]
	service, err := netip.ParseAddrPort(selected)
	if selected != "" && err != nil {
		return nil, false
	}
	for e := range c.origins {
		if selected == "" || e.service.Addr == service {
			addresses = append(addresses, e.service.Addr.String(), e.server.String())
		}
	}
	return addresses, true
}

// lookUp returns the outcome of ipvsadm with arguments that change nothing, such as -L -t 10.0.0.1:80.
func (c *converter) lookUp(words []string) outcome {
	addresses, isListing := c.listedBy(words)
	selectsService := slices.Contains(words, "-t") || slices.Contains(words, "-u")
	if isListing && selectsService && len(addresses) == 0 {
		return fails
	}
	return undecided
}

// search returns the outcome of a pipe between two commands, such as ipvsadm -Ln | grep -q 10.0.0.1:80.
func (c *converter) search(first, second []string) outcome {
	first = withoutSudo(first)
	match := grepsForAddress.FindStringSubmatch(strings.Join(second, " "))
	if match == nil || len(first) == 0 || path.Base(first[0]) != program {
		return undecided
	}
	addresses, isListing := c.listedBy(first[1:])
	// The address has only digits, dots and a colon. A dot matches any character, as it does for grep.
	pattern := regexp.MustCompile(match[grepsForAddress.SubexpIndex("address")])
	if isListing && !slices.ContainsFunc(addresses, pattern.MatchString) {
		return fails
	}
	return undecided
}
