package compile

import (
	"fmt"
	"strings"
	"testing"

	"luavs/luaapi/lua/bytecode"
)

// repeated returns a text for each number from 1 to count.
func repeated(format string, count int) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format, i+1)
	}
	return text.String()
}

// The compiler's time grows with the square of the constants that it sees, and maxConstants limits those. So each of
// these shapes is refused unless it takes linear time.
func TestManyLiterals(t *testing.T) {
	const count = maxConstants + 1
	const begin = `local t = {}; local function add(k, v) t[k] = v end` + "\n"
	const end = ` for i = 1, %d do assert(t["k" .. i] == i + 0.5, i) end print "ok"`
	for shape, body := range map[string]string{
		"arguments":   repeated("add('k%d', %[1]d.5)\n", count),
		"fields":      "t = {" + repeated("k%d = %[1]d.5,\n", count) + "}",
		"list":        "local l = {" + repeated("'k%d', %[1]d.5,\n", count) + "} for i = 1, #l, 2 do add(l[i], l[i + 1]) end",
		"assignments": repeated("t.k%d = %[1]d.5\n", count),
		"variables":   "local v\n" + repeated("do local k = 'k%d'; v = %[1]d.5; t[k] = v end\n", count),
	} {
		if got := ours(t, begin+body+fmt.Sprintf(end, count)); got != "ok\n" {
			t.Errorf("%s: %s", shape, got)
		}
	}
}

func TestHiddenLiteralsKeepTheirMeaningAndLines(t *testing.T) {
	many := "local _ = {" + repeated("'k%d', ", bytecode.FirstConstant) + "}\n"
	const program = `local t = { true, "a", [true] = 0x10, ["true"] = true }
		t.b, t[7.5] = "c", -8
		for word in string.gmatch("d", ".") do t.word = word end
		print(t[1], t[2], t[true], t["true"], t.b, t[7.5], t.word, t.missing or "e")
		local function f() local _ = {%s}
			error("f") end
		print(xpcall(f, tostring))`
	want := ours(t, "\n"+fmt.Sprintf(program, ""))
	got := ours(t, many+fmt.Sprintf(program, repeated("'k%d', ", bytecode.FirstConstant)))
	if got != want || !strings.Contains(got, "program.lua:7: f") {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSmallFunctionsTakeLittleMemory(t *testing.T) {
	c, err := Parse("p.lua", []byte("return function() return 1 end"))
	if err != nil {
		t.Fatal(err)
	}
	inner := c.Proto().FunctionPrototypes[0]
	if room := cap(inner.Code) + cap(inner.DbgSourcePositions) + cap(inner.Constants); room > 20 {
		t.Errorf("a function of two instructions has room for %d entries", room)
	}
}
