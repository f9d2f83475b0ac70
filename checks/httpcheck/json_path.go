package httpcheck

import (
	"fmt"
	"strconv"
	"strings"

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
