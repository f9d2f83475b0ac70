package policy

import (
	"slices"

	"luavs/engine/model/problem"
	"luavs/luaapi/bind/args"
)

// readSilence reads the field silence of a virtual server, which lists the kinds of problem not to report for it.
func readSilence(f *args.Fields) problem.Silence {
	var silence problem.Silence
	for _, text := range f.Strings("silence") {
		name := problem.Name(text)
		switch {
		case name == problem.ServiceAffected:
			f.Mistake("silence",
				"%q cannot be silenced, because it reports an outage; "+
					"use ignore or services in the notifier",
				text)
		case !slices.Contains(problem.SilenceableNames(), name):
			f.Mistake("silence",
				"no problem of a virtual server has the name %q%s; luavs status and luavs doctor print the names",
				text, similarSilence(text))
		default:
			silence = append(silence, name)
		}
	}
	return silence
}

// similarSilence returns a suffix for an error message that suggests a valid name similar to text, or "".
func similarSilence(text string) string {
	var known []string
	for _, name := range problem.SilenceableNames() {
		known = append(known, string(name))
	}
	return args.Hint(text, known)
}
