package simulate

import (
	"errors"
	"testing"
	"time"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/internal/testkit/checktest"
)

// observeStart returns what a policy does in its first 10 seconds.
func observeStart(t *testing.T, policy string) faults.Outcome {
	t.Helper()
	search := FaultSearch{Policy: t.TempDir() + "/web.lua", Limit: 5 * time.Minute}
	checktest.Write(t, search.Policy, []byte(policy))
	out, err := search.play("start", `test("start", function(t)
		t:allow_raised_errors() t:assume_success() t:load "web.lua" t:wait "10s" t:expect_restored {}
	end)`)
	if err != nil || out.Err != nil {
		t.Fatalf("%s: %v", policy, errors.Join(err, out.Err))
	}
	return out
}

func TestWhichWaitsAreObserved(t *testing.T) {
	type counts struct{ waits, pauses, unfinished int }
	for policy, want := range map[string]counts{
		`on("start", function() sleep "250ms" end)`:                    {waits: 1},
		`on("start", function() sleep "1h" end)`:                       {waits: 1, pauses: 1, unfinished: 1},
		`on("start", function() while true do sleep "2130ms" end end)`: {waits: 2, pauses: 1},
		`on("start", function() after("1h", function() end) end)`:      {waits: 1, pauses: 1, unfinished: 1},
		`every("3s", function() while true do sleep "2130ms" end end)`: {waits: 2, unfinished: 1},
	} {
		out := observeStart(t, policy)
		if got := (counts{len(out.Waits), len(out.Pauses), len(out.Unfinished)}); got != want {
			t.Errorf("%s: got %+v, want %+v", policy, got, want)
		}
	}
}

func TestWhichCallsAreObserved(t *testing.T) {
	type counts struct{ calls, effects, requests, guesses int }
	for code, want := range map[string]counts{
		`for i = 1, 3 do http.get("http://a.invalid/?" .. i) end`: {calls: 2, effects: 1, requests: 3},
		`print(http.get("http://a.invalid/").body)`:               {calls: 1, effects: 1, requests: 1, guesses: 1},
		`exec.run { "true" }`:                                     {calls: 1, effects: 1, requests: 1},
	} {
		out := observeStart(t, `on("start", function() sleep "1030ms" `+code+` end)`)
		if got := (counts{len(out.Calls), len(out.Effects), len(out.Requests), len(out.Guesses)}); got != want {
			t.Errorf("%s: got %+v, want %+v", code, got, want)
		}
	}
}
