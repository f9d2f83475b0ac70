package keepalived

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"luavs/luaapi/importer/emit"
)

// slashes begin a comment in many tutorials. keepalived has no such comments, but it ignores unknown keywords and most
// surplus values, so they work in most places. Braces count even after the slashes.
const slashes = "//"

var (
	// beforeSlashes matches a line up to the first word outside of quotes that begins with slashes.
	beforeSlashes = regexp.MustCompile(`^((?:[^"]|"[^"]*")*?)[ \t]+//`)

	// freeTextWords have a value that may itself begin with slashes.
	freeTextWords = []string{"path", "file", "script", "misc_path", "regex", "auth_pass"}

	// strictWords take the slashes for a user, and strictBlocks for an option. keepalived then drops the whole line.
	strictWords  = slices.Concat(notifyWords, daemonWords, []string{"notify_up", "notify_down", "quorum_up", "quorum_down"})
	strictBlocks = []string{"track_script", "track_interface", "track_file", "track_process", "virtual_routes", "virtual_rules"}
)

// entryOf returns the entry for a piece with text. within is the keyword of the inner block that contains it, if any.
func entryOf(p piece, within string) *entry {
	e := &entry{at: p.at, text: p.text, words: asKeepalivedReads(words(p.text)), comment: p.comment, within: within}
	if !strings.Contains(p.text, slashes) || slices.Contains(strictWords, e.value(0)) || slices.Contains(strictBlocks, within) {
		return e
	}
	match := beforeSlashes.FindStringSubmatch(p.text)
	if match == nil || slices.Contains(freeTextWords, match[1]) {
		return e
	}
	e.text, e.words = match[1], asKeepalivedReads(words(match[1]))
	e.comment = strings.TrimSpace(p.text[len(match[0]):] + " " + p.comment)
	return e
}

// writeComments writes each comment on a line of its own.
func writeComments(p *emit.Policy, comments []string) {
	for _, comment := range comments {
		p.Line("", comment)
	}
}

// takeComments removes the comments of a line and returns them. The one from the end of the line gets the line's first
// word as a label, because it will no longer be next to it.
func (e *entry) takeComments() []string {
	all := e.above
	if e.comment != "" {
		all = append(all, e.value(0)+": "+e.comment)
	}
	e.above, e.comment = nil, ""
	return all
}

// fieldSources has the keywords from which each field of vrrp is made. The first is its direct counterpart.
var fieldSources = map[string][]string{
	"interface":   {"interface"},
	"id":          {"virtual_router_id"},
	"addresses":   {"virtual_ipaddress", "virtual_ipaddress_excluded"},
	"virtual_mac": {"use_vmac"},
	"garp":        slices.Concat(garpRefreshWords, garpDelayWords, garpCountWords),
	"peers":       {"unicast_peer", "unicast_src_ip"},
	"multicast":   {"mcast_dst_ip"},
	"version":     {"version"},
	"password":    {"authentication"},
	"every":       {"advert_int"},
	"priority":    {"priority", "state", "nopreempt"},
	"prefer":      {"preempt", "preempt_delay"},
	"routes":      {"virtual_routes"},
	"rules":       {"virtual_rules"},
	"track":       {"track_script", "track_interface", "track_file", "track_process"},
	"track_link":  {"dont_track_primary"},
}

// A commentedField is a field of vrrp with the comments of the lines that it was made from.
type commentedField struct {
	code, comment string
	above         []string
}

// withComments moves the comments of an instance's lines to its fields.
func (in *instance) withComments(fields emit.Fields) (all []commentedField) {
	for _, code := range fields {
		name, _, _ := strings.Cut(code, " ")
		field, sources := commentedField{code: code}, fieldSources[name]
		for _, e := range in.lines {
			keyword := cmp.Or(e.within, e.value(0))
			if !slices.Contains(sources, keyword) {
				continue
			}
			if e.value(0) == sources[0] && field.comment == "" {
				field.comment, e.comment = e.comment, ""
			}
			field.above = append(field.above, e.takeComments()...)
		}
		all = append(all, field)
	}
	return all
}
