package simulate

import (
	"slices"
	"strings"
)

// A serverStep is a call such as s:fails(). A later reload or source can still add what it names, so it is evaluated at
// the end of the test.
type serverStep struct {
	server        simulated
	failingChecks string
}

// remarkOnServerSteps notes the steps that have had no effect, because their port or their check does not exist.
func (t *test) remarkOnServerSteps() {
	for _, step := range t.serverSteps {
		var isUsed bool
		var checks []string
		t.locked(func() { isUsed, checks = step.server.usesLocked() })
		isNamed := func(id string) bool { return strings.Contains(id, step.failingChecks) }
		if !isUsed {
			t.remark("t:server: no server, check or call has used %s; correct the address or the port", step.server.name)
		} else if step.failingChecks != "" && !slices.ContainsFunc(checks, isNamed) {
			t.remark("fails: no check of %s has %q in its name; it has %q", step.server.name, step.failingChecks, checks)
		}
	}
}

// usesLocked reports whether the policies have used one of the selected addresses, and with which checks.
func (s simulated) usesLocked() (isUsed bool, checks []string) {
	for addr, use := range s.uses {
		if s.is(addr) {
			isUsed, checks = true, append(checks, use.checks...)
		}
	}
	slices.Sort(checks)
	return isUsed, slices.Compact(checks)
}
