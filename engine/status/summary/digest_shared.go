package summary

import (
	"maps"
	"slices"
	"strings"

	"luavs/engine/status/phrase"
)

// A machine can be behind dozens of virtual servers, whose names would push its own out of sight. This file puts it first.

const (
	// fewNames is how many names a reader takes in at a glance.
	fewNames = 3

	// maxLead limits the list of servers that begins a headline, in bytes.
	maxLead = 40
)

// sharedServers returns a text such as "web1: " if the statements are about a few servers in many virtual servers. It
// returns "" if the most urgent one is about something else, such as an outage.
func sharedServers(statements []Statement) string {
	servers, services := map[string]bool{}, map[string]bool{}
	for _, s := range statements {
		if s.Server != "" {
			servers[s.Server] = true
			services[s.Subject] = true
		}
	}
	areShared := len(services) > fewNames && len(servers) <= fewNames
	if !areShared || statements[0].Server == "" {
		return ""
	}
	return phrase.ListWithin(slices.Sorted(maps.Keys(servers)), maxLead) + ": "
}

// line returns the entry in full. With many subjects, it reads "web1 down: refused. a, b, c, d have 1 of 2 servers up".
func (e entry) line() string {
	if !e.isAboutServers || len(e.subjects) <= fewNames {
		return e.text(phrase.WithHosts)
	}
	var news []string
	for _, g := range e.groups {
		text := g.List() + " " + phrase.Agree(g.State, g.Count)
		if g.Reason != "" {
			text += ": " + g.Reason
		}
		news = append(news, text)
	}
	separator := ". "
	if e.effect == "" {
		separator = ", in "
	}
	e.groups = nil
	return strings.Join(news, "; ") + separator + e.text(phrase.WithHosts)
}
