package daemon

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"

	"luavs/internal/testkit/servertest"
)

func TestPercentFor(t *testing.T) {
	for live, want := range map[uint64]int{0: 900, minHeap / 10: 900, minHeap / 4: 300, minHeap / 2: 100, 100 * minHeap: 100} {
		if got := percentFor(live); got != want {
			t.Errorf("%d bytes: got %d percent, want %d", live, got, want)
		}
	}
}

func TestTheMinimumHeapHoldsUntilTheEnd(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	const before = 50
	defer debug.SetGCPercent(debug.SetGCPercent(before))
	followMemoryLimit()
	percent := func() uint64 { return metric("/gc/gogc:percent") }
	limit := func() uint64 { return metric("/gc/gomemlimit:bytes") }
	ofGroup := limit()
	await := func(what string, holds func() bool) {
		t.Helper()
		servertest.Await(t, func() error {
			runtime.GC()
			return servertest.Want(holds(), "%s: %d percent, limit %d", what, percent(), limit())
		})
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go new(GCTuner).Run(ctx)

	isSmall := func() bool { return percent() > usualPercent && limit() <= smallHeapLimit }
	await("a small heap", isSmall)
	live := make([]byte, minHeap)
	await("a large heap", func() bool { return percent() == usualPercent && limit() == ofGroup })
	runtime.KeepAlive(live)
	await("a small heap again", isSmall)
	stop()
	await("the end", func() bool { return percent() == before && limit() == ofGroup })
}

func TestACommandLeavesTheCollectorAsItWas(t *testing.T) {
	t.Setenv("GOGC", "")
	const before = 50
	defer debug.SetGCPercent(debug.SetGCPercent(before))
	percent := func() uint64 { return metric("/gc/gogc:percent") }
	stop := TuneCollectorForCommand()
	defer stop()
	servertest.Await(t, func() error { return servertest.Want(percent() >= usualPercent, "%d percent", percent()) })

	stop()

	if got := percent(); got != before {
		t.Errorf("got %d percent after the command, want %d", got, before)
	}
}
