package history

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"

	"luavs/internal/textfmt"
)

// A Subject is a virtual server, or one of its real servers.
type Subject struct {
	Service string `json:"service"` // such as "tcp 10.0.0.1:80"
	Name    string `json:"name"`    // of the virtual server
	Server  string `json:"server,omitempty"`
	Addr    string `json:"addr,omitempty"`
}

// Canonical returns an address as LuaVS prints it, because one of IPv6 can be written in several ways. The address may
// have a port, and a protocol in front. Any other text is returned unchanged.
func Canonical(text string) string {
	if !strings.Contains(text, ":") {
		return text
	}
	start := strings.LastIndexByte(text, ' ') + 1
	protocol, address := text[:start], text[start:]
	if withPort, err := netip.ParseAddrPort(address); err == nil {
		return protocol + withPort.String()
	}
	if ip, err := netip.ParseAddr(address); err == nil {
		return protocol + ip.String()
	}
	return text
}

// IsServer reports whether a name is the server's: its address, with or without the port, or its
// declared name.
func (s Subject) IsServer(name string) bool {
	address := Canonical(name)
	if address == s.Addr || name == s.Server {
		return true
	}
	addr, err := netip.ParseAddrPort(s.Addr)
	return err == nil && address == addr.Addr().String()
}

// FullName returns which of the names of servers a short name stands for. The candidates are those that add a domain to
// it. The full name is the one whose domain all of them share, as "db.example.net" beside "db.dr.example.net", or else
// the short name.
func FullName(short string, names []string) (full string, candidates []string) {
	for _, name := range names {
		if abbreviates(short, name) && !slices.Contains(candidates, name) {
			candidates = append(candidates, name)
		}
	}
	for _, name := range candidates {
		domain := strings.TrimPrefix(name, short)
		isElsewhere := func(other string) bool { return !strings.HasSuffix(other, domain) }
		if !slices.ContainsFunc(candidates, isElsewhere) {
			return name, candidates
		}
	}
	return short, candidates
}

// abbreviates reports whether a short name is a host name without its domain. The start of an address is none.
func abbreviates(short, name string) bool {
	return strings.HasPrefix(name, short+".") && strings.ContainsFunc(short, unicode.IsLetter)
}

// IsService reports whether a name is the service's: its address, with or without the protocol, or
// its declared name.
func (s Subject) IsService(name string) bool {
	address := Canonical(name)
	if address == s.Service || name == s.Name {
		return true
	}
	return name != "" && strings.HasSuffix(s.Service, " "+address)
}

// IsWithin reports whether the service is among the named ones. A nil list allows all services.
func (s Subject) IsWithin(services []string) bool {
	return services == nil || slices.ContainsFunc(services, s.IsService)
}

// ServerLabel returns the address of the server for a message, followed by its name if it has one.
func (s Subject) ServerLabel() string { return label(s.Addr, s.Server) }

// ServiceLabel is like [Subject.ServerLabel] for the service.
func (s Subject) ServiceLabel() string { return label(s.Service, s.Name) }

func label(addr, name string) string {
	if name == "" || name == addr {
		return addr
	}
	return addr + " (" + name + ")"
}

// An Entry is something that happened. Fields are added to its JSON form, never renamed.
type Entry struct {
	ID       uint64    `json:"id"`
	Revision uint64    `json:"revision"` // grows with each change of any entry
	At       time.Time `json:"at"`
	Policy   string    `json:"policy"` // of the first subject
	Kind     Kind      `json:"kind"`
	Reason   string    `json:"reason"`
	By       string    `json:"by,omitempty"`       // the operator
	Count    int       `json:"count"`              // to how many it happened
	Subjects []Subject `json:"subjects,omitempty"` // the first 20 of them; none for a policy
	Changes  int       `json:"changes,omitempty"`  // how often LuaVS changed the kernel for it
	Did      []string  `json:"did,omitempty"`      // the first 20 of these
	Last     string    `json:"last,omitempty"`     // the last of them, if Did does not have it
}

// addChange counts a change of the kernel.
func (e *Entry) addChange(did string) {
	e.Changes++
	if len(e.Did) < maxNamed {
		e.Did = append(e.Did, did)
	} else {
		e.Last = did
	}
}

// Text returns what happened and why, such as "web1 in shop went down: connection refused".
func (e Entry) Text() string { return e.names(maxNamed) + " " + e.predicate() }

// Parts returns what happened and why, such as "2 servers went down: connection refused", and apart from that up to so
// many names, such as "web1, web2 in shop". Long names then cannot hide the rest. Subjects that are not real
// servers stay in the first part.
func (e Entry) Parts(maxNames int) (what, who string) {
	isOther := func(s Subject) bool { return s.Server == "" }
	areServers := len(e.Subjects) > 0 && !slices.ContainsFunc(e.Subjects, isOther)
	switch {
	case areServers && e.Count == 1:
		return "1 server " + e.predicate(), e.names(maxNames)
	case areServers:
		return fmt.Sprintf("%d servers %s", e.Count, e.predicate()), e.names(maxNames)
	}
	return e.names(maxNames) + " " + e.predicate(), ""
}

// Named returns a text such as "web2 went down: connection refused (http, https)", which names each machine once for
// all its ports. It is empty unless the entry is about at most three machines, and about each in the same virtual servers.
func (e Entry) Named() string {
	const maxMachines = 3
	var machines, services []string
	for _, s := range e.Subjects {
		machines = append(machines, s.Server)
		services = append(services, s.Name)
	}
	machines = slices.Compact(slices.Sorted(slices.Values(machines)))
	services = slices.Compact(slices.Sorted(slices.Values(services)))
	areServers := len(machines) > 0 && !slices.Contains(machines, "")
	isEachInAll := e.Count == len(e.Subjects) && e.Count == len(machines)*len(services)
	if !areServers || !isEachInAll || len(machines) > maxMachines {
		return ""
	}
	e.Count = len(machines)
	if e.Kind == Standby {
		e.Reason = "" // It is that of a failed check, such as "role replica, want primary", although nothing is wrong.
	}
	return fmt.Sprintf("%s %s (%s)", strings.Join(machines, ", "), e.predicate(), List(services, len(services)))
}

func (e Entry) predicate() string {
	what := cmp.Or(kinds[e.Kind].text, string(e.Kind))
	if e.Count > 1 {
		what = cmp.Or(kinds[e.Kind].plural, what)
	}
	if e.By != "" {
		what += ", by " + e.By
	}
	if e.Reason != "" {
		what += ": " + e.Reason
	}
	return what
}

func (e Entry) names(limit int) string {
	if len(e.Subjects) == 0 {
		return List([]string{e.Policy}, e.Count)
	}
	first := e.Subjects[0]
	together := e.Count == len(e.Subjects) && !slices.ContainsFunc(e.Subjects, func(s Subject) bool { return s.Service != first.Service })
	var names []string
	for _, s := range e.Subjects[:min(limit, len(e.Subjects))] {
		if s.Server == "" || together {
			names = append(names, cmp.Or(s.Server, s.Name))
		} else {
			names = append(names, s.Server+" in "+s.Name)
		}
	}
	if together && first.Server != "" {
		return List(names, e.Count) + " in " + first.Name
	}
	return List(names, e.Count)
}

// DidText returns what LuaVS did in one line, or "". It ends with the final result.
func (e Entry) DidText() string {
	const maxListed = 3
	if e.Changes <= maxListed || len(e.Did) == 0 {
		return strings.Join(e.Did, "; ")
	}
	if e.Last == "" && e.Changes > len(e.Did) { // an earlier version has saved it
		return fmt.Sprintf("%d changes", e.Changes)
	}
	return fmt.Sprintf("%d changes of the IPVS table, the last: %s", e.Changes, cmp.Or(e.Last, e.Did[len(e.Did)-1]))
}

// List returns up to three of the first names of so many, and counts the rest.
func List(names []string, total int) string {
	names = names[:min(3, len(names))]
	if total > len(names) {
		return strings.Join(names, ", ") + " " + textfmt.AndMore(total-len(names))
	}
	return strings.Join(names, ", ")
}
