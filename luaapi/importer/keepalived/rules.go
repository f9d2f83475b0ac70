package keepalived

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// A result is what becomes of an entry: code, a note, or both.
type result struct {
	code  string // an entry of a Lua table
	note  string
	level emit.Level
}

// A rule converts an entry without a block.
type rule func(e *entry) result

func leftOut(format string, args ...any) result {
	return result{note: fmt.Sprintf(format, args...) + "; left out"}
}

func changed(format string, args ...any) result {
	return result{note: fmt.Sprintf(format, args...), level: emit.Changed}
}

func impossible(format string, args ...any) result {
	return result{note: fmt.Sprintf(format, args...), level: emit.Impossible}
}

// name returns the word of an entry as Lua has it: sh_port for sh-port.
func (e *entry) name() string { return strings.ReplaceAll(e.words[0], "-", "_") }

// reads returns code that comes from the first words of an entry, and tells that the others do not count.
func (e *entry) reads(read int, code string) result {
	if len(e.words) > read {
		return result{code: code, note: "keepalived reads only " + strings.Join(e.words[:read], " ")}
	}
	return result{code: code}
}

func isFlag(e *entry) result { return e.reads(1, e.name()) }

// isTruth reads a flag that may have a value.
func isTruth(e *entry) result {
	value, isValid := truthWords[e.value(1)]
	switch {
	case !isValid:
		return leftOut("keepalived expects true or false")
	case value:
		return e.reads(2, e.name())
	}
	return e.reads(2, e.name()+" = false")
}

// truthWords has the values that keepalived accepts for a switch. Without a value, it is on.
var truthWords = map[string]bool{"": true, "true": true, "on": true, "yes": true, "false": false, "off": false, "no": false}

func isText(e *entry) result {
	if e.value(1) == "" {
		return leftOut("it has no value")
	}
	return e.reads(2, e.name()+" "+emit.Quote(e.value(1)))
}

// isNumber reads a whole number from low to high.
func isNumber(low, high uint64) rule {
	return func(e *entry) result { return isNumberFor(e.name(), low, high)(e) }
}

// isNumberFor is like isNumber for a keyword that has another name in the policy.
func isNumberFor(name string, low, high uint64) rule {
	return func(e *entry) result {
		n, err := strconv.ParseUint(e.value(1), 10, 64)
		if err != nil || n < low || n > high {
			return leftOut("keepalived expects an integer from %d to %d", low, high)
		}
		return e.reads(2, fmt.Sprintf("%s (%d)", name, n))
	}
}

// isSeconds reads a time, which may have a fraction.
func isSeconds(above float64) rule {
	return func(e *entry) result {
		n, err := strconv.ParseFloat(e.value(1), 64)
		isInRange := n >= above && n < 1e9
		if err != nil || !isInRange || strings.Trim(e.value(1), "0123456789.") != "" {
			return leftOut("keepalived expects a number of seconds")
		}
		return e.reads(2, e.name()+" ("+strconv.FormatFloat(n, 'f', -1, 64)+")")
	}
}

func passedOver(why string) rule { return func(*entry) result { return leftOut("%s", why) } }

// differs is the rule for a keyword whose loss changes something.
func differs(how string) rule { return func(*entry) result { return changed("%s", how) } }

const maxNumber = 1<<31 - 1

// timings are the words for the timing of checkers, which all blocks have.
func timings(retries uint64) map[string]rule {
	return map[string]rule{
		"delay_loop": isSeconds(0.000001), "delay_before_retry": isSeconds(0), "connect_timeout": isSeconds(0.000001),
		"retry": isNumber(retries, 999), "alpha": isTruth,
		"warmup":           passedOver("LuaVS staggers the first checks automatically"),
		"log_all_failures": passedOver("LuaVS logs each change with its reason"),
	}
}

// with returns the rules in both maps.
func with(rules, more map[string]rule) map[string]rule {
	maps.Copy(rules, more)
	return rules
}

// aliases are words with the same meaning.
var aliases = map[string]string{"lvs_sched": "lb_algo", "lvs_method": "lb_kind", "nb_get_retry": "retry"}

// meaning returns the word of an entry, or the one of which it is an alias.
func (e *entry) meaning() string { return cmp.Or(aliases[e.words[0]], e.words[0]) }

// firstHolds are the words of which keepalived takes the first one in a block. Of others, it takes the last.
var firstHolds = []string{"quorum_up", "quorum_down", "notify_up", "notify_down", "digest"}

// convert applies rules to the entries without a block. Of those that say the same thing twice, one has
// code.
func convert(entries []*entry, rules map[string]rule) map[*entry]result {
	results, holds := map[*entry]result{}, map[string]*entry{}
	for _, e := range entries {
		if len(e.words) == 0 || e.isBlock {
			continue
		}
		rule, ok := rules[e.words[0]]
		if !ok {
			rule = differs("LuaVS has no equivalent; left out")
		}
		made := rule(e)
		results[e] = made
		if made.code == "" {
			continue
		}
		word := e.meaning()
		before := holds[word]
		switch {
		case before == nil:
			holds[word] = e
		case slices.Contains(firstHolds, word):
			results[e] = leftOut("line %d already sets this, and keepalived uses the first", before.at.Line)
		default:
			results[before] = leftOut("line %d sets this again, and keepalived uses the last", e.at.Line)
			holds[word] = e
		}
	}
	return results
}

// write writes an entry of a block: what became of it, a comment or a note.
func write(p *emit.Policy, e *entry, made result) {
	writeComments(p, e.above)
	e.above = nil // a line may be written more than once
	switch {
	case len(e.words) == 0 && e.note != "":
		p.Note(e.at, e.level, "%s", e.note)
	case len(e.words) == 0:
		p.Line("", e.comment)
	default:
		if made.note != "" {
			p.Note(e.at, made.level, "%s: %s", e.text, made.note)
		}
		if made.code != "" {
			p.Entry(made.code, e.comment)
		} else if e.comment != "" {
			p.Line("", e.comment)
		}
	}
}
