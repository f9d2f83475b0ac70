package control

import (
	"log/slog"
	"strings"
	"testing"

	"luavs/ipvs"
)

func TestAnUnreadableTableAndItsRecoveryAreEachLoggedOnce(t *testing.T) {
	const attempts = 3
	var log strings.Builder
	kernel := &faultyKernel{Memory: ipvs.NewMemory(), faults: kernelFaults{isUnreadable: true}}
	l := idleLoop(t.Context())
	l.useKernel(kernel)
	l.reader.Log = slog.New(slog.NewTextHandler(&log, nil))
	l.activate(farms(1))

	for range attempts {
		l.rereadKernel()
	}
	kernel.faults = kernelFaults{}
	for range attempts {
		l.rereadKernel()
	}

	for _, message := range []string{"cannot read the IPVS table", "can be read again"} {
		if got := strings.Count(log.String(), message); got != 1 {
			t.Errorf("%q was logged %d times, want once", message, got)
		}
	}
}
