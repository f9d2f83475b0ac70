package daemon

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/logtest"
	"luavs/engine/state"
)

// A slowValue takes this long to be saved, as on a busy disk.
type slowValue time.Duration

func (v slowValue) MarshalJSON() ([]byte, error) {
	time.Sleep(time.Duration(v))
	return []byte("true"), nil
}

func TestAStopWaitsForABusyDiskButNotForever(t *testing.T) {
	for _, tt := range []struct {
		write, wantWait time.Duration
		wantWarning     bool
	}{
		{write: time.Second, wantWait: time.Second},
		{write: time.Minute, wantWait: lastWriteTimeout, wantWarning: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			var logged logtest.Text
			log := slog.New(slog.NewTextHandler(&logged, nil))
			store, err := state.Open(t.TempDir(), log)
			if err != nil {
				t.Fatal(err)
			}
			stop := startSaving(store, log)
			store.Records("test").Keep("last", slowValue(tt.write))
			began := time.Now()
			stop()
			waited, warned := time.Since(began), strings.Contains(logged.String(), "before the state file was complete")
			if waited != tt.wantWait || warned != tt.wantWarning {
				t.Errorf("with a write of %v: waited %v, want %v; warning: %v, want %v",
					tt.write, waited, tt.wantWait, warned, tt.wantWarning)
			}
			time.Sleep(2 * tt.write) // lets the store end
		})
	}
}
