package httpcheck

import (
	"unicode/utf8"

	"luavs/internal/jsonscan"
)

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
