package faults

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/internal/testkit/fieldtest"
	"luavs/luaapi/bind/args"
)

func TestAScenarioUndoesItsStepsAndExpectsTheServersBack(t *testing.T) {
	sc := scenario{
		clock: defaultClock.Add(time.Hour), occasion: "job nightly runs",
		length: time.Minute, recovery: 10 * time.Minute, patience: time.Hour,
		mocks: Mocks{{Kind: Followed, Name: "sites", Value: "{}"}},
		steps: []step{
			{title: "two fail", at: 10 * time.Second, do: "long()", undo: "end_long()"},
			{title: "two fail", at: 10 * time.Second, do: "short()", undo: "end_short()", lasts: time.Second},
		},
	}

	got := sc.luaTest("web.lua", []string{"spare"})

	const want = `test("job nightly runs, and two fail", function(t)
  t:clock "2026-01-05 01:00:00"
  t:allow_raised_errors()
  t:assume_success()
  t:load "web.lua"
  t:follow("sites", {})
  t:wait "10s"
  long()
  short()
  t:wait "1s"
  end_short()
  t:wait "49s"
  end_long()
  t:wait "10m"
  -- If a later job or window should return the server, raise within to reach it.
  t:expect_restored { within = "1h", except = { "spare" } }
end)
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestALiteralHasItsItemsFirstAndItsKeysSorted(t *testing.T) {
	fieldtest.WantValues(t, func(f *args.Fields) string { return Literal(f.All()) }, map[string]string{
		`b = {}, a = true, "x", 2`: `{ "x", 2, a = true, b = {} }`,
		`1, [0] = 0, [3] = 3`:      `{ 1, [0] = 0, [3] = 3 }`,
		`["end"] = 1, ["a-b"] = 2`: `{ ["a-b"] = 2, ["end"] = 1 }`,
	})
}

func TestTheFirstSuccessIsTheMockOfItsSubject(t *testing.T) {
	specific := Mock{Kind: Answer, Name: "http.get", Fields: `{ url = "/" }`, IsNegative: true}
	negative := Mock{Kind: Answer, Name: "http.get", Fields: "{}", IsNegative: true}
	first := Mock{Kind: Answer, Name: "http.get", Fields: "{}", Value: "1"}
	second := Mock{Kind: Answer, Name: "http.get", Fields: "{}", Value: "2"}
	var got Mocks

	got.Add(specific, negative, first, second, negative)

	if want := (Mocks{first, specific}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAServerRecoversToItsOwnMock(t *testing.T) {
	s := Search{Mocks: Mocks{{Kind: Server, Name: "192.168.0.1", Value: "{}"}}}
	for server, want := range map[string]string{web1: ":answers({})", web2: ":recovers()"} {
		if got := s.fail(server, failsChecks).undo; !strings.HasSuffix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
