package haproxy

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"luavs/luaapi/bind/args"
	"luavs/luaapi/importer/emit"
)

// maxOptions bounds the options that a line inherits.
const maxOptions = 200

// options are the words behind the address of a server.
type options struct {
	byName  map[string]option
	used    map[string]bool
	remarks *emit.Remarks
}

type option struct {
	at    emit.Position
	value string // "yes" or "no" if it takes none
}

// with returns the options with those of another line, which win.
func (o options) with(at emit.Position, words []string) options {
	next := options{map[string]option{}, map[string]bool{}, o.remarks}
	maps.Copy(next.byName, o.byName)
	for i := 0; i < len(words); i++ {
		name, value := words[i], "yes"
		if args.HAProxyServerValues.Has(name) && i+1 < len(words) {
			i++
			value = words[i]
		} else if plain, negated := strings.CutPrefix(name, "no-"); negated {
			name, value = plain, "no"
		} else if name == "enabled" {
			name, value = "disabled", "no"
		}
		next.byName[name] = (option{at, value})
		if len(next.byName) > maxOptions {
			o.remarks.Note(at, emit.Impossible, "more than %d options", maxOptions)
			return o
		}
	}
	return next
}

func (o options) text(name string) string {
	o.used[name] = true
	return o.byName[name].value
}

func (o options) has(name string) bool { return o.text(name) != "" && o.text(name) != "no" }

// number returns the value of an option, or 0.
func (o options) number(name string) int {
	n, err := strconv.ParseUint(o.text(name), 10, 31)
	if err != nil {
		o.note(name, emit.Impossible, "expected a number")
		return 0
	}
	return int(n)
}

func (o options) duration(name string) time.Duration {
	return duration(o.byName[name].at, o.text(name), o.remarks)
}

// duration returns a time, which is in milliseconds if it has no unit, or 0 for "". Like HAProxy, it rounds up to
// whole milliseconds.
func duration(at emit.Position, text string, remarks *emit.Remarks) time.Duration {
	digits := strings.TrimRight(text, "umshd")
	n, err := strconv.ParseUint(digits, 10, 31)
	unit := map[string]time.Duration{
		"us": time.Microsecond, "": time.Millisecond, "ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour, "d": 24 * time.Hour,
	}[text[len(digits):]]
	isValid := err == nil && unit != 0
	if text != "" && !isValid {
		remarks.Note(at, emit.Impossible, "expected a duration such as 2s, got %q", text)
	}
	exact := time.Duration(n) * unit
	return (exact + time.Millisecond - 1).Truncate(time.Millisecond)
}

// note adds a note if the option is set.
func (o options) note(name string, level emit.Level, text string) {
	if o.has(name) {
		o.remarks.Note(o.byName[name].at, level, "%s: %s", name, text)
	}
}

// lostWithServer returns the end of the error for a server that is left out: the names of its options.
func (o options) lostWithServer() string {
	if len(o.byName) == 0 {
		return ""
	}
	return "; it is left out with its options " + strings.Join(slices.Sorted(maps.Keys(o.byName)), ", ")
}

func (o options) noteUnused() {
	for _, name := range slices.Sorted(maps.Keys(o.byName)) {
		switch {
		case o.used[name]:
		case args.HAProxyServerValues.Has(name), among(name, harmlessFlags):
			o.note(name, emit.LeftOut, "left out; it has no effect here")
		default:
			o.note(name, emit.Changed, unknownOption)
		}
	}
}
