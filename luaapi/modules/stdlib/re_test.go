package stdlib_test

import (
	"strings"
	"testing"

	"luavs/internal/testkit/luatest"
)

func TestRegularExpressions(t *testing.T) {
	luatest.Run(t, nil, []luatest.Case{
		{Name: "a match", Script: `print(re.match("load: 1.25", "[0-9.]+"), re.match("x", "y"))`, Want: "1.25\tnil"},
		{Name: "groups", Script: `print(re.match("GET /a 200", "^(\\w+) (\\S+) (\\d+)( .*)?$"))`, Want: "GET\t/a\t200\tnil"},
		{Name: "a name in two alternatives", Script: `for _, text in ipairs { "5s", "in 5" } do print(re.captures(text, "(?P<n>\\d)s|in (?P<n>\\d)").n) end`, Want: "5\n5"},
		{Name: "captures", Script: `local c = re.captures("k = v", "(?P<key>\\w+) *= *(?P<value>\\w*)(x)?") print(c[0], c[1], c.key, c.value, c[3], re.captures("", "x"))`, Want: "k = v\tk\tk\tv\tnil\tnil"},
		{Name: "find all", Script: `print(table.concat(re.find_all("a1b22c333", "\\d+"), ","), #re.find_all("aaa", "a", 2), #re.find_all("x", "y"), #re.find_all("ab", ""))`, Want: "1,22,333\t2\t0\t3"},
		{Name: "find all with groups", Script: `for _, c in ipairs(re.find_all("a=1 b=2", "(?P<name>\\w)=(\\d)")) do print(c.name, c[2]) end`, Want: "a\t1\nb\t2"},
		{Name: "replace", Script: `print(re.replace("a1b2", "(\\w)(\\d)", "${2}$1$$"), re.replace("aaa", "a", "b", 2), re.replace("é", "", "-"), re.replace("x", "y", "z"))`, Want: "1a$2b$\tbba\t-é-\tx"},
		{Name: "split", Script: `local function show(...) print(table.concat(re.split(...), "|")) end
			show("a, b,c", ",\\s*") show("abc", "") show("a,b,c", ",", 2) show("", ",") show(",a,", ",") show("abaabaccadaaae", "a*", 5) show("baaa", "a*") show("abc", "x") show("a,b", ",", 1)`,
			Want: "a|b|c\na|b|c\na|b,c\n\n|a|\n|b|b|c|cadaaae\nb|\nabc\na,b"},
		{Name: "quote", Script: `print(re.quote("1.5+x"), re.match("a1.5+x", re.quote("1.5+x")))`, Want: "1\\.5\\+x\t1.5+x"},
		{Name: "flags", Script: `print(re.match("A\nb", "(?im)^B$"))`, Want: "b"},
		{Name: "a mistake", Script: `re.match("x", "(")`, Err: "test.lua:1: re.match: argument 2: error parsing regexp: missing closing ): `(`"},
		{Name: "too long", Script: `re.match("x", ("x"):rep(10000))`, Err: "the expression is longer than 8192 bytes"},
		{Name: "repeats too much", Script: `re.match("x", ("a{1000}"):rep(12))`, Err: "the expression repeats too much: it has more than 10000 steps"},
		{Name: "too large together", Script: `re.match(("x"):rep(100000), "a{500}")`, Err: "the expression is too large for a string of 100000 bytes"},
		{Name: "too many", Script: `re.find_all(("x"):rep(600), ("("):rep(31) .. "." .. (")"):rep(31))`, Err: `" matches more than 512 times`},
		{Name: "too slow", Script: `re.find_all(("a"):rep(200000), ".*b|a")`, Err: `re: the expression ".*b|a" takes too long on a string of 200000 bytes`},
		{Name: "too large a result", Script: `re.replace(("a"):rep(2000), "a", ("b"):rep(1000))`, Err: "re.replace: the result is longer than 1048576 bytes"},
		{Name: "a wrong count", Script: `re.split("a", "b", 0)`, Err: "re.split: argument 3: want an integer from 1 up, got 0"},
	})
}

// No expression and no text causes a panic or takes long.
func FuzzExpressions(f *testing.F) {
	f.Add("(a*)*b|(x{3})?", "aaaab", "$1")
	f.Add(`(?P<n>\w+)|^$`, "é \xff", "${n}$9$")
	f.Fuzz(func(t *testing.T, expression, text, with string) {
		b := luatest.New(t)
		b.Set("e", expression)
		b.Set("s", strings.Repeat(text, 10))
		b.Set("w", with)
		b.Must(t, `for _, f in ipairs { re.match, re.captures, re.find_all, re.split } do pcall(f, s, e) end pcall(re.replace, s, e, w)`)
	})
}
