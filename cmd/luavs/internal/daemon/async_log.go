package daemon

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// maxWaitingLog limits the log lines that wait to be written, in bytes.
	maxWaitingLog = 1 << 20

	// maxFreeLog is the size of the largest buffer that is used again.
	maxFreeLog = 64 << 10

	// logFlushTimeout is how long end waits for the last lines.
	logFlushTimeout = time.Second
)

// An asyncWriter writes log lines in its own goroutine, so that the daemon never waits for its log: the
// journal may hang, a pipe may be full, a disk may be slow. Lines that do not fit into its buffer
// are lost; it logs their number once it can write again.
type asyncWriter struct {
	to         io.Writer
	reportLost func(lines int) error // writes to the same log how many lines were lost

	mu      sync.Mutex // guards the fields below
	waiting []byte     // complete lines
	lost    int        // lines after those
	ended   bool

	wake chan struct{} // receives a value when there are lines to write; closed by end
	done chan struct{} // closed when all lines are written
}

func newAsyncWriter(to io.Writer, reportLost func(lines int) error) *asyncWriter {
	s := &asyncWriter{to: to, reportLost: reportLost, wake: make(chan struct{}, 1), done: make(chan struct{})}
	go s.run()
	return s
}

// Write implements [io.Writer] for complete lines. It never waits, and never fails.
func (s *asyncWriter) Write(lines []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.ended:
		return len(lines), nil
	case s.lost > 0 || len(s.waiting)+len(lines) > maxWaitingLog:
		s.lost += linesIn(lines)
	default:
		s.waiting = append(s.waiting, lines...)
	}
	select {
	case s.wake <- struct{}{}:
	default: // run is awake already
	}
	return len(lines), nil
}

// run writes the waiting lines until end is called.
func (s *asyncWriter) run() {
	defer close(s.done)
	var free []byte
	missed := 0
	for range s.wake {
		text, lost := s.take(free)
		if _, err := s.to.Write(text); err != nil {
			lost += linesIn(text)
		}
		missed += lost
		if missed > 0 && s.reportLost(missed) == nil {
			missed = 0
		}
		free = text[:0]
		if cap(free) > maxFreeLog {
			free = nil
		}
	}
}

// take returns the waiting lines, and how many were lost after them. The next lines go into free.
func (s *asyncWriter) take(free []byte) (text []byte, lost int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	text, lost = s.waiting, s.lost
	s.waiting, s.lost = free, 0
	return text, lost
}

// end waits until the last lines are written, or for logFlushTimeout. Later lines are lost. It may be
// called more than once.
func (s *asyncWriter) end() {
	s.mu.Lock()
	if !s.ended {
		s.ended = true
		close(s.wake)
	}
	s.mu.Unlock()
	select {
	case <-s.done:
	case <-time.After(logFlushTimeout):
	}
}

func linesIn(text []byte) int { return bytes.Count(text, []byte("\n")) }
