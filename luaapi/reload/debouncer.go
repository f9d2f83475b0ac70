package reload

import (
	"sync"
	"time"

	"luavs/internal/files/filewatch"
)

const (
	// quietTime is how long the files must stay unchanged before they are read.
	quietTime = filewatch.Quiet

	// maxDelay limits the wait for quiet, because some directories change all the time.
	maxDelay = 5 * time.Second
)

// A debouncer combines a series of changes into one signal, quietTime after the last change or maxDelay after the
// first. Any goroutine may use it.
type debouncer struct {
	ready signal

	// mu guards the fields below.
	mu sync.Mutex

	// timer is nil until something changes.
	timer *time.Timer

	// firstChange is when the current series began, or zero if there is none.
	firstChange time.Time
}

func newDebouncer() *debouncer { return &debouncer{ready: newSignal()} }

// notify records a change.
func (d *debouncer) notify() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.firstChange.IsZero() {
		d.firstChange = time.Now()
	}
	wait := min(quietTime, maxDelay-time.Since(d.firstChange))
	if d.timer == nil {
		d.timer = time.AfterFunc(wait, d.endSeries)
		return
	}
	d.timer.Reset(wait)
}

func (d *debouncer) endSeries() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.firstChange = time.Time{}
	d.ready.raise()
}

// close cancels the signal for the current series.
func (d *debouncer) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.timer != nil {
		d.timer.Stop()
	}
}
