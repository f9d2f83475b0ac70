//go:build !race || extended

package luaapi

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// With fall = 1000 the server stays up although its check fails. If the check runs rarely, the operator would learn
// of the failure much too late.
func TestAFailureThatIsNotRecheckedSoonIsAProblem(t *testing.T) {
	const template = `
virtual_server "10.0.0.1:80" { real_server "192.168.0.1:80", check = check.lua { ask, fall = 1000, %s } }`
	// The function ask belongs to the mock check of withActivePolicy, and fails with this reason.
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
			withActivePolicy(t, fmt.Sprintf(template, tt.schedule), func(l *live) {
				l.advance(time.Minute)

				l.failChecks("192.168.0.1:80")
				l.advance(130 * time.Minute)
				problem := l.firstServiceProblem()
				if strings.Contains(problem, reason) != tt.wantProblem {
					l.Errorf("got the problem %q, want the check's failure in it: %v", problem, tt.wantProblem)
				}

				l.passChecks("192.168.0.1:80")
				l.advance(tt.recheck)
				l.expect("the problem after the recovery", l.firstServiceProblem(), "")
			})
		})
	}
}
