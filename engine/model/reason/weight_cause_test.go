package reason

import "testing"

func TestReason(t *testing.T) {
	for _, tt := range []struct {
		cause  WeightCause
		weight int
		want   string
	}{
		{NoWeightCause, 0, ""},
		{ByAdvice, 0, "a health check or agent asks for weight 0"},
		{ByAdvice, 1, "a health check or agent asks for another weight"},
		{BySlowStartStep, 1, ""},
		{BySlowStartEnd, 1, "slow start has ended"},
	} {
		got := tt.cause.Reason(tt.weight)

		if got != tt.want {
			t.Errorf("cause %d with weight %d: got %q, want %q", tt.cause, tt.weight, got, tt.want)
		}
	}
}
