package syntax

import (
	"fmt"
	"strings"
	"testing"
)

// distinctItems returns the items "1" to "n" of a table constructor, each followed by a comma.
func distinctItems(n int) string {
	var items strings.Builder
	for i := range n {
		fmt.Fprintf(&items, `"%d",`, i+1)
	}
	return items.String()
}

func TestATableConstructorCanHaveAnyNumberOfEntries(t *testing.T) {
	const src = `
local t = { %s }
for i = 1, #t do assert(t[i] == tostring(i)) end
print(#t)`

	// This is more than the constants of one function, and more than the 25,550 items that gopher-lua can count.
	got := printed(t, fmt.Sprintf(src, distinctItems(26_000)))

	if want := "26000"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestALargeTableConstructorMeansTheSameAsASmallOne(t *testing.T) {
	// Each program runs with the word PAD replaced by items, and N is their number.
	const prelude = `local N = %d local function three() return "a", nil, "c" end `
	for _, tt := range []struct{ name, src, want string }{
		{"keys between items", `local t = { a = 1, PAD b = 2, "x", [0] = 3 } print(t.a, t.b, t[N + 1], t[0])`, "1\t2\tx\t3"},
		{"a repeated key", `local t = { a = 1, PAD a = 2 } print(t.a)`, "2"},
		{"a nil item", `local t = { nil, PAD "x" } print(t[1], t[N + 2])`, "nil\tx"},
		{"a call at the end", `local t = { PAD three() } print(t[N + 1], t[N + 2], t[N + 3])`, "a\tnil\tc"},
		{"a call in parentheses", `local t = { PAD (three()) } print(#t - N)`, "1"},
		{"a call before a key", `local t = { PAD three(), k = three() } print(#t - N, t.k)`, "1\ta"},
		{"varargs", `local function f(...) return { ..., PAD ... } end local t = f(7, 8) print(t[1], t[N + 3])`, "7\t8"},
		{"varargs in an inner table", `local function f(...) return { { ..., PAD }, PAD } end print(f(7)[1][1])`, "7"},
		{"varargs of an inner function", `local function f() return { PAD function(...) return ... end } end
			print(f()[N + 1](7))`, "7"},
		{"a variable named arg", `local arg = 7 local t = { PAD arg } print(t[N + 1])`, "7"},
		{"the order of evaluation", `local n = 0 local function up() n = n + 1 return n end
			local t = { up(), PAD [-up()] = up(), n } print(t[1], t[-2], t[N + 2])`, "1\t3\t3"},
		{"the variable that it replaces", `local t = 7 t = { PAD t } print(t[N + 1])`, "7"},
		{"a condition", `local no = false local t = { PAD no and 1, no or 2, 3 } print(t[N + 1], t[N + 2])`, "false\t2"},
		{"the line of an error", "local t = {\n PAD\n error('here'),\n 1 }", "p.lua:3: here"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, n := range []int{1, maxEntries - 1, maxEntries, 2*maxEntries + 1} {
				src := fmt.Sprintf(prelude, n) + strings.ReplaceAll(tt.src, "PAD", distinctItems(n))

				got := printed(t, src)

				if got != tt.want {
					t.Errorf("with %d more items: got %q, want %q", n, got, tt.want)
				}
			}
		})
	}
}
