package policy_test

import (
	"os/exec"
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
	"luavs/luaapi/policy"
)

// BenchmarkBesideLua51 runs each program here and in lua5.1 in turn, and reports the ratio of their times.
func BenchmarkBesideLua51(b *testing.B) {
	servertest.Installed(b, "lua5.1")
	for _, p := range []struct{ name, src string }{
		{"arithmetic", `local s = 0 for i = 1, 3e6 do s = (s + i * 3) % 1000003 if s < 5 then s = s - 1 end end`},
		{"calls", `local function fib(n) if n < 2 then return n end return fib(n - 1) + fib(n - 2) end fib(28)`},
		{"closures", `local s = 0 for i = 1, 5e5 do local f = function() return i end s = s + f() end`},
		{"tables", `for _ = 1, 100 do local t = {} for i = 1, 1e4 do t[i] = i end local s = 0 for _, v in ipairs(t) do s = s + v end end`},
		{"strings", `for i = 1, 1e5 do local a, b = ("web" .. i .. ":80"):match("(%w+):(%d+)") end`},
		{"coroutines", `local f = coroutine.wrap(function() while true do coroutine.yield(1) end end) for _ = 1, 5e5 do f() end`},
	} {
		b.Run(p.name, func(b *testing.B) {
			var theirs time.Duration
			for b.Loop() {
				if err := policy.Exec(b.Context(), p.name, []byte(p.src), policy.Options{}); err != nil {
					b.Fatal(err)
				}
				b.StopTimer()
				began := time.Now()
				if err := exec.Command("lua5.1", "-e", p.src).Run(); err != nil {
					b.Fatal(err)
				}
				theirs += time.Since(began)
				b.StartTimer()
			}
			b.ReportMetric(float64(b.Elapsed())/float64(theirs), "x-lua5.1")
		})
	}
}
