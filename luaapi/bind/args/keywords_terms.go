package args

import (
	"slices"
	"strings"
)

// The files keywords*.go list the keywords of keepalived, HAProxy and other tools, each with its counterpart in a
// policy.
//
// The importers take their keywords from these tables, and errors about unknown fields take their advice from them. A
// keyword that is added for an importer therefore gets advice too.

// A Keyword is some keywords with the same counterpart.
type Keyword struct {
	Words  string // separated by spaces
	Field  string // the advice is right for a table that has this field; empty if there is no counterpart
	Advice string
}

// Keywords are the keywords of one place in a configuration.
type Keywords []Keyword

// Words returns all keywords.
func (terms Keywords) Words() (all []string) {
	for _, t := range terms {
		all = append(all, strings.Fields(t.Words)...)
	}
	return all
}

// Has reports whether a keyword is among the terms.
func (terms Keywords) Has(word string) bool {
	return slices.ContainsFunc(terms, func(t Keyword) bool { return t.has(word) })
}

func (t Keyword) has(word string) bool {
	for own := range strings.FieldsSeq(t.Words) {
		if own == word {
			return true
		}
	}
	return false
}

// AllKeywords has every table. Of two terms with the same keyword, the first is the usual meaning.
var AllKeywords = slices.Concat(
	misplaced, common,
	KeepalivedVirtualServer, KeepalivedRealServer, KeepalivedTiming, KeepalivedConnection, keepalivedCheckers,
	KeepalivedHTTP, KeepalivedURL, KeepalivedSMTP, KeepalivedDNS, KeepalivedMisc, KeepalivedUDP,
	KeepalivedVRRPBlocks, keepalivedVRRP, keepalivedHooks,
	HAProxyServerValues, haproxyServerFlags, HAProxyCheckOptions, haproxyDirectives,
)

// declarations has a field of each kind of table that other tools have too: servers, checks and VRRP.
var declarations = []string{"check", "rise", "track"}

// AdviseName says what to write in place of an undefined global name. It is empty if the name is no keyword.
func AdviseName(name string) string {
	if misplaced.Has(name) { // a field of ours, or more likely a variable
		return ""
	}
	advice, _ := Advise(name, []string{"check"})
	return advice
}

// Advise says what to write in place of an unknown field, in a table with the known fields. The advice fits if it
// is about one of those. It is empty if the name is no keyword.
func Advise(name string, known []string) (advice string, fits bool) {
	for _, t := range AllKeywords {
		if !t.has(name) && !t.has(strings.ReplaceAll(name, "_", "-")) {
			continue
		}
		if slices.Contains(known, t.Field) {
			return t.Advice, true
		}
		if advice == "" {
			advice = t.Advice
		}
	}
	if !slices.ContainsFunc(declarations, func(field string) bool { return slices.Contains(known, field) }) {
		return "", false
	}
	return advice, false
}
