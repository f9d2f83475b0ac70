package reweight

import "testing"

func TestReason(t *testing.T) {
	for _, tt := range []struct {
		cause  Cause
		weight int
		want   string
	}{
		{None, 0, ""},
		{Advised, 0, "a health check or agent asks for weight 0"},
		{Advised, 1, "a health check or agent asks for another weight"},
		{SlowStartStep, 1, ""},
		{SlowStartEnd, 1, "slow start has ended"},
	} {
		got := tt.cause.Reason(tt.weight)

		if got != tt.want {
			t.Errorf("cause %d with weight %d: got %q, want %q", tt.cause, tt.weight, got, tt.want)
		}
	}
}
