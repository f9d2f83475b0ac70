package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/simulate"
)

func TestATestThatRunsOutOfTimeClaimsNoSimulatedTime(t *testing.T) {
	var out strings.Builder
	run := testRun{testOptions: &testOptions{}, out: &out}

	run.add(simulate.Result{Err: simulate.ErrTooLong, Took: time.Minute})

	if !strings.Contains(out.String(), "(stopped after 1m0s)") {
		t.Error(out.String())
	}
}
