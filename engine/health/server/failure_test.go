package server

import (
	"testing"

	"luavs/checks/check"
)

// allResults returns every combination of what the rules read of a result.
func allResults() []check.Result {
	var all []check.Result
	for _, outcome := range []check.Outcome{check.Unknown, check.Pass, check.Fail, check.Degraded} {
		for _, cause := range append(check.FailCauses(), check.NoCause, check.Script, check.Local) {
			for _, contact := range []check.Contact{check.NoContact, check.Accepted, check.Mismatched} {
				for _, r := range []check.Result{{}, {Standby: true}, {Orphan: true}, {Standby: true, Orphan: true}} {
					r.Outcome, r.Cause, r.Contact = outcome, cause, contact
					all = append(all, r)
				}
			}
		}
	}
	return all
}

// This states each rule a second time, by cause and contact instead of by class.
func TestTheClassesOfFailureExpressEveryRule(t *testing.T) {
	for _, r := range allResults() {
		fails := r.Outcome == check.Fail
		hasRole := r.Standby || r.Orphan
		refuses := r.Cause == check.Refused || r.Cause == check.Unreachable
		timesOut := fails && r.Cause == check.Timeout && r.Contact != check.Mismatched
		losesHandshake := timesOut && r.Contact == check.NoContact
		showsDeath := fails && (refuses || timesOut)
		isNetworkFailure := refuses || r.Cause == check.Timeout

		for name, rule := range map[string]struct{ got, want bool }{
			"IsLate":           {failsAs(r, failureLate) && !hasRole, r.IsLate()},
			"IsLateOrWrong":    {failsAs(r, failureReset, failureLate, failureWrong) && !hasRole, r.IsLateOrWrong()},
			"isTimeout":        {isTimeout(r), timesOut},
			"isRefusal":        {isRefusal(r), fails && refuses},
			"isLostHandshake":  {isLostHandshake(r), losesHandshake},
			"lacksContact":     {lacksContact(r), losesHandshake || r.Outcome == check.Unknown},
			"isWrong":          {isWrong(r), r.IsLateOrWrong() && !r.IsLate()},
			"lacksResponse":    {lacksResponse(r), showsDeath},
			"cannotConnect":    {cannotConnect(r), showsDeath && !r.IsLateOrWrong()},
			"rulesOutOverload": {rulesOutOverload(r), fails && !timesOut && !r.IsLateOrWrong()},
			"hasNotReached":    {hasNotReached(r), !fails || isNetworkFailure && !r.IsLateOrWrong()},
		} {
			if rule.got != rule.want {
				t.Errorf("%s(%+v) is %v, want %v", name, r, rule.got, rule.want)
			}
		}
	}
}
