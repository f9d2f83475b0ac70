package checklib

import (
	"testing"

	"luavs/checks"
	"luavs/checks/check"
)

func TestWhatAFunctionMayReturn(t *testing.T) {
	for values, want := range map[string]checks.Result{
		`true`:                   {Outcome: checks.Pass},
		`true, "ok", "timeout"`:  {Outcome: checks.Pass, Reason: "ok"},
		`true, nil, 0`:           {Outcome: checks.Pass, Advice: checks.Advice{Kind: checks.SetWeight}},
		`true, nil, "-5"`:        {Outcome: checks.Pass, Advice: checks.Advice{Kind: checks.AddWeight, Value: -5}},
		`"degraded", "busy"`:     {Outcome: checks.Degraded, Cause: checks.Verdict, Reason: "busy"},
		`nil, "late", "timeout"`: {Outcome: checks.Fail, Cause: checks.Timeout, Reason: "late"},
		`false, "busy", 10`:      {Outcome: checks.Fail, Cause: checks.Verdict, Reason: "busy"},
		`false, "busy", 0/0`:     {Outcome: checks.Fail, Cause: checks.Verdict, Reason: "busy"},
		`nil, "busy", "50%"`:     {Outcome: checks.Fail, Cause: checks.Verdict, Reason: "busy"},
		`false, {}, 10`:          {Outcome: checks.Fail, Cause: checks.Verdict, Reason: "the check's function returned false"},
		`false, "late", "slow"`:  {Outcome: checks.Fail, Cause: checks.Verdict, Reason: `late; the check's function also returned an unknown cause "slow"`},

		`true, nil, nil, { run_id = 7 }`:   {Outcome: checks.Pass, RunID: check.NewRunID("7")},
		`true, nil, nil, "7"`:              {Outcome: checks.Pass},
		`false, "no", nil, { run_id = 7 }`: {Outcome: checks.Fail, Cause: checks.Verdict, Reason: "no"},
	} {
		_, returned := valuesOf(t, values)
		if got, err := ParseResult(returned); got != want || err != nil {
			t.Errorf("%s: got %+v, %v", values, got, err)
		}
	}
	for _, values := range []string{``, `nil`, `1`, `"up"`, `true, nil, -5`, `nil, nil, 5`} {
		_, returned := valuesOf(t, values)
		if got, err := ParseResult(returned); err == nil {
			t.Errorf("%s: got %+v, want an error", values, got)
		}
	}
}
