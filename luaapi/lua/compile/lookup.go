package compile

import "strings"

// A Lookup is a value such as lib.web in the table of a call. If it is nil, only the text shows that it was there.
type Lookup struct {
	Text  string // "lib.web"
	Line  int
	Field string // of the table; empty for an item of the table itself
	Item  int    // from 1 in a list; 0 for the value of the field itself
}

// A callSite identifies a call.
type callSite struct {
	line   int
	callee string
}

// Lookups returns those in the table of the call of a function, such as "real_server" or "check.all", at a line as for
// [Chunk.FieldLine]. It returns none if the line has several such calls.
func (c *Chunk) Lookups(line int, callee string) []Lookup { return c.lookups[callSite{line, callee}] }

func lookupsIn(calls []*call) map[callSite][]Lookup {
	all, counts := map[callSite][]Lookup{}, map[callSite]int{}
	for _, call := range calls {
		if len(call.tables) == 1 {
			if found := call.tables[0].lookups(); len(found) > 0 {
				all[call.site()] = found
			}
		}
	}
	for _, call := range calls {
		if site := call.site(); all[site] != nil {
			counts[site]++
			if counts[site] > 1 {
				delete(all, site)
			}
		}
	}
	return all
}

func (c *call) site() callSite {
	if c.function != "" {
		return callSite{c.line, c.function}
	}
	return callSite{c.line, c.first}
}

func (t *table) lookups() (found []Lookup) {
	for _, f := range t.fields {
		if f.value.path != "" {
			found = append(found, Lookup{Text: f.value.path, Line: f.at.line, Field: f.name, Item: f.index})
		}
		if f.name == "" || f.value.table == nil {
			continue
		}
		for _, item := range f.value.table.fields {
			if item.value.path != "" && item.name == "" {
				found = append(found, Lookup{Text: item.value.path, Line: item.at.line, Field: f.name, Item: item.index})
			}
		}
	}
	return found
}

// pathOf returns the text of tokens that are two or more names with dots between them, or "".
func pathOf(tokens []token) string {
	if len(tokens) < len("a.b") {
		return ""
	}
	for i, t := range tokens {
		lacksName := i%2 == 0 && t.kind != nameToken
		lacksDot := i%2 == 1 && !t.is(".")
		if lacksName || lacksDot {
			return ""
		}
	}
	var path strings.Builder
	for _, t := range tokens {
		path.WriteString(t.text)
	}
	return path.String()
}
