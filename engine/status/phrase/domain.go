package phrase

import (
	"slices"
	"strings"
	"unicode"

	"luavs/engine/model/history"
	"luavs/engine/model/problem"
)

// A Domain is the end that the host names of all real servers share, such as ".example.net". Displays leave it out.
// The empty Domain shortens nothing.
type Domain string

// Trim returns the name of a server without the domain.
func (d Domain) Trim(name string) string { return strings.TrimSuffix(name, string(d)) }

// List returns the first names of so many servers without the domain, and counts the rest.
func (d Domain) List(names []string, total int) string {
	var short []string
	for _, name := range names {
		short = append(short, d.Trim(name))
	}
	return history.List(short, total)
}

// TrimProblems returns a copy of some problems whose servers lack the domain.
func (d Domain) TrimProblems(all []problem.Problem) []problem.Problem {
	all = slices.Clone(all)
	for i := range all {
		all[i].Server = d.Trim(all[i].Server)
	}
	return all
}

// TrimEntry returns a copy of an entry whose servers lack the domain. A reason keeps it unless it is a list of servers,
// because in an error of DNS or TLS the domain may be what matters.
func (d Domain) TrimEntry(e history.Entry) history.Entry {
	e.Subjects = slices.Clone(e.Subjects)
	for i := range e.Subjects {
		e.Subjects[i].Server = d.Trim(e.Subjects[i].Server)
	}
	if e.Kind == history.QuorumLost || e.Kind == history.QuorumGained {
		e.Reason = d.TrimList(e.Reason)
	}
	return e
}

// TrimList removes the domain from a text that lists servers, such as a result of [history.Entry.DidText].
func (d Domain) TrimList(text string) string {
	return strings.NewReplacer(string(d)+" ", " ", string(d)+",", ",").Replace(text)
}

// A DomainFinder narrows the domain down with each name. Its zero value has seen none.
type DomainFinder struct {
	Domain  Domain
	hasSeen bool
}

// AddName ignores a name that has no domain, such as "web1", "app-v1.2" or an address.
func (f *DomainFinder) AddName(name string) {
	first, last := strings.IndexByte(name, '.'), strings.LastIndexByte(name, '.')
	if first > 0 && strings.IndexFunc(name[last+1:], unicode.IsLetter) == 0 {
		f.Merge(DomainFinder{Domain(name[first:]), true})
	}
}

// Merge narrows the domain down to what it has in common with that of another finder.
func (f *DomainFinder) Merge(other DomainFinder) {
	if !f.hasSeen {
		*f = other
	}
	for other.hasSeen && !strings.HasSuffix(string(other.Domain), string(f.Domain)) {
		f.Domain = f.Domain.parent()
	}
}

// parent returns the domain without its first label.
func (d Domain) parent() Domain {
	_, rest, found := strings.Cut(string(d[1:]), ".")
	if !found {
		return ""
	}
	return Domain("." + rest)
}
