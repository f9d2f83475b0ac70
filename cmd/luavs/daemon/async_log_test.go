package daemon

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// A fakeOutput is the destination of a log. A test can make it block, like a full pipe, or fail, like a full disk.
type fakeOutput struct {
	// mu guards the fields below it.
	mu      sync.Mutex
	written bytes.Buffer
	isFull  bool

	// Writes wait until unblocked is closed. It is nil if the output has never been blocked.
	unblocked chan struct{}
}

func (o *fakeOutput) Write(text []byte) (int, error) {
	o.mu.Lock()
	unblocked := o.unblocked
	o.mu.Unlock()
	if unblocked != nil {
		<-unblocked
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.isFull {
		return 0, errors.New("no space left on device")
	}
	return o.written.Write(text)
}

// block makes writes wait until unblock is called.
func (o *fakeOutput) block() (unblock func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	unblocked := make(chan struct{})
	o.unblocked = unblocked
	return func() { close(unblocked) }
}

func (o *fakeOutput) setFull(isFull bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isFull = isFull
}

// newWriterTo returns an asyncWriter that reports dropped lines as "lost N".
func newWriterTo(output *fakeOutput) *asyncWriter {
	return newAsyncWriter(output, func(lost int) error {
		_, err := fmt.Fprintf(output, "lost %d\n", lost)
		return err
	})
}

// lineSize is the length of a numberedLine in bytes.
const lineSize = 100

func numberedLine(n int) string { return fmt.Sprintf("%*d\n", lineSize-1, n) }

// writeLines writes the numbered lines from first to last.
func writeLines(w io.Writer, first, last int) {
	for n := first; n <= last; n++ {
		io.WriteString(w, numberedLine(n))
	}
}

func TestABlockedLogDropsAndCountsWhatDoesNotFitItsBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const buffered, total = maxWaitingLog / lineSize, 50_000
		output := &fakeOutput{}
		w := newWriterTo(output)
		writeLines(w, 1, 1)
		synctest.Wait()

		// Line 2 gets stuck in the output, and so takes no room in the buffer.
		unblock := output.block()
		writeLines(w, 2, 2)
		synctest.Wait()
		writeLines(w, 3, total)
		unblock()
		synctest.Wait()
		writeLines(w, total+1, total+1)
		w.close()

		const lastSaved = 2 + buffered
		var want strings.Builder
		writeLines(&want, 1, lastSaved)
		fmt.Fprintf(&want, "lost %d\n", total-lastSaved)
		writeLines(&want, total+1, total+1)
		if diff := cmp.Diff(want.String(), output.written.String()); diff != "" {
			t.Errorf("the log differs (-want +got):\n%s", diff)
		}
	})
}

func TestLinesThatCouldNotBeWrittenAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		output := &fakeOutput{isFull: true}
		w := newWriterTo(output)
		for n := 1; n <= 3; n++ {
			writeLines(w, n, n)
			synctest.Wait()
		}

		output.setFull(false)
		writeLines(w, 4, 4)
		w.close()

		want := numberedLine(4) + "lost 3\n"
		if got := output.written.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestClosingTheLogWaitsForABusyOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		output := &fakeOutput{}
		w := newWriterTo(output)
		unblock := output.block()
		time.AfterFunc(500*time.Millisecond, unblock)
		writeLines(w, 1, 1)

		w.close()

		select {
		case <-w.done:
		default:
			t.Error("close returned before the last line was written, want it to wait")
			<-w.done
		}
	})
}

func TestClosingTheLogDoesNotWaitForEver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		output := &fakeOutput{}
		w := newWriterTo(output)
		unblock := output.block()
		defer unblock()
		writeLines(w, 1, 10)
		start := time.Now()

		w.close()

		if got := time.Since(start); got != logFlushTimeout {
			t.Errorf("close took %v, want %v", got, logFlushTimeout)
		}

		// Further lines and a second call must neither panic nor block for ever.
		writeLines(w, 11, 20)
		w.close()
	})
}

// A slowOutput takes 100 kB a second.
type slowOutput struct{ fakeOutput }

func (o *slowOutput) Write(text []byte) (int, error) {
	time.Sleep(time.Duration(len(text)) * 10 * time.Microsecond)
	return o.fakeOutput.Write(text)
}

func TestAPatientLogDropsNothingForASlowOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const total = 3 * maxWaitingLog / lineSize
		output := &slowOutput{}
		w := newAsyncWriter(output, func(int) error { return nil })

		w.bePatient()
		writeLines(w, 1, total)
		w.close()
		<-w.done

		if got := linesIn(output.written.Bytes()); got != total {
			t.Errorf("got %d lines, want %d", got, total)
		}
	})
}

func TestAPatientLogWaitsOnlyOnceForAnOutputThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		output := &fakeOutput{}
		w := newWriterTo(output)
		defer w.close()
		unblock := output.block()
		defer unblock()
		start := time.Now()

		w.bePatient()
		writeLines(w, 1, 50_000)

		if got := time.Since(start); got != logFlushTimeout {
			t.Errorf("the lines took %v, want %v", got, logFlushTimeout)
		}
	})
}
