package daemon

import (
	"testing"
	"time"
)

func TestMemoryIsReturnedOnlyWhenThatIsCheap(t *testing.T) {
	const megabyte = 1 << 20
	now := time.Now()
	last := trimmer{collections: 7, trimmedAt: now.Add(-time.Minute)}
	for name, tt := range map[string]struct {
		heap heapState
		want bool
	}{
		"a calm daemon with garbage": {heapState{live: 20 * megabyte, held: 40 * megabyte, collections: 7}, true},
		"a busy daemon":              {heapState{live: 20 * megabyte, held: 40 * megabyte, collections: 8}, false},
		"little garbage":             {heapState{live: 20 * megabyte, held: 21 * megabyte, collections: 7}, false},
		"a large heap, trimmed late": {heapState{live: 200 * megabyte, held: 400 * megabyte, collections: 7}, false},
	} {
		if got := last.isDue(tt.heap, now); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
