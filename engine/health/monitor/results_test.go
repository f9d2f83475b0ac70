package monitor

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/textfmt"
)

func TestResultsThatDifferOnlyInDurationShareTheirMemory(t *testing.T) {
	fast := check.Result{Outcome: check.Pass, Reason: "status 200", Took: time.Second}
	slow := fast
	slow.Took = time.Minute
	cache := resultCache{}
	var first, second Monitor

	first.storeResult(fast, noon, cache)
	second.storeResult(slow, noon, cache)

	if first.last != second.last {
		t.Error("the result is stored twice, want one copy")
	}
	if got := first.Result(); got != fast {
		t.Errorf("first monitor: got %+v, want %+v", got, fast)
	}
	if got := second.Result(); got != slow {
		t.Errorf("second monitor: got %+v, want %+v", got, slow)
	}
}

func TestTheResultCacheIsBoundedAndLosesNoResult(t *testing.T) {
	cache := resultCache{}
	var steady, changing Monitor
	steady.storeResult(passed, noon, cache)

	for i := range 10 * maxCachedResults {
		want := check.Result{Outcome: check.Fail, Reason: strconv.Itoa(i)}
		changing.storeResult(want, noon, cache)
		if got := changing.Result(); got != want {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	}

	if got := len(cache); got > maxCachedResults {
		t.Errorf("the cache has %d results, want at most %d", got, maxCachedResults)
	}
	if cache[passed] != nil {
		t.Fatal("the first result is still in the cache, want it evicted")
	}
	if got := steady.Result(); got != passed {
		t.Errorf("a result that has left the cache is %+v, want %+v", got, passed)
	}
}

// A Go program that embeds the engine may bring its own checks, whose reasons can contain anything. So the monitor
// itself must make each reason safe to log.
func TestAReasonIsReducedToOneShortPrintableLine(t *testing.T) {
	const ellipsis = "..."
	tests := []struct{ name, reason, want string }{
		{"an escape sequence", "\x1b[2Jdown", ".[2Jdown"},
		{"a second line", "down\nforged", "down"},
		{"a long line", strings.Repeat("x", 1000), strings.Repeat("x", textfmt.MaxReason-len(ellipsis)) + ellipsis},
	}
	for _, tt := range tests {
		var m Monitor

		m.storeResult(check.Result{Outcome: check.Fail, Reason: tt.reason}, noon, resultCache{})

		if got := m.Result().Reason; got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestEachResultIsReportedForEachServerThatSharesTheCheck(t *testing.T) {
	first := newServer("192.168.0.1", tcpCheck())
	second := newServer("192.168.0.1", tcpCheck())
	loop := newLoop()
	loop.load(config.Config{}, first, second)
	later := noon.Add(time.Second)

	loop.set.Report(first.monitors[0], passed, noon)
	loop.set.Report(first.monitors[0], passed, later)

	// Counted means that a result has changed the check's health. The second pass finds the check up already.
	want := []Checked{
		{Server: first, At: noon, First: true, Counted: true},
		{Server: second, At: noon, First: true, Counted: true},
		{Server: first, At: later, First: false, Counted: false},
		{Server: second, At: later, First: false, Counted: false},
	}
	if !slices.Equal(loop.checked, want) {
		t.Errorf("got %+v, want %+v", loop.checked, want)
	}
}

func TestASuccessorCountsOnFromTheFailuresOfItsPredecessor(t *testing.T) {
	old := Monitor{failures: &failureHistory{count: 2}}
	successor := Monitor{check: &model.Check{}}

	successor.copyHistory(&old)
	successor.countResult(check.Result{Outcome: check.Fail}, successor.health)

	if got, left := successor.failures.total(), old.failures.total(); got != 3 || left != 2 {
		t.Errorf("got %d failures, and %d for the predecessor; want 3 and 2", got, left)
	}
}
