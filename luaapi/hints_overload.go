package luaapi

import (
	"slices"

	"luavs/checks"
	"luavs/checks/check"
)

// overloadHint returns one hint for all virtual servers that a slow application would leave without servers, or "".
func overloadHint(services []*declaredService) string {
	var names []string
	for _, d := range services {
		if d.dropsSlowServers() {
			names = append(names, d.service.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return check.ShortList(names, 1, ", ") + ": if all servers become slow, the HTTP check takes them all out; " +
		`set timeout = "5s" in the check, and consider fail_open = true`
}

// dropsSlowServers reports whether several servers have an HTTP check, and the policy has made no choice about slow
// responses. Even fail_open = false is such a choice.
func (d *declaredService) dropsSlowServers() bool {
	if d.setsFailOpen || d.service.Spec.IsMonitor() {
		return false
	}
	if len(d.service.Sources) > 0 && slices.ContainsFunc(flattenChecks(d.checks), isImpatient) {
		return true
	}
	exposed := 0
	for _, rs := range d.servers {
		if slices.ContainsFunc(flattenChecks(rs.checks), isImpatient) {
			exposed++
		}
	}
	return exposed > 1
}

// isImpatient reports whether a single check is an HTTP check with the default timeout.
func isImpatient(c *checkObject) bool {
	_, isHTTP := c.Probe.(*checks.HTTPCheck)
	return isHTTP && c.HasDefaultTimeout()
}
