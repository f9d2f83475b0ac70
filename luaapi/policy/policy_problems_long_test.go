package policy_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
	"luavs/internal/testkit/servertest"
)

// With fall = 1000 the server stays up although its check fails. If the check runs rarely, the operator would learn
// of the failure much too late.
func TestAFailureThatIsNotRecheckedSoonIsAProblem(t *testing.T) {
	servertest.Slow(t)
	const template = `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = check.lua { ask, fall = 1000, %s } }`
	// The function ask belongs to the mock check of WithActivePolicy, and fails with this reason.
	const reason = "told so"
	tests := []struct {
		schedule    string
		recheck     time.Duration
		wantProblem bool
	}{
		{schedule: `cron = "0 * * * *"`, recheck: time.Hour, wantProblem: true},
		{schedule: `every = "1h"`, recheck: time.Hour, wantProblem: true},
		{schedule: `every = "10s"`, recheck: 10 * time.Second, wantProblem: false},
		{schedule: `cron = "0 * * * *", fastinter = "10s"`, recheck: 10 * time.Second, wantProblem: false},
	}
	for _, tt := range tests {
		t.Run(tt.schedule, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(template, tt.schedule), func(l *policytest.Live) {
				l.Advance(time.Minute)

				l.FailChecks("192.168.0.1:80")
				l.Advance(130 * time.Minute)
				problem := firstServiceProblem(l)
				if strings.Contains(problem, reason) != tt.wantProblem {
					l.Errorf("got the problem %q, want the check's failure in it: %v", problem, tt.wantProblem)
				}

				l.PassChecks("192.168.0.1:80")
				l.Advance(tt.recheck)
				l.Expect("the problem after the recovery", firstServiceProblem(l), "")
			})
		})
	}
}
