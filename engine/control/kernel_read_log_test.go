package control

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
)

func TestAnUnreadableTableAndItsRecoveryAreEachLoggedOnce(t *testing.T) {
	const attempts = 3
	var log strings.Builder
	l := idleLoop(t.Context())
	l.log = slog.New(slog.NewTextHandler(&log, nil))
	l.activate(farms(1))

	for range attempts {
		l.reader.readingFailed(errors.New("no memory"))
	}
	for range attempts {
		l.rereadKernel()
	}

	for _, message := range []string{"cannot read the IPVS table", "can be read again"} {
		if got := strings.Count(log.String(), message); got != 1 {
			t.Errorf("%q was logged %d times, want once", message, got)
		}
	}
}
