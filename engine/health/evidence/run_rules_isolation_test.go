package evidence

import (
	"testing"

	"luavs/checks/check"
)

func TestWhatAResultSaysAboutTheNetwork(t *testing.T) {
	failure := func(cause check.Cause) check.Result { return check.Result{Outcome: check.Fail, Cause: cause} }
	tests := []struct {
		name   string
		result check.Result
		want   Reply
	}{
		{"a pass", passed, Replied},
		{"a degraded result", check.Result{Outcome: check.Degraded, Cause: check.Status}, Replied},
		{"a refused connection", failure(check.Refused), Replied},
		{"a wrong status", failure(check.Status), Replied},
		{"a bad certificate", failure(check.TLS), Replied},
		{"a timeout", failure(check.Timeout), NoReply},
		{"no route", failure(check.Unreachable), NoReply},
		{"a pass without a reply", check.Result{Outcome: check.Pass, NoReply: true}, Inconclusive},
		{"a program's exit code", failure(check.Exit), Inconclusive},
		{"a program that was killed", failure(check.Signal), Inconclusive},
		{"the timeout of exec.run", check.Result{Outcome: check.Fail, Cause: check.Timeout, Killed: true}, Inconclusive},
		{"a function's verdict", failure(check.Verdict), Inconclusive},
		{"an error on the director", check.Result{Cause: check.Local}, Inconclusive},
		{"a failure on the director", failure(check.Local), Inconclusive},
		{"a failure of a script", failure(check.Script), Inconclusive},
	}
	for _, tt := range tests {
		if got := ReplyOf(tt.result); got != tt.want {
			t.Errorf("%s: got evidence %d, want %d", tt.name, got, tt.want)
		}
	}
}
