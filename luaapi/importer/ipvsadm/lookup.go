package ipvsadm

import (
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// A script that may run twice looks an entry up before it adds it. The import begins with an empty table, so a lookup
// certainly fails if no rule has added that address. Any other lookup stays undecided.

// blanks matches white space as a pattern of grep writes it. A backslash in double quotes has become unknown.
const blanks = `(( |[\\\x00]s)[+*]?)*`

var (
	listsTable      = regexp.MustCompile(`^(-n )?(-[LlS]|--list|--save)( -n| --numeric)?( -[tu] (?P<service>\S+))?( -n)?$`)
	grepsForAddress = regexp.MustCompile(`^grep(?P<options>( -[cqswFE]+)*) (\^?(TCP|UDP)` + blanks + `)?(?P<address>(\d+\.){3}\d+(:\d+)?)` + blanks + `$`)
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

// search returns the outcome of a pipe such as ipvsadm -Ln | grep -q 10.0.0.1:80, and what it prints.
func (s *script) search(pipe *syntax.BinaryCmd) (result outcome, printed string) {
	list := withoutSudo(s.variables.fields(arguments(pipe.X)))
	filter := strings.Join(s.variables.fields(arguments(pipe.Y)), " ")
	match := grepsForAddress.FindStringSubmatch(filter)
	if match == nil || len(list) == 0 || path.Base(list[0]) != program {
		return undecided, unknown
	}
	addresses, isListing := s.table.listedBy(list[1:])
	options := match[grepsForAddress.SubexpIndex("options")]
	// The address has only digits, dots and a colon. A dot matches any character, as it does for grep.
	pattern := regexp.MustCompile(match[grepsForAddress.SubexpIndex("address")])
	switch {
	case !isListing, slices.ContainsFunc(addresses, pattern.MatchString):
		return undecided, unknown
	case strings.Contains(options, "q"), len(pipe.Y.Redirs) > 0:
		return fails, unknown
	case strings.Contains(options, "c"):
		return fails, "0"
	}
	return fails, ""
}

// substitute returns the value of $(COMMAND), which is known only for a lookup that fails.
func (s *script) substitute(command *syntax.CmdSubst) string {
	if len(command.Stmts) != 1 {
		return unknown
	}
	pipe, isBinary := command.Stmts[0].Cmd.(*syntax.BinaryCmd)
	if !isBinary || pipe.Op != syntax.Pipe {
		return unknown
	}
	_, printed := s.search(pipe)
	return printed
}
