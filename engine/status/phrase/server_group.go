package phrase

import (
	"luavs/engine/model/history"
	"luavs/internal/textfmt"
)

// A Detail is how much a text says. Each level includes the ones before it.
type Detail int

const (
	WithEffects Detail = iota
	WithCauses
	WithAges
	WithHosts
)

const (
	// MaxGroupReason limits the reason of a group of servers, in bytes.
	MaxGroupReason = 300

	// maxFullNames is the length in bytes beyond which a list of host names leaves out their common domain.
	maxFullNames = 100

	// MaxReasons is how many reasons one sentence gives, and OtherCauses stands for the rest.
	MaxReasons  = 3
	OtherCauses = "other reasons"
)

// A ServerGroup is the servers of one virtual server that are in one state for one reason.
type ServerGroup struct {
	State, Reason string
	Age           string   // follows the state; empty in a message, which is read later
	Names         []string // the first ones
	Count         int
}

// Text returns a phrase such as "2 servers down: connection refused (web1, web2)".
func (g ServerGroup) Text(level Detail) string {
	text := textfmt.Count(g.Count, "server") + " " + Agree(g.State, g.Count)
	if level >= WithAges {
		text += g.Age
	}
	if level >= WithCauses && g.Reason != "" {
		text += ": " + g.Reason
	}
	if level == WithHosts {
		text += " (" + g.List() + ")"
	}
	return text
}

// List names the first servers, and counts the rest.
func (g ServerGroup) List() string {
	if full := history.List(g.Names, g.Count); len(full) <= maxFullNames {
		return full
	}
	var common DomainFinder
	for _, name := range g.Names {
		common.AddName(name)
	}
	return common.Domain.List(g.Names, g.Count)
}

// PolicyText attributes the reason of a decision to the policy.
func PolicyText(reason string) string { return "policy: " + textfmt.Printable(reason, MaxGroupReason) }
