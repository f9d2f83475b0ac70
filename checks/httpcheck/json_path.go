package httpcheck

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"luavs/internal/jsonscan"
	"luavs/internal/textfmt"
)

// A JSONPath leads to a value in a JSON text.
type JSONPath []jsonStep

// A jsonStep selects an element of a list by its index, or a member of an object if the index is byName.
type jsonStep struct {
	name  string
	index int
}

const byName = -1

// pathSyntax holds the characters that a name can contain only in quotes.
const pathSyntax = `.[]"`

// maxJSONPath is the largest length of a path in bytes.
const maxJSONPath = 1000

// ParseJSONPath parses a path such as "db.connected", "queues[0].depth" or `["a.b"].c`: names separated by dots,
// positions in lists from 0 in brackets, and names with other characters as JSON strings in brackets.
func ParseJSONPath(text string) (JSONPath, error) {
	if len(text) > maxJSONPath {
		return nil, fmt.Errorf("path of %d bytes: want at most %d", len(text), maxJSONPath)
	}
	var path JSONPath
	rest := text
	for {
		step, after, ok := cutStep(rest, len(path) == 0)
		if !ok {
			const advice = `want names and positions such as db.connected, queues[0].depth or ["a.b"]`
			return nil, fmt.Errorf("path %s: %s; at %s", textfmt.Quote(text), advice, textfmt.Quote(rest))
		}
		path = append(path, step)
		if after == "" {
			return path, nil
		}
		rest = after
	}
}

// cutStep parses the step with which text begins. A name follows a dot, unless it is the first step of its path.
func cutStep(text string, isFirst bool) (step jsonStep, rest string, ok bool) {
	switch {
	case strings.HasPrefix(text, `["`):
		return cutQuotedName(text[1:])
	case strings.HasPrefix(text, "["):
		return cutIndex(text[1:])
	case isFirst:
		return cutName(text)
	case strings.HasPrefix(text, "."):
		return cutName(text[1:])
	}
	return jsonStep{}, "", false
}

func cutName(text string) (step jsonStep, rest string, ok bool) {
	end := strings.IndexAny(text, pathSyntax)
	if end < 0 {
		end = len(text)
	}
	name := text[:end]
	return jsonStep{name: name, index: byName}, text[end:], name != ""
}

// cutQuotedName parses a name in quotes, and the closing bracket.
func cutQuotedName(text string) (step jsonStep, rest string, ok bool) {
	quoted, err := strconv.QuotedPrefix(text)
	if err != nil {
		return jsonStep{}, "", false
	}
	name, err := strconv.Unquote(quoted)
	if err != nil {
		return jsonStep{}, "", false
	}
	rest, isClosed := strings.CutPrefix(text[len(quoted):], "]")
	return jsonStep{name: name, index: byName}, rest, isClosed
}

// cutIndex parses a number without a sign or leading zeros, and the closing bracket.
func cutIndex(text string) (step jsonStep, rest string, ok bool) {
	digits, rest, isClosed := strings.Cut(text, "]")
	index, err := strconv.ParseUint(digits, 10, 31)
	if err != nil || !isClosed {
		return jsonStep{}, "", false
	}
	isCanonical := strconv.FormatUint(index, 10) == digits
	return jsonStep{index: int(index)}, rest, isCanonical
}

// String returns the path as [ParseJSONPath] reads it.
func (p JSONPath) String() string {
	var b strings.Builder
	for i, step := range p {
		switch {
		case step.index != byName:
			fmt.Fprintf(&b, "[%d]", step.index)
		case step.name == "" || strings.ContainsAny(step.name, pathSyntax):
			fmt.Fprintf(&b, "[%q]", step.name)
		case i == 0:
			b.WriteString(step.name)
		default:
			b.WriteString("." + step.name)
		}
	}
	return b.String()
}

// maxJSONDepth is how many lists and objects encoding/json allows inside each other.
const maxJSONDepth = 10000

// Find returns the offsets of the value at the path in a text, without decoding anything. They are equal if there is no
// such value. Of members with the same name, the last one counts.
//
// It reads the whole text, so that a page that is cut off never passes for JSON.
func (p JSONPath) Find(text string) (start, end int, isJSON bool) {
	search := &jsonSearch{path: p}
	if !searchJSON(text, []*jsonSearch{search}) {
		return 0, 0, false
	}
	return search.start, search.end, true
}

// A jsonSearch has the offsets of the value at a path, as [JSONPath.Find] returns them.
type jsonSearch struct {
	path       JSONPath
	start, end int
}

// searchJSON completes any number of searches in one pass. It reports whether the text is JSON.
func searchJSON(text string, searches []*jsonSearch) bool {
	w := jsonWalker{tokens: jsonscan.Scanner{Text: text}}
	return w.value(searches, 0) && w.tokens.AtEnd()
}

// A jsonWalker reads a text. Each method gets the searches whose paths lead to its value or into it, and the number of
// lists and objects around that value. It reports whether the syntax is valid.
type jsonWalker struct{ tokens jsonscan.Scanner }

func (w *jsonWalker) value(searches []*jsonSearch, depth int) bool {
	token := w.tokens.Token()
	start := w.tokens.Offset - len(token)
	for _, s := range searches {
		s.start, s.end = 0, 0 // This value replaces any earlier one with the same name.
	}

	isValid := token != ""
	switch token {
	case "[":
		isValid = depth < maxJSONDepth && w.list(searches, depth)
	case "{":
		isValid = depth < maxJSONDepth && w.object(searches, depth)
	}

	for _, s := range searches {
		if len(s.path) == depth {
			s.start, s.end = start, w.tokens.Offset
		}
	}
	return isValid
}

func (w *jsonWalker) list(searches []*jsonSearch, depth int) bool {
	for i := 0; !w.tokens.Accept(']'); i++ {
		if i > 0 && !w.tokens.Accept(',') {
			return false
		}
		if !w.value(taking(searches, depth, jsonStep{index: i}), depth+1) {
			return false
		}
	}
	return true
}

func (w *jsonWalker) object(searches []*jsonSearch, depth int) bool {
	for i := 0; !w.tokens.Accept('}'); i++ {
		if i > 0 && !w.tokens.Accept(',') {
			return false
		}
		name := w.tokens.Token()
		isString := name != "" && name[0] == '"'
		if !isString || !w.tokens.Accept(':') {
			return false
		}
		var inside []*jsonSearch
		if len(searches) > 0 { // Most names are on no path, and need no unquoting.
			inside = taking(searches, depth, stepTo(name))
		}
		if !w.value(inside, depth+1) {
			return false
		}
	}
	return true
}

// stepTo returns the step to a member. As for encoding/json, each byte of its name that is not UTF-8 counts as U+FFFD.
func stepTo(quotedName string) jsonStep {
	name := jsonscan.Unquote(quotedName)
	if !utf8.ValidString(name) {
		name = string([]rune(name))
	}
	return jsonStep{name: name, index: byName}
}

// taking returns the searches whose paths take a step at a depth.
func taking(searches []*jsonSearch, depth int, step jsonStep) []*jsonSearch {
	var found []*jsonSearch
	for _, s := range searches {
		if depth < len(s.path) && s.path[depth] == step {
			found = append(found, s)
		}
	}
	return found
}
