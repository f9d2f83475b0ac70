package compile

import (
	"context"
	"strings"
	"testing"

	"luavs/luaapi/lua/vm"
)

// printed runs src and returns what it printed, lines joined by "; ", and its error.
func printed(t *testing.T, src string) string {
	t.Helper()
	c, err := Parse("p.lua", []byte(src))
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	v := vm.New(vm.Options{Print: func(line string) { lines = append(lines, line) }})
	defer v.Close(context.Background())
	if err := v.RunMain(t.Context(), c.Proto()); err != nil {
		lines = append(lines, err.Error())
	}
	return strings.Join(lines, "; ")
}

// miscompiled holds what gopher-lua v1.1.2 compiles wrongly by itself.
var miscompiled = []struct{ name, src, want string }{
	{"two variables change places", "local a, b = 1, 2; a, b = b, a; print(a, b)", "2\t1"},
	{"fibonacci by a double assignment", "local p, c = 0, 1; for i = 1, 5 do p, c = c, p + c end print(p, c)", "5\t8"},
	{"the right side of `and` is not reached", "local t, up = {}, true; up = t.ok and t.body; print(up)", "nil"},
	{"a call on the left of `and` gives nil", "local function f(x) return x end local v = 5; v = f(nil) and 1; print(v)", "nil"},
	{"the classic trim", `local function f(s) s = (s:gsub("%s+", "")) return s end print(f(" a b "))`, "ab"},
	{"a constant condition inside a loop", "local n = 0 for k in pairs({1, 2}) do if false then local x end n = n + 1 end print(n)", "2"},
	{"a loop that never runs", "for i = 1, 2 do while false do break end end while nil do end print('ok')", "ok"},
	{"two loops over iterators one after the other", `
		local function it(_, i) i = (i or 0) + 1 if i < 3 then return i end end
		local n = 0 for x in it do n = n + x end for x in it do n = n + x end print(n)`, "6"},
	{"the iterator of a loop comes from the result of a call", `
		local function lib() return { each = ipairs } end
		local function id(x) return x end
		for i, x in lib().each({ 7 }) do print(i, x) end
		for i, x in id(ipairs)({ 8 }) do print(i, x) end
		for w in (id("a") .. "b"):gmatch(".+") do print(w) end
		for w in (type(7) == "string" and 7 or "c"):gmatch(".") do print(w) end`, "1\t7; 1\t8; ab; c"},
	{"constants on the left of `and` and `or`", `
		local x = 9 for i = 1, 2 do local z = (1 and false) print(z, false and x, 1 or x, nil or x, "a" and x, not nil, not 1) end`,
		"false\tfalse\t1\t9\t9\ttrue\tfalse; false\tfalse\t1\t9\t9\ttrue\tfalse"},
	{"a number beyond the largest", "print(1e309, -1e309, 1e-999)", "inf\t-inf\t0"},
	{"a field of a number is assigned", "print(pcall(function() (123).K = nil end))", "false\tp.lua:1: attempt to index a non-table object(number) with key 'K'"},
	{"error with level 2 names the caller", "local function f() error('e', 2) end\nlocal function g()\n  f()\nend\nprint(pcall(g))", "false\tp.lua:3: e"},
	{"goto leaves the variables of closures alone", `
		local n = 0
		local function inc() n = n + 1 end
		for i = 1, 3 do
			if i == 2 then goto continue end
			inc()
			::continue::
		end
		print(n)`, "2"},
	{"goto closes what goes out of scope", `
		local fs, i = {}, 0
		::top::
		do
			local x = i
			fs[#fs + 1] = function() x = x + 1 return x end
			i = i + 1
			if i < 3 then goto top end
		end
		print(fs[1](), fs[1](), fs[2](), fs[3]())`, "1\t2\t2\t3"},
	{"break leaves a variable to a closure that a goto has run earlier", `
		local f
		for i = 1, 2 do
			local x = "kept"
			::retry::
			if f then break end
			f = function() return x end
			goto retry
		end
		local a, b, c, d, e, g, h = 1, 2, 3, 4, 5, 6, 7
		print(f())`, "kept"},
	{"arg survives a tail call", "local function f(a, ...) return arg end local function g() return f(1, 2) end print(type(g()))", "table"},
	{"a call is the last field of a table, with a key", "local function f() return 7, 8 end local t = {1, x = f()} print(t[1], t[2], t.x)", "1\tnil\t7"},
	{"fields with a key follow 50 without", `
		local function f() return "x" end
		local t = {` + strings.Repeat("0,", 50) + `a = f(), b = f()} print(t[1], t[50], t[51], t.a, t.b)`, "0\t0\tnil\tx\tx"},
	{"many values follow 50 entries and a key", `
		local function f() return 1, 2 end
		local t = {` + strings.Repeat("0,", 50) + `a = f(), f()} print(t[1], t[50], t[51], t[52], t.a)`, "0\t0\t1\t2\t1"},
	{"many values follow 50 entries", `
		local function f() return 1, 2 end
		local t = {` + strings.Repeat("0,", 50) + `f()} print(t[1], t[50], t[51], t[52])`, "0\t0\t1\t2"},
	{"many values follow 100 entries with tables and keys among them", `
		local function f() return 1, 2 end
		local t = {` + strings.Repeat("{0}, k = {f()},", 100) + `f()} print(t[1][1], t[100][1], t[101], t[102], #t, t.k[2])`, "0\t0\t1\t2\t102\t2"},
	{"a local function value sees the older variable of its name", "local f = function() return 1 end local f = function(x) return x and f() end print(f(1))", "1"},
	{"the first of many values is assigned", "local function f(a, b, ...) a = (...) return a, b end print(f(1, 2, 3, 4))", "3\t2"},
	{"a local function sees itself", "local function f(n) if n > 0 then return f(n - 1) end return 'end' end print(f(3))", "end"},
	{"a call is the last of several values of a loop", `
		local function next2(t, i) i = i + 1 if t[i] then return i, t[i] end end
		local function state() return {10, 20}, 0 end
		for i in next2, state() do print(i) end`, "1; 2"},
	{"large hexadecimal numbers", "print(0xffffffffffffffff, 0x10)", "1.844674407371e+19\t16"},
	{"pcall leaves the variables of closures alone", `
		local n = 0
		local function inc() n = n + 1 end
		inc() pcall(error, "x") inc() pcall(function() local z = nil + 1 end) inc()
		print(n)`, "3"},
	{"a method call on the right of an assignment", "local o = {v = 1} function o:get(...) return self.v, ... end local a, b = o; a, b = a:get(2); print(a, b)", "1\t2"},
	{"evaluation goes from left to right, assignment from right to left", `
		local log = {}
		local function f(x) log[#log + 1] = x return x end
		local t = setmetatable({}, {__newindex = function(_, k, v) log[#log + 1] = k .. "=" .. v end})
		t[f("a")], t[f("b")] = f("1"), f("2")
		print(table.concat(log, " "))`, "a b 1 2 b=2 a=1"},
}

func TestMiscompilationsAreRewritten(t *testing.T) {
	for _, tt := range miscompiled {
		t.Run(tt.name, func(t *testing.T) {
			if got := printed(t, tt.src); got != tt.want {
				t.Errorf("printed %q, want %q", got, tt.want)
			}
		})
	}
}

// stock runs src as gopher-lua does by itself.
func stock(src string) (out string) {
	defer func() {
		if r := recover(); r != nil {
			out = "panic"
		}
	}()
	var lines []string
	v := vm.New(vm.Options{Print: func(line string) { lines = append(lines, line) }})
	f, err := v.State().Load(strings.NewReader(src), "p.lua")
	if err != nil {
		return err.Error()
	}
	if err := v.RunMain(context.Background(), f.Proto); err != nil {
		lines = append(lines, err.Error())
	}
	return strings.Join(lines, "; ")
}

// TestStockCompilerIsWrong fails once a newer gopher-lua compiles these programs correctly:
// then the normalizer can go. It also shows that the test above can fail.
func TestStockCompilerIsWrong(t *testing.T) {
	wrong := 0
	for _, tt := range miscompiled {
		if stock(tt.src) != tt.want {
			wrong++
		}
	}
	if wrong < 12 {
		t.Errorf("gopher-lua by itself gets only %d of %d programs wrong: look which rewritings are still needed", wrong, len(miscompiled))
	}
}

// Where a wrong jump leads depends on the length of the code that break skips, so several lengths are tried.
func TestJumpsBackToABreak(t *testing.T) {
	const start = "assert(not started, 'started again') started = true local n = 0 "
	for loop, want := range map[string]string{
		"for i = 1, 2 do for k in pairs({ 1 }) do do break end SKIPPED end n = n + 1 end":            "2",
		"for k in pairs({ 1 }) do if false then n = 5 end if true then break end SKIPPED end":        "0",
		"for k in pairs({ 1 }) do do ::unused:: end do break end SKIPPED end":                        "0",
		"repeat repeat do break end SKIPPED until true n = n + 1 until n > 2":                        "3",
		"while true do while true do do break end SKIPPED end n = n + 1 if n > 2 then break end end": "3",
		"for i = 1, 3 do goto work ::leave:: do break end SKIPPED ::work:: n = n + 1 goto leave end": "1",
	} {
		for length := range 10 {
			src := strings.Replace(loop, "SKIPPED", strings.Repeat("n = n + 10 ", length), 1)
			if got := printed(t, start+src+" print(n)"); got != want {
				t.Errorf("%s: printed %q, want %q", src, got, want)
				break
			}
		}
	}
}

// Later variables take the registers of those that break has left, so a closure must no longer refer to the registers.
func TestBreakLeavesVariablesToTheirClosures(t *testing.T) {
	const (
		keep  = "local x = 'kept' f = function() return x end "
		start = "local f, n = nil, 0 local function count() n = n + 1 end "
		end   = " local a, b, c, d, e, g, h, i, j, k, l, m = 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1 count() print(f(), n)"
	)
	for _, loop := range []string{
		"for i = 1, 3 do BODY end",
		"for _ in pairs({ 1, 2 }) do BODY end",
		"while true do BODY end",
		"repeat BODY until n > 5",
		"while true do for i = 1, 3 do BODY end if f then local y = 1 local g = function() return y end break end end",
		"while true do if f then local y = 1 local g = function() return y end break end repeat BODY until false end",
	} {
		for _, body := range []string{
			"count() KEEP if f then break end",
			"count() if n == 1 then KEEP break end",
			"count() if n > 1 then count() else KEEP break end",
			"count() do KEEP if n > 1 then count() elseif f then do break end end end",
			"count() if true then KEEP for i = 1, 2 do break end break end",
			"count() if n == 1 then local function kept() return kept and 'kept' end f = kept break end",
			"count() if n == 1 then KEEP if n > 1 then goto continue end break end ::continue::",
		} {
			src := strings.Replace(loop, "BODY", strings.Replace(body, "KEEP", keep, 1), 1)
			if got, want := printed(t, start+src+end), "kept\t2"; got != want {
				t.Errorf("%s: printed %q, want %q", src, got, want)
			}
		}
	}
}

func TestLineNumbersSurvive(t *testing.T) {
	const src = `local a, b = 1, 2
a, b =
  b, a
local function f(t)
  t.x, t.y = 1, 2
  t.up = t.a and
    t.b.c
end
for k, v in next, {} do end
f({})
if true then
  f({ a = 1 })
end
`
	if got, want := printed(t, src), "p.lua:7: attempt to index 't.b', which is nil (key 'c')"; got != want {
		t.Errorf("failed with %q, want %q", got, want)
	}
	c, err := Parse("p.lua", []byte("#!/usr/bin/luavs exec\n\nerror('here')"))
	if err != nil {
		t.Fatal(err)
	}
	v := vm.New(vm.Options{})
	if err := v.RunMain(t.Context(), c.Proto()); err == nil || err.Error() != "p.lua:3: here" {
		t.Errorf("after a #! line, error says %v", err)
	}
}
