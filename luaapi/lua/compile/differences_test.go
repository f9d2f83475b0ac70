package compile

import (
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
	"luavs/internal/testkit/servertest"
)

// differences are what docs/reference/lua.md lists.
var differences = []struct{ name, src, lua51, here string }{
	{"the length of a table with __len", "P(#setmetatable({}, {__len = function() return 7 end}))", "0", "7"},
	{"the bounds of a loop are numbers", "E(function() for i = '1', 2 do end return 1 end)", "1", "error"},
	{"% of large numbers is exact", "P(2^53 % -3)", "0", "-1"},
	{"math.mod of a negative number", "P(math.mod(-4, 3))", "-1", "2"},
	{"tonumber of what is no number", "P(tonumber('nan') ~= nil, tonumber('inf'))", "true inf", "false nil"},
	{"tonumber of a negative number to a base", "P(tonumber('-3', 8))", "1.844674407371e+19", "-3"},
	{"%s of any value", "E(string.format, '%s', nil)", "error", "nil"},
	{"%s of a byte 0", "P(#('%s'):format('a\\0b'))", "1", "3"},
	{"%c of 0", "P(#('%c'):format(0))", "0", "1"},
	{"pcall inside pcall", "local function f(n) return n == 0 or (select(2, pcall(f, n - 1))) end P(f(195) == true)", "true", "false"},
	{"a string of 2 MB", "E(function() return #('x'):rep(2^21) end)", "2097152", "error"},
	{"the length of a list with a hole", "P(#{1, 2, [10] = 1})", "2", "10"},
	{"hexadecimal escapes", `P("\x41\x301", '\\x41', [[\x41]])`, `x41x301 \x41 \x41`, `A01 \x41 \x41`},
	{"goto", "goto out P(1) ::out:: P(2)", "", "2"},
	{"functions that are not there", "P(loadstring ~= nil, setfenv ~= nil, io ~= nil, debug ~= nil, module ~= nil, newproxy ~= nil)", "true true true true true true", "false false false false false false"},
	{"deprecated functions", "P(table.foreach ~= nil, table.foreachi ~= nil, string.gfind ~= nil)", "true true true", "false false false"},
	{"a key that its value changes", "local t, n = {}, 1 local function f() n = 2 return 0 end t[n] = f() P((next(t)))", "2", "1"},
	{"a form feed", "\fP(1)", "1", ""},
	{"weak tables", "local t = setmetatable({}, {__mode = 'k'}) t[{}] = 1 collectgarbage() P(next(t) == nil)", "true", "false"},
	{"a contradictory order", "E(table.sort, {1, 2, 3, 4, 5, 6}, function() return true end)", "error", ""},
	{"many results at once", "E(function() return select('#', ('x'):rep(5000):byte(1, -1)) end)", "5000", "error"},
}

func TestKnownDifferences(t *testing.T) {
	for _, d := range differences {
		if got := plain(ours(t, "reset() "+d.src)); got != d.here {
			t.Errorf("%s: got %q, want %q", d.name, got, d.here)
		}
	}
}

func TestExtendedKnownDifferencesInLua51(t *testing.T) {
	servertest.Extended(t)
	texts := make([]string, len(differences))
	for i, d := range differences {
		texts[i] = "reset() " + d.src
	}

	theirs := lua51.run(t, texts)

	for i, d := range differences {
		if got := plain(theirs[i]); got != d.lua51 {
			t.Errorf("%s: lua5.1 says %q, want %q", d.name, got, d.lua51)
		}
	}
}

// plain is what was printed; nothing if the program does not compile.
func plain(text string) string {
	if strings.Contains(text, "does not compile") {
		return ""
	}
	return strings.TrimSpace(text)
}

// TestKnownDifferencesAreDocumented: each has its words on the page.
func TestKnownDifferencesAreDocumented(t *testing.T) {
	section := doctest.Snippet(t, "reference/lua.md", "lua-differences")
	for _, word := range []string{"`#`", "bounds of a loop", "`%`", "tonumber(\"inf\")", "tonumber(\"-3\", 8)", "%s", "%c", "recursion", "`pcall`", "1 MiB",
		"goto", "loadstring", "setfenv", "__mode", "table.sort", "string.byte", "xpcall", "2^53", "integer key", "math.randomseed", "collectgarbage",
		"table.foreach", "string.gfind", "t[n] = f()", "form feed", "isdst"} {
		if !strings.Contains(section, word) {
			t.Errorf("%s is not in the section", word)
		}
	}
}
