package firewall

import (
	"regexp"
	"strings"
)

var iptablesFields = map[string]field{
	"-p": protocol, "-s": source, "--src-range": source, "-d": destination, "--dst-range": destination,
	"--sport": sourcePort, "--sports": sourcePort, "--dport": destinationPort, "--dports": destinationPort,
	"-i": inInterface, "-o": outInterface, "--state": state, "--ctstate": state,
	"--src-type": sourceType, "--dst-type": destinationType, "--tcp-flags": tcpFlags, "--vaddr": originalDestination,
}

// iptablesModules test nothing but what their options say.
var iptablesModules = map[string]bool{
	"tcp": true, "udp": true, "sctp": true, "multiport": true, "iprange": true,
	"state": true, "conntrack": true, "addrtype": true, "comment": true,
}

var iptablesTargets = map[string]Action{
	"ACCEPT": accept, "RETURN": leave, "DROP": Drop, "REJECT": Drop, "NOTRACK": untrack,
	"DNAT": DNAT, "REDIRECT": DNAT, "SNAT": SNAT, "MASQUERADE": SNAT,
	"LOG": proceed, "NFLOG": proceed, "TRACE": proceed, "AUDIT": proceed, "TCPMSS": proceed, "CHECKSUM": proceed,
	"DSCP": proceed, "TOS": proceed, "CLASSIFY": proceed, "SET": proceed, "CT": proceed,
	"MARK": proceed, "CONNMARK": proceed,
}

var iptablesPriorities = map[string]int{"raw": -300, "mangle": -150, "nat": -100, "filter": 0, "security": 50}

var iptablesWord = regexp.MustCompile(`"(\\.|[^"\\])*"|\S+`)

// ParseIptables parses what the -save variant of a program prints.
func ParseIptables(program, family, text string) Ruleset {
	var hooked Ruleset
	current := table{program: program, family: family}
	chains := map[string]*Chain{}
	for line := range strings.Lines(text) {
		words := iptablesWord.FindAllString(line, -1)
		command := program + " -t " + current.name
		switch {
		case line[0] == '*':
			current.name = words[0][1:]
			clear(chains)
		case len(words) < 2:
		case line[0] == ':':
			c := &Chain{table: current, name: words[0][1:], nat: current.name == "nat", priority: iptablesPriorities[current.name]}
			chains[c.name] = c
			if words[1] != "-" {
				c.hook = Hook(strings.ToLower(c.name))
				hooked = append(hooked, c)
			}
			if words[1] == "DROP" {
				c.policy = &Rule{Text: command + " -P " + c.name + " DROP", Action: Drop}
			}
		case words[0] == "-A" && chains[words[1]] != nil:
			r := &Rule{Text: command + " " + strings.TrimSpace(line)}
			r.parseOptions(words[2:], chains)
			c := chains[words[1]]
			c.rules = append(c.rules, r)
		}
	}
	return hooked
}

func (r *Rule) parseOptions(words []string, chains map[string]*Chain) {
	negated := false
	for len(words) > 0 {
		option, end := words[0], 1
		if option == "--comment" { // its text may look like an option
			end = min(2, len(words))
		}
		for end < len(words) && words[end] != "!" && words[end][0] != '-' {
			end++
		}
		value := strings.Join(words[1:end], " ")
		words = words[end:]
		if option == "-m" && value == "ipvs" {
			r.testsIPVS = true
		}
		switch {
		case option == "!", option == "--comment", option == "-m" && iptablesModules[value]:
		case option == "-g" && chains[value] != nil:
			r.Action, r.target = goTo, chains[value]
		case option == "-j" && chains[value] != nil:
			r.Action, r.target = jump, chains[value]
		case option == "-j":
			r.parseTarget(value, strings.Join(words, " "))
			return
		default:
			f := iptablesFields[option]
			r.conditions = append(r.conditions, condition{field: f, values: iptablesValues(f, value), negated: negated})
		}
		negated = option == "!"
	}
}

func iptablesValues(f field, text string) []string {
	switch f {
	case tcpFlags:
		return []string{text}
	case sourcePort, destinationPort:
		text = strings.ReplaceAll(text, ":", "-")
	}
	return strings.Split(text, ",")
}

func (r *Rule) parseTarget(name, options string) {
	action, known := iptablesTargets[name]
	switch {
	case !known:
		action = opaque
	case name == "CT" && strings.Contains(options, "--notrack"):
		action = untrack
	case action == DNAT:
		if words := strings.Fields(options); len(words) > 1 { // after --to-destination or --to-ports
			r.parseNewDestination(words[1])
		}
	case name == "CONNMARK":
		r.marks = []markWrite{parseMarkTarget(ofConnection, options)}
	case name == "MARK":
		r.marks = []markWrite{parseMarkTarget(ofPacket, options)}
	}
	r.Action = action
}
