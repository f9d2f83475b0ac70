package daemon

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// reader reads a log, except after stop.
type reader struct {
	mu      sync.Mutex // guards the fields below
	text    bytes.Buffer
	full    bool          // writing fails
	stopped chan struct{} // nil while it reads
}

func (r *reader) Write(text []byte) (int, error) {
	r.mu.Lock()
	stopped := r.stopped
	r.mu.Unlock()
	if stopped != nil {
		<-stopped
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.full {
		return 0, errors.New("no space left on device")
	}
	return r.text.Write(text)
}

// stop stops the reader until resume is called.
func (r *reader) stop() (resume func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	stopped := make(chan struct{})
	r.stopped = stopped
	return func() { r.set(false); close(stopped) }
}

// set makes it read again. If full is true, writes fail.
func (r *reader) set(full bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.full, r.stopped = full, nil
}

// writerTo returns a writer that reports lost lines as "lost N".
func writerTo(r *reader) *asyncWriter {
	return newAsyncWriter(r, func(lost int) error {
		_, err := fmt.Fprintf(r, "lost %d\n", lost)
		return err
	})
}

// fill logs numbered lines of a hundred bytes.
func fill(s *asyncWriter, from, to int) {
	for i := from; i < to; i++ {
		fmt.Fprintf(s, "%99d\n", i)
	}
}

func TestLogWritesDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const all, fits = 50_000, maxWaitingLog / 100
		r := &reader{}
		s := writerTo(r)
		fill(s, 0, 1)
		synctest.Wait()
		resume := r.stop()
		fill(s, 1, 2)
		synctest.Wait() // it is being written
		fill(s, 2, all)
		resume()
		synctest.Wait()
		fill(s, all, all+1)
		s.close()
		lines := strings.Split(strings.TrimSuffix(r.text.String(), "\n"), "\n")
		if len(lines) != 2+fits+2 {
			t.Fatalf("%d lines, want two, %d that waited, the loss, and another", len(lines), fits)
		}
		for i, line := range lines[:2+fits] {
			if want := fmt.Sprintf("%99d", i); line != want {
				t.Fatalf("line %d is %q, want %q", i, line, want)
			}
		}
		want := []string{fmt.Sprintf("lost %d", all-2-fits), fmt.Sprintf("%99d", all)}
		if got := lines[2+fits:]; got[0] != want[0] || got[1] != want[1] {
			t.Errorf("then comes %q, want %q", got, want)
		}
	})
}

func TestFailedLogWritesAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reader{full: true}
		s := writerTo(r)
		for i := range 3 {
			fill(s, i, i+1)
			synctest.Wait()
		}
		r.set(false)
		fill(s, 3, 4)
		s.close()
		if got, want := r.text.String(), fmt.Sprintf("%99d\nlost 3\n", 3); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestEndOfTheLogWaitsForABusyReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reader{}
		s := writerTo(r)
		time.AfterFunc(500*time.Millisecond, r.stop())
		fill(s, 0, 1)
		s.close()
		select {
		case <-s.done:
		default:
			t.Error("end did not wait for the last line")
		}
		<-s.done
	})
}

func TestEndOfTheLogHasATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &reader{}
		s := writerTo(r)
		defer r.stop()()
		fill(s, 0, 10)
		began := time.Now()
		s.close()
		if took := time.Since(began); took != logFlushTimeout {
			t.Errorf("end took %v, want %v", took, logFlushTimeout)
		}
		fill(s, 10, 20) // these lines are lost
		s.close()
	})
}
