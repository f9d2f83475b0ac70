package vm

import "testing"

func TestErrorsNameTheValue(t *testing.T) {
	for code, want := range map[string]string{
		"for k in t do end":               "a loop over a table is written with pairs or ipairs: `in pairs(t)`",
		"for k in t.sub do end":           "a loop over a table is written with pairs or ipairs: `in pairs(t.sub)`",
		"for k in t.list do end":          "attempt to loop over 't.list', which is nil",
		"return #t.list":                  "attempt to get the length of 't.list', which is nil",
		"return t.max + 1":                "attempt to perform arithmetic on 't.max', which is nil",
		"return 1 + t.sub.max":            "attempt to perform arithmetic on 't.sub.max', which is nil",
		"return '1' * t.max":              "attempt to perform arithmetic on 't.max', which is nil",
		"return -t.max":                   "attempt to perform arithmetic on 't.max', which is nil",
		"return 'a' .. t.reason .. 'b'":   "attempt to concatenate 't.reason', which is nil",
		"local s = 'a' .. t":              "attempt to concatenate 't', which is a table",
		"return t.a.b.c":                  "attempt to index 't.a', which is nil (key 'b')",
		"local i = 2 return t[i].b":       "attempt to index 't[i]', which is nil (key 'b')",
		"t.list[1] = 2":                   "attempt to index 't.list', which is nil (key '1')",
		"if t then local x x.y = 1 end":   "attempt to index 'x', which is nil (key 'y')",
		"t.sub.go()":                      "attempt to call 't.sub.go', which is nil",
		"t:go(t.a, {})":                   "attempt to call 't.go', which is nil",
		"return t.max < 1":                "attempt to compare 't.max', which is nil, with a number",
		"for i = 1, t.max do end":         "the end of a loop must be a number: it is 't.max', which is nil",
		"return (t.a or t.b).c":           "attempt to index",
		"local f = t.f or t.g return f()": "attempt to call 'f', which is nil",
	} {
		got := output(t, "local t = { sub = {} }\nprint(select(2, pcall(function() "+code+" end)))")
		if len(got) < len(want)+9 || got[:9] != "t.lua:2: " || got[9:9+len(want)] != want {
			t.Errorf("%s\ngives %s\nwant  %s", code, got, want)
		}
	}
}
