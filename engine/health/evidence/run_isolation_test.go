package evidence

import (
	"testing"

	"luavs/checks"
)

func TestWhatAResultSaysAboutTheNetwork(t *testing.T) {
	failure := func(cause checks.Cause) checks.Result { return checks.Result{Outcome: checks.Fail, Cause: cause} }
	tests := []struct {
		name   string
		result checks.Result
		want   Reply
	}{
		{"a pass", passed, Replied},
		{"a degraded result", checks.Result{Outcome: checks.Degraded, Cause: checks.Status}, Replied},
		{"a refused connection", failure(checks.Refused), Replied},
		{"a wrong status", failure(checks.Status), Replied},
		{"a bad certificate", failure(checks.TLS), Replied},
		{"a timeout", failure(checks.Timeout), NoReply},
		{"no route", failure(checks.Unreachable), NoReply},
		{"a pass without a reply", checks.Result{Outcome: checks.Pass, NoReply: true}, Inconclusive},
		{"a program's exit code", failure(checks.Exit), Inconclusive},
		{"a program that was killed", failure(checks.Signal), Inconclusive},
		{"the timeout of exec.run", checks.Result{Outcome: checks.Fail, Cause: checks.Timeout, Killed: true}, Inconclusive},
		{"a function's verdict", failure(checks.Verdict), Inconclusive},
		{"an error on the director", checks.Result{Cause: checks.Local}, Inconclusive},
		{"a failure on the director", failure(checks.Local), Inconclusive},
		{"a failure of a script", failure(checks.Script), Inconclusive},
	}
	for _, tt := range tests {
		if got := ReplyOf(tt.result); got != tt.want {
			t.Errorf("%s: got evidence %d, want %d", tt.name, got, tt.want)
		}
	}
}
