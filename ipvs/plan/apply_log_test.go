package plan_test

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// resultOf returns a result in which the kernel has responded with err to two steps for each of some services.
func resultOf(services int, err error) plan.ApplyResult {
	var result plan.ApplyResult
	for n := range services {
		step := plan.Step{Change: ipvs.Change{Op: ipvs.AddService, Service: ipvs.Service{ServiceKey: ipvstest.VIP(n)}}}
		result.Steps = append(result.Steps, step, step)
		result.Errs = append(result.Errs, err, err)
	}
	return result
}

func TestOnlyTheFirstStepsOfALargeBatchAreLogged(t *testing.T) {
	const rejection = "kernel rejected a change"
	for _, tt := range []struct {
		name   string
		result plan.ApplyResult
		isNews bool

		// want says how often each string occurs in the log.
		want map[string]int
	}{
		{"40 accepted steps", resultOf(20, nil), true, map[string]int{"kernel updated": 40, "omitted": 0}},
		{"42 accepted steps", resultOf(21, nil), true, map[string]int{"change=": 40, "changes=42 omitted=2\n": 1}},
		{"one rejection for each service", resultOf(3, syscall.ENOMEM), true, map[string]int{rejection: 3}},
		{"rejections that were logged before", resultOf(3, syscall.ENOMEM), false, map[string]int{rejection: 0}},
		{"40 rejected services", resultOf(40, syscall.ENOMEM), true, map[string]int{rejection: 40, "omitted": 0}},
		{
			"41 rejected services", resultOf(41, syscall.ENOMEM), true,
			map[string]int{rejection: 40, "services=41 omitted=1\n": 1},
		},
	} {
		var output strings.Builder
		log := plan.StepLog{Log: slog.New(slog.NewTextHandler(&output, nil))}

		log.Add(tt.result, time.Minute, func(plan.Step, error) bool { return tt.isNews })
		log.Flush()
		log.Flush() // A second call must not repeat the summary.

		for text, want := range tt.want {
			if got := strings.Count(output.String(), text); got != want {
				t.Errorf("%s: %q occurs %d times, want %d", tt.name, text, got, want)
			}
		}
	}
}

func TestStepsAreCountedEvenIfTheyAreNotLogged(t *testing.T) {
	result := resultOf(50, nil)
	result.Errs[0] = syscall.ENOMEM
	result.Errs[1] = syscall.ENOMEM
	log := plan.StepLog{Log: slog.New(slog.DiscardHandler)}

	accepted, rejected := log.Add(result, time.Minute, func(plan.Step, error) bool { return false })

	if accepted != 98 {
		t.Errorf("got %d accepted steps, want 98", accepted)
	}
	if rejected != 2 {
		t.Errorf("got %d rejected steps, want 2", rejected)
	}
}
