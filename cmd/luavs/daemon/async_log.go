package daemon

import (
	"bytes"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxWaitingLog limits the log lines that wait to be written, in bytes.
	maxWaitingLog = 1 << 20

	// maxReusedBuffer is the size of the largest buffer that is reused, in bytes. A larger one is released, so that a
	// burst of lines does not hold on to memory.
	maxReusedBuffer = 64 << 10

	// logFlushTimeout is how long close waits for the last lines, and how long a patient Write waits for room.
	logFlushTimeout = time.Second
)

// An asyncWriter writes log lines in its own goroutine, so that the daemon never waits for its log: the systemd journal
// may hang, a pipe may be full, or a disk may be slow. Lines that do not fit into the buffer are dropped, and their
// number is logged once writing works again.
type asyncWriter struct {
	to io.Writer

	// reportLost writes the number of dropped lines to the same log, bypassing the buffer.
	reportLost func(lines int) error

	// wake receives a value when there are lines to write, and is closed by close.
	wake chan struct{}

	// done is closed when the goroutine has written all lines.
	done chan struct{}

	// taken receives a value when the goroutine has emptied the buffer.
	taken chan struct{}

	// isPatient is set by bePatient.
	isPatient atomic.Bool

	// mu guards the fields below.
	mu      sync.Mutex
	waiting []byte
	closed  bool

	// lost counts the lines that were dropped after those in waiting.
	lost int
}

func newAsyncWriter(to io.Writer, reportLost func(lines int) error) *asyncWriter {
	w := &asyncWriter{
		to: to, reportLost: reportLost, wake: make(chan struct{}, 1), taken: make(chan struct{}, 1), done: make(chan struct{}),
	}
	go w.run()
	return w
}

// bePatient makes Write wait for the output instead of dropping lines, until the output hangs. It is for the end of a
// stop, when the proxy logs all its connections and no client can be delayed any more.
func (w *asyncWriter) bePatient() { w.isPatient.Store(true) }

// awaitRoom keeps the waiting lines so few that close can still write them.
func (w *asyncWriter) awaitRoom() {
	w.mu.Lock()
	hasRoom := len(w.waiting) < maxReusedBuffer
	w.mu.Unlock()
	if hasRoom {
		return
	}
	select {
	case <-w.taken:
	case <-time.After(logFlushTimeout):
		w.isPatient.Store(false)
	}
}

// Write implements [io.Writer] for complete lines. It never fails, and waits only after bePatient.
func (w *asyncWriter) Write(lines []byte) (int, error) {
	if w.isPatient.Load() {
		w.awaitRoom()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.closed {
		return len(lines), nil
	}

	// After one line was dropped, all are dropped until the buffer is taken, so that the log has a single gap.
	isFull := len(w.waiting)+len(lines) > maxWaitingLog
	if isFull || w.lost > 0 {
		w.lost += linesIn(lines)
	} else {
		w.waiting = append(w.waiting, lines...)
	}
	select {
	case w.wake <- struct{}{}:
	default:
	}
	return len(lines), nil
}

// run writes the waiting lines until close is called.
func (w *asyncWriter) run() {
	defer close(w.done)
	var spare []byte
	unreported := 0
	for range w.wake {
		text, lost := w.take(spare)
		if _, err := w.to.Write(text); err != nil {
			lost += linesIn(text)
		}
		unreported += lost
		if unreported > 0 {
			if err := w.reportLost(unreported); err == nil {
				unreported = 0
			}
		}
		spare = text[:0]
		if cap(spare) > maxReusedBuffer {
			spare = nil
		}
	}
}

// take returns the waiting lines, and how many were dropped after them. The spare buffer receives the next lines.
func (w *asyncWriter) take(spare []byte) (text []byte, lost int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text, lost = w.waiting, w.lost
	w.waiting, w.lost = spare, 0
	select {
	case w.taken <- struct{}{}:
	default:
	}
	return text, lost
}

// close waits until the last lines are written, but at most for logFlushTimeout. Later lines are dropped. It may be
// called more than once.
func (w *asyncWriter) close() {
	w.mu.Lock()
	if !w.closed {
		w.closed = true
		close(w.wake)
	}
	w.mu.Unlock()
	select {
	case <-w.done:
	case <-time.After(logFlushTimeout):
	}
}

func linesIn(text []byte) int { return bytes.Count(text, []byte("\n")) }
