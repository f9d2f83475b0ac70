package checklib

import (
	"testing"

	"luavs/checks/check"
)

func TestWhatAFunctionMayReturn(t *testing.T) {
	for values, want := range map[string]check.Result{
		`true`:                   {Outcome: check.Pass},
		`true, "ok", "timeout"`:  {Outcome: check.Pass, Reason: "ok"},
		`true, nil, 0`:           {Outcome: check.Pass, Advice: check.Advice{Kind: check.SetWeight}},
		`true, nil, "-5"`:        {Outcome: check.Pass, Advice: check.Advice{Kind: check.AddWeight, Value: -5}},
		`"degraded", "busy"`:     {Outcome: check.Degraded, Cause: check.Verdict, Reason: "busy"},
		`nil, "late", "timeout"`: {Outcome: check.Fail, Cause: check.Timeout, Reason: "late"},
		`false, "busy", 10`:      {Outcome: check.Fail, Cause: check.Verdict, Reason: "busy"},
		`false, "busy", 0/0`:     {Outcome: check.Fail, Cause: check.Verdict, Reason: "busy"},
		`nil, "busy", "50%"`:     {Outcome: check.Fail, Cause: check.Verdict, Reason: "busy"},
		`false, {}, 10`:          {Outcome: check.Fail, Cause: check.Verdict, Reason: "the check's function returned false"},
		`false, "late", "slow"`:  {Outcome: check.Fail, Cause: check.Verdict, Reason: `late; the check's function also returned an unknown cause "slow"`},

		`true, nil, nil, { run_id = 7 }`:   {Outcome: check.Pass, RunID: check.NewRunID("7")},
		`true, nil, nil, "7"`:              {Outcome: check.Pass},
		`false, "no", nil, { run_id = 7 }`: {Outcome: check.Fail, Cause: check.Verdict, Reason: "no"},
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
