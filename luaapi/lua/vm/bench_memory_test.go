package vm

import (
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// threadTime returns the CPU time of f.
func threadTime(f func()) time.Duration {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	began := read(unix.CLOCK_THREAD_CPUTIME_ID)
	f()
	return read(unix.CLOCK_THREAD_CPUTIME_ID) - began
}

// BenchmarkMemoryChurn passes ten million keys through a table of 5,000. It reports the largest live heap and the mean
// time of pairs, during the first million and the last.
func BenchmarkMemoryChurn(b *testing.B) {
	const roundsPerMillion = 200
	for b.Loop() {
		v, _ := loaded(b, Limits{}, `local t, n = {}, 0
			function churn() for _ = 1, 5000 do n = n + 1 t['k' .. n] = true t['k' .. n - 5000] = nil end end
			function traverse() for _ in pairs(t) do end end`)
		measureMillion := func(label string) {
			var heap uint64
			var took time.Duration
			for range roundsPerMillion {
				mustCall(b, v, "churn")
				took += threadTime(func() { mustCall(b, v, "traverse") })
				runtime.GC()
				heap = max(heap, heapSize())
			}
			b.ReportMetric(float64(heap)/(1<<20), label+"-MB")
			b.ReportMetric(float64(took.Microseconds())/roundsPerMillion, label+"-µs/pairs")
		}
		measureMillion("first")
		for range 8 * roundsPerMillion {
			mustCall(b, v, "churn")
		}
		measureMillion("last")
	}
}

// BenchmarkMemoryPause reports the CPU time of the longest measurement of about 100 MB.
func BenchmarkMemoryPause(b *testing.B) {
	const (
		records = "t = {} for i = 1, 2e5 do t[i] = { name = 'n' .. i, weight = i, up = true } end function change() end"
		set     = `local t, n = {}, 0 for i = 1, 7e5 do t['k' .. i] = true end
			function change() for _ = 1, 1e4 do n = n + 1 t['k' .. n] = nil t['k' .. n + 7e5] = true end end`
	)
	for _, bb := range []struct {
		name, src string
		limit     int
	}{
		{"Records", records, DefaultMemory},
		{"SetWithDeadKeys", set, DefaultMemory},
		{"SetNearTheLimit", set, 128 << 20},
	} {
		b.Run(bb.name, func(b *testing.B) {
			v, _ := loaded(b, Limits{Memory: bb.limit}, bb.src)
			var longest time.Duration
			for b.Loop() {
				mustCall(b, v, "change")
				longest = max(longest, threadTime(v.refreshReading))
			}
			b.ReportMetric(float64(longest.Milliseconds()), "longest-ms")
			b.ReportMetric(float64(v.reading.bytes>>20), "MB")
		})
	}
}
