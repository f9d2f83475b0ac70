package vm

import (
	"context"
	"errors"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/testkit/servertest"
)

const testMemory = 8 << 20

// greedy are scripts that would use all memory. If one has a function run, the test calls it
// again and again.
var greedy = []struct{ name, src string }{
	{"a table", "t = {}\nwhile true do t[#t + 1] = {} end"},
	{"a list of numbers", "local t = {}\nfor i = 1, 1e6 do t[i] = i end local u = {} for i = 1, 1e6 do u[i] = i end"},
	{"keys", "local t = {}\nfor i = 1, 1e9 do t['k' .. i] = true end"},
	{"coroutines that have not started", "local t = {}\nfor i = 1, 200 do local s = ('x'):rep(1e5) t[i] = coroutine.create(function() return s end) end function run() return t.x.y end"},
	{"strings", "local t = {}\nfor i = 1, 1e9 do t[i % 100] = ('x'):rep(1e6) .. i end"},
	{"strings by concat", "local t, s = {}, ('x'):rep(5e5)\nfor i = 1, 1e9 do t[i] = s .. i end"},
	{"closures", "local f = function() end\nfor i = 1, 1e9 do local g = f f = function() return g end end"},
	{"coroutines", "local t = {}\nfor i = 1, 1e9 do t[i] = coroutine.wrap(function() coroutine.yield() end) t[i]() end"},
	{"metatables", "local t = {}\nfor i = 1, 1e9 do t = setmetatable({}, { __index = t }) end"},
	{"a table that nobody names", "local t = {}\nfunction run() for i = 1, 50 do t[#t + 1] = ('x'):rep(1000) .. #t end end"},
	{"a task that waits", "function run() local t = {}\n while true do t[#t + 1] = ('x'):rep(1000) .. #t nap() end end"},
	{"one that catches all errors", "local t = {}\nfunction run() while true do pcall(function() while true do t[#t + 1] = {} end end) end end"},
}

func TestMemoryIsLimited(t *testing.T) {
	servertest.Slow(t)
	for _, s := range greedy {
		t.Run(s.name, func(t *testing.T) {
			told := 0
			v, _ := printer(t, Options{LoadBudget: time.Minute, Limits: Limits{Memory: testMemory, Budget: time.Minute}, Full: func(error) { told++ }})
			v.State().Register("nap", func(L *lua.LState) int { Wait(L, func(context.Context) {}); return 0 })
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			err := v.RunMain(t.Context(), compileScript(t, s.src))
			if err == nil {
				err = v.Do(t.Context(), func(L *lua.LState) error { v.Hold("test", L.GetGlobal("run")); return nil })
			}
			for err == nil {
				err = call(t.Context(), v, "run")
			}
			runtime.ReadMemStats(&after)
			if !errors.Is(err, ErrMemory) || !strings.Contains(err.Error(), "more than 8 MB of memory") {
				t.Fatalf("gives %v, want ErrMemory", err)
			}
			if after.Sys > before.Sys+20*testMemory {
				t.Errorf("the process took %d bytes more", after.Sys-before.Sys)
			}
			if again := v.Do(t.Context(), func(*lua.LState) error { t.Error("ran"); return nil }); !errors.Is(again, ErrMemory) || told != 1 {
				t.Errorf("afterwards Do gives %v; told %d times", again, told)
			}
		})
	}
}

func TestGarbageIsNotCountedAsMemory(t *testing.T) {
	v, _ := printer(t, Options{LoadBudget: time.Minute, Limits: Limits{Memory: testMemory}})
	err := v.RunMain(t.Context(), compileScript(t, `
		for i = 1, 200 do local t = {} for k = 1, 1000 do t[k] = { k, "x" .. k } end end
		for i = 1, 200 do local s = ('x'):rep(1e6) end`))
	if err != nil {
		t.Error(err)
	}
}

func TestTheUnreadHeaderOfAResponseIsCounted(t *testing.T) {
	type response struct{ header http.Header }
	const size = 1 << 20
	v, _ := printer(t, Options{})
	before := v.measureMemory().bytes

	kept := response{header: http.Header{"Cookie": {strings.Repeat("x", size)}}}
	v.State().SetGlobal("kept", &lua.LUserData{Value: kept, Metatable: lua.LNil})

	if grown := v.measureMemory().bytes - before; grown < size {
		t.Errorf("it weighs %d bytes, want at least %d", grown, size)
	}
}

// The measured size is compared with the growth of Go's heap.
func TestMeasuredMemoryIsRoughlyRight(t *testing.T) {
	servertest.Slow(t)
	for _, s := range []struct{ name, src string }{
		{"records", "t = {} for i = 1, 2e4 do t[i] = { name = 'n' .. i, weight = i, up = true } end"},
		{"records that began empty", "t = {} for i = 1, 2e4 do local r = {} r.name, r.weight, r.up = 'n' .. i, i, true t[i] = r end"},
		{"deleted keys", "t = {} for i = 1, 1e5 do t['k' .. i] = i t['k' .. i - 1e4] = nil end"},
		{"deleted keys that are large", "t = { ('x'):rep(1e6) } for i = 1, 100 do local k = { ('x'):rep(1e5) } t[k] = 1 t[k] = nil end"},
		{"removed items", "t = {} for i = 1, 100 do t[i] = ('x'):rep(1e5) end for i = 1, 90 do table.remove(t) end"},
		{"parts of strings", "t = {} for i = 1, 200 do t[i] = { ('x'):rep(1e5):sub(1, 5000), ('x'):rep(1e5):match('x') } end"},
		{"small lists", "t = {} for i = 1, 5e4 do t[i] = { i, i + 1 } end"},
		{"numbers", "t = {} for i = 1, 4e5 do t[i] = i / 3 end"},
		{"strings", "t = {} for i = 1, 5e4 do t[i] = 'string number ' .. i end"},
		{"keys", "t = {} for i = 1, 5e4 do t['key' .. i] = i end"},
		{"closures", "t = {} for i = 1, 5e4 do t[i] = function() return i end end"},
		{"coroutines", "t = {} for i = 1, 1e3 do t[i] = coroutine.create(function() end) end"},
	} {
		t.Run(s.name, func(t *testing.T) {
			v, _ := printer(t, Options{LoadBudget: time.Minute, Limits: Limits{Memory: 1 << 40}})
			heap := func() int {
				runtime.GC()
				runtime.GC()
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				return int(m.HeapAlloc)
			}
			h, w := heap(), v.measureMemory().bytes
			if err := v.RunMain(t.Context(), compileScript(t, s.src)); err != nil {
				t.Fatal(err)
			}
			h, w = heap()-h, v.measureMemory().bytes-w
			t.Logf("weighs %d, Go says %d", w, h)
			if w < h/2 || w > h*2 {
				t.Errorf("weighs %d, Go says %d", w, h)
			}
		})
	}
}
