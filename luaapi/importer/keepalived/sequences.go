package keepalived

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"luavs/luaapi/importer/emit"
)

// maxSequence bounds the numbers of one ~SEQ.
const maxSequence = 100_000

var (
	sequenceOf = regexp.MustCompile(`^~SEQ(x?)[ \t]*\([ \t]*(\w+)[ \t]*,([^)]*)\)[ \t]*(.*)$`)
	listOf     = regexp.MustCompile(`^~LST[ \t]*\(([^)]*)\)[ \t]*(.*)$`)
)

// repeat reads a line that begins with ~SEQ or ~LST once for each value of its variables.
func (r *lineReader) repeat(at emit.Position, code string) error {
	names, sets, text := r.values(code, at)
	if r.lines+len(sets) > r.most {
		return r.tooMany(at, "lines")
	}
	if len(sets) == 0 {
		return r.add(piece{at: at, note: "keepalived does not understand this sequence: " + code})
	}
	if err := r.add(piece{at: at, comment: fmt.Sprintf("%s: %d times", code, len(sets))}); err != nil {
		return err
	}
	for _, set := range sets {
		for i, name := range names {
			value := ""
			if i < len(set) {
				value = set[i]
			}
			r.variables[name] = variable{lines: []string{value}}
		}
		if _, err := r.line(at, text, ""); err != nil {
			return err
		}
	}
	return nil
}

// values returns the variables of a sequence, their values one time after the other, and the line that
// is repeated.
func (r *lineReader) values(code string, at emit.Position) (names []string, sets [][]string, text string) {
	if m := listOf.FindStringSubmatch(code); m != nil {
		items := listItems(m[1])
		if len(items) < 2 {
			return nil, nil, ""
		}
		return items[0], items[1:], m[2]
	}
	m := sequenceOf.FindStringSubmatch(code)
	if m == nil {
		return nil, nil, ""
	}
	numbers, _, _ := r.variables.expand(m[3], at)
	base := 10
	if m[1] != "" {
		base = 16
	}
	for _, n := range sequence(strings.Split(numbers, ",")) {
		sets = append(sets, []string{strconv.FormatInt(n, base)})
	}
	return []string{m[2]}, sets, m[4]
}

// sequence returns the numbers from LAST, FIRST LAST or FIRST STEP LAST.
func sequence(words []string) (all []int64) {
	var n []int64
	for _, word := range words {
		i, err := strconv.ParseInt(strings.TrimSpace(word), 0, 32)
		if err != nil {
			return nil
		}
		n = append(n, i)
	}
	var first, step, last int64
	switch len(n) {
	case 1:
		first, step, last = 1, 1, n[0]
	case 2:
		first, step, last = n[0], 1, n[1]
	case 3:
		first, step, last = n[0], n[1], n[2]
	default:
		return nil
	}
	if len(n) < 3 && first > last {
		step = -1
	}
	if step == 0 || (last-first)*step < 0 || (last-first)/step >= maxSequence {
		return nil
	}
	for i := first; (last-i)*step >= 0; i += step {
		all = append(all, i)
	}
	return all
}

// listItems returns the items of a list such as "{a,b}, {1,2}, {3,4}". An item without braces is a single
// word.
func listItems(text string) (all [][]string) {
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimLeft(text, " \t,") {
		var item string
		if inner, braced := strings.CutPrefix(text, "{"); braced {
			item, text, _ = strings.Cut(inner, "}")
		} else {
			item, text, _ = strings.Cut(text, ",")
		}
		var set []string
		for _, word := range strings.Split(item, ",") {
			set = append(set, strings.TrimSpace(word))
		}
		all = append(all, set)
	}
	return all
}
