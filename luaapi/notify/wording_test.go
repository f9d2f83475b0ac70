package notify

import (
	"testing"

	"luavs/engine/model"
)

func TestASilencedProblemWithoutAVirtualServerIsNamedOnce(t *testing.T) {
	a := alert{Name: alertName(model.ProblemChecksLate)}
	want := string(model.ProblemChecksLate) + " silenced, and may persist"

	if got := silencedLine(a).text(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
