//go:build !mutate

package reload

import (
	"strings"
	"testing"
	"time"
)

// Changing data can reload a policy all the time, and the function of a daily alert may be expensive.
func TestOnlyAnEditOfItsFunctionRunsAFiringAlertAgain(t *testing.T) {
	policy := unsharedIdleWeb + `
		alert "backup" { every = "24h", function() did "ran" return true end }`
	onSite(t, 1, policy, func(s *site) {
		s.expectActions(time.Minute, "0 ran")

		must(s, s.lb[0].reload())
		s.expectActions(time.Minute, "")

		s.lb[0].load(policy + "\n-- edited")
		s.expectActions(time.Minute, "")

		s.lb[0].load(strings.Replace(policy, "return true", `return true, "still late"`, 1))
		s.expectActions(time.Minute, "0 ran")
	})
}
