package server

import (
	"testing"
	"testing/synctest"

	"luavs/checks/check"
	"luavs/engine/model"
)

func TestWhichFailuresShowThatAServerIsDead(t *testing.T) {
	failure := func(cause check.Cause, contact check.Contact) check.Result {
		return check.Result{Outcome: check.Fail, Cause: cause, Contact: contact}
	}
	late := failure(check.Timeout, check.Accepted)
	wrong := failure(check.Status, check.Accepted)
	verdict := failure(check.Verdict, check.NoContact)
	unreachable := failure(check.Unreachable, check.NoContact)
	reset := failure(check.Refused, check.Accepted)
	mismatched := failure(check.Timeout, check.Mismatched)

	for name, tt := range map[string]struct {
		results            []check.Result
		want, wantFailOpen bool
	}{
		"refused once":           {results(fail), false, false},
		"refused":                {results(fail, fail), true, true},
		"unreachable":            {results(unreachable, unreachable), true, true},
		"silent":                 {results(timeout, timeout), true, true},
		"late":                   {results(late, late), true, false},
		"reset":                  {results(reset, reset), true, false},
		"wrong status":           {results(wrong, wrong), false, false},
		"wrong greeting":         {results(mismatched, mismatched), false, false},
		"verdict":                {results(verdict, verdict), false, false},
		"wrong, one lost packet": {results(wrong, wrong, timeout), false, false},
		"wrong, then silent":     {results(wrong, wrong, timeout, timeout), true, true},
		"late, then silent":      {results(late, late, timeout, timeout), true, true},
		"verdict, then refused":  {results(verdict, verdict, fail), true, true},
		"rising":                 {results(fail, fail, pass), false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := after(t, append(results(pass, pass), tt.results...), needingTwoResults)
			expect(t, name, f.IsDead(), tt.want)

			f.Service().FailOpen = model.FailOpenAll
			expect(t, name+" with fail_open", f.IsDead(), tt.wantFailOpen)
		})
	}
}

func TestASavedTimeoutDoesNotShowThatAServerIsDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved := after(t, results(timeout)).Saved(nil)
		f := newFixture(t, declare(1))

		f.Restore(&saved, false, false)
		expect(t, "dead before the first result", f.IsDead(), false)

		f.report(timeout)
		expect(t, "dead after it", f.IsDead(), true)
	})
}
