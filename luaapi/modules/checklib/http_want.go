package checklib

import (
	"regexp"
	"slices"

	lua "github.com/yuin/gopher-lua"

	"luavs/checks/httpcheck"
	"luavs/luaapi/bind/args"
)

// readHeaderWants reads response_headers. By name, it has the expected value, true for
// any value, false for a missing header, or { match = PATTERN }.
func readHeaderWants(f *args.Fields) []httpcheck.HeaderWant {
	var wants []httpcheck.HeaderWant
	sub := f.Sub("response_headers")
	for _, name := range namesIn(sub) {
		w := httpcheck.HeaderWant{Name: name}
		switch v := sub.Value(name).(type) {
		case lua.LString, lua.LNumber:
			w.Equal = sub.Text(name)
		case lua.LBool:
			w.Absent = !bool(v)
		case *lua.LTable:
			w.Match = readMatch(sub.Sub(name))
		default:
			sub.Mistake(name, `want a string, true, false or { match = "..." }, got %s`, args.Show(v))
		}
		if w.Equal == "" && sub.Value(name) == lua.LString("") {
			sub.Mistake(name, "is empty: want a string, true, or false for no such header")
		}
		wants = append(wants, w)
	}
	return wants
}

// readMatch reads the one field match.
func readMatch(f *args.Fields) *regexp.Regexp {
	if !f.Has("match") {
		f.Mistake("match", "is missing")
	}
	return readPattern(f, "match")
}

// readJSONWants reads json. By path, it has the expected value or a table of conditions.
func readJSONWants(f *args.Fields) []httpcheck.JSONWant {
	var wants []httpcheck.JSONWant
	sub := f.Sub("json")
	for _, path := range namesIn(sub) {
		w := httpcheck.JSONWant{Path: path}
		switch v := sub.Value(path).(type) {
		case lua.LString:
			w.Equal = string(v)
		case lua.LNumber:
			w.Equal = float64(v)
		case lua.LBool:
			w.Equal = bool(v)
		case *lua.LTable:
			readConditions(sub.Sub(path), &w)
		default:
			sub.Mistake(path, "want a string, a number, true, false or a table such as { max = 100 }, got %s", args.Show(v))
		}
		wants = append(wants, w)
	}
	return wants
}

// readConditions reads { min, max, match, exists }.
func readConditions(f *args.Fields, w *httpcheck.JSONWant) {
	w.Min, w.Max = readBound(f, "min"), readBound(f, "max")
	w.Match = readPattern(f, "match")
	w.Absent = !f.Bool("exists", true)
	if !slices.ContainsFunc([]string{"min", "max", "match", "exists"}, f.Has) {
		f.Mistake("", "want one of min, max, match and exists")
	}
}

// readBound reads a number, which may be left out.
func readBound(f *args.Fields, name string) *float64 {
	switch v := f.Value(name).(type) {
	case *lua.LNilType:
	case lua.LNumber:
		n := float64(v)
		return &n
	default:
		f.Mistake(name, "want a number, got %s", args.Show(v))
	}
	return nil
}

// namesIn returns the names in a table with free names, sorted.
func namesIn(f *args.Fields) []string {
	if f == nil {
		return nil
	}
	var names []string
	f.Each(func(name string) { names = append(names, name) })
	slices.Sort(names)
	return names
}
