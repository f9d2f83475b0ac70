//go:build !mutate

package reload

import (
	"testing"
	"time"
)

// Changing data can reload a policy all the time, and the function of a daily alert may be expensive.
func TestOnlyAnEditRunsAFiringAlertAgain(t *testing.T) {
	policy := unsharedIdleWeb + `
		alert "backup" { every = "24h", function() did "ran" return true end }`
	onSite(t, 1, policy, func(s *site) {
		s.expectActions(time.Minute, "0 ran")

		must(s, s.lb[0].reload())
		s.expectActions(time.Minute, "")

		s.lb[0].load(policy + "\n-- edited")
		s.expectActions(time.Minute, "0 ran")
	})
}
