package daemon

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/store"
	"luavs/internal/testkit/servertest"
)

// A slowValue takes its own duration to be encoded, which makes a write as slow as on a busy disk.
type slowValue time.Duration

func (v slowValue) MarshalJSON() ([]byte, error) {
	time.Sleep(time.Duration(v))
	return []byte("true"), nil
}

func TestAStopWaitsForABusyDiskButNotForever(t *testing.T) {
	tests := []struct {
		writeTime   time.Duration
		wantWait    time.Duration
		wantWarning bool
	}{
		{writeTime: time.Second, wantWait: time.Second},
		{writeTime: time.Minute, wantWait: lastWriteTimeout, wantWarning: true},
	}
	for _, tt := range tests {
		synctest.Test(t, func(t *testing.T) {
			var logged servertest.LogText
			log := slog.New(slog.NewTextHandler(&logged, nil))
			store, err := store.Open(t.TempDir(), log)
			must(t, err)
			stop := startSaving(store, log)
			store.Records("test").Save("last", slowValue(tt.writeTime))
			start := time.Now()

			stop()

			if got := time.Since(start); got != tt.wantWait {
				t.Errorf("a write of %v: stop waited for %v, want %v", tt.writeTime, got, tt.wantWait)
			}
			hasWarned := strings.Contains(logged.String(), "before the state file was complete")
			if hasWarned != tt.wantWarning {
				t.Errorf("a write of %v: there is a warning: got %v, want %v", tt.writeTime, hasWarned, tt.wantWarning)
			}

			// The write may still be running, and no goroutine may outlive the bubble.
			time.Sleep(2 * tt.writeTime)
		})
	}
}

func TestABusyDiskNeverEndsASuccessor(t *testing.T) {
	for writeTime, wantSaved := range map[time.Duration]bool{10 * time.Second: true, time.Hour: false} {
		synctest.Test(t, func(t *testing.T) {
			config := Config{StateDir: t.TempDir()}
			store, err := store.Open(config.StateDir, discardLog)
			must(t, err)
			stop := startSaving(store, discardLog)
			store.Records("test").Save("last", slowValue(writeTime))
			stop()
			// No goroutine may outlive the bubble.
			defer time.Sleep(2 * writeTime)

			stranger := &process{config: config, log: discardLog}
			if err := stranger.openState(t.Context()); err == nil {
				t.Errorf("a write of %v: a second daemon starts", writeTime)
			}
			successor := &process{config: config, log: discardLog, predecessor: predecessor{readyFile: new(os.File)}}
			must(t, successor.openState(t.Context()))
			defer startSaving(successor.store, discardLog)()

			_, hasLastWrite := successor.store.Records("test").Recall()["last"]
			isReported := successor.stateFailure != ""
			if hasLastWrite != wantSaved || isReported == wantSaved {
				t.Errorf("a write of %v: the successor has it: %v, and reports %q", writeTime, hasLastWrite, successor.stateFailure)
			}
		})
	}
}
