package checks_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/internal/clock/pausable"
	"luavs/internal/testkit/policytest"
)

// These tests are about response:json(PATH).

func TestJSONWithAPathReturnsOneValue(t *testing.T) {
	const page = `{"db":{"up":true,"ro":false,"note":null},"queues":[{"depth":3},{"a.b":"é\n"}],"id":18446744073709551616}`
	const missing, unreadable = "nil|the response of HOST (status 200) has no ", "nil|cannot read the response of HOST (status 200) as JSON: "
	tests := []struct{ body, path, want string }{
		{page, `db.up`, `true`},
		{page, `db.ro`, `false`},
		{page, `db.note`, `null`},
		{page, `queues[0].depth`, `3`},
		{page, `queues[0]`, `{"depth":3}`},
		{page, `queues[1]["a.b"]`, `"é\n"`},
		{page, `id`, `"18446744073709551616"`},
		{page, `db.down`, missing + "db.down|body"},
		{page, `db.note.text`, missing + "db.note.text|body"},
		{page, `queues[2]`, missing + "queues[2]|body"},
		{"\ufeff [ [] ] ", `[0]`, `[]`},
		{`{"pad":"` + strings.Repeat("x", 100<<10) + `","a":1}`, `a`, `1`},

		// The whole page must have valid syntax.
		{``, `a`, unreadable + "line 1, column 1: the text ends too soon|body"},
		{`{"a":1,"b":`, `a`, unreadable + "line 1, column 12: the text ends too soon|body"},
		{`{"a":1} 2`, `a`, unreadable + "line 1, column 10: more text after the value|body"},

		// The further rules of json.decode apply only to the value.
		{`{"a":1,"b":[1e999,"` + "\xff" + `",{"c":1,"c":2}],"a":2}`, `a`, `2`},
		{"{\"b\":1,\n\"a\":1e999}", `a`, unreadable + "line 2, column 10: the number 1e999 is too large|body"},
		{"{\"a\":\"\xff\"}", `a`, unreadable + "line 1, column 7: not UTF-8|body"},
		{`{"a":{"c":1,"c":2}}`, `a`, unreadable + `line 1, column 16: the name "c" is repeated in one object|body`},
	}
	const show = `local results = { res:json [==[%s]==] }
	  results[1] = results[1] == nil and "nil" or json.encode(results[1])
	  return true, table.concat(results, "|")`
	for _, test := range tests {
		addr := serveResponse(t, httpResponse(200, "", test.body))
		for _, format := range []string{
			`check.http { function(res) ` + show + ` end }`,
			`check.lua { function(rs) local res = try(http.get("http://" .. rs.addr)) ` + show + ` end }`,
		} {
			declared := fmt.Sprintf(format, test.path)
			got := strings.ReplaceAll(loadAndRunCheck(t, addr, declared).Reason, addr, "HOST")
			if got != test.want {
				t.Errorf("%.20s: %s in %.80q:\n got %s\nwant %s", declared, test.path, test.body, got, test.want)
			}
		}
	}
}

func TestAnArgumentOfJSONThatIsNoPathIsAnError(t *testing.T) {
	addr := serveResponse(t, httpResponse(200, "", `{"a":{"b":false},"token":"s3cret..."}`))
	for _, argument := range []string{`"a['b']"`, `"a..b"`, `""`, `"."`, `res.body`, `true`, `{}`} {
		got := loadAndRunCheck(t, addr, `check.http { function(res) return res:json(`+argument+`) and true end }`)

		if got.Outcome == check.Pass || !strings.Contains(got.Reason, "json: want a") || strings.Contains(got.Reason, "s3cret") {
			t.Errorf("%s: got %+v, want an error that does not quote the page", argument, got)
		}
	}
}

// A check loses its allowance for a busy policy after ten failed calls, which is meant for loops that retry.
func TestLookingForOptionalValuesIsNoRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		declared := policytest.LoadCheck(t, closedPort, `check.http { function(res)
		  for i = 1, 30 do assert(res:json("errors[" .. i .. "]") == nil) end
		  return true
		end }`)
		ctx := pausable.Start(t.Context())
		limited, cancel := pausable.WithTimeout(ctx, time.Hour, nil)
		defer cancel()
		passed := check.Result{Outcome: check.Pass, Response: &check.Response{Status: 200, Body: "{}"}}

		got := declared.Evaluator.Evaluate(limited, check.Target{}, passed)

		clock := pausable.Of(ctx)
		clock.Pause()
		time.Sleep(time.Second)
		clock.Resume()
		if got.Outcome != check.Pass || clock.Waited() != time.Second {
			t.Errorf("got %+v and a wait of %v, want a pass, and a clock that still stops", got, clock.Waited())
		}
	})
}

func TestJSONWithoutAWrittenArgumentReturnsThePage(t *testing.T) {
	addr := serveResponse(t, httpResponse(200, "", `{"a":7}`))
	for _, call := range []string{`res:json(nil)`, `(function(...) return res:json(...) end)(1)`} {
		got := loadAndRunCheck(t, addr, `check.http { function(res) return `+call+`.a == 7 end }`)

		if got.Outcome != check.Pass {
			t.Errorf("%s: got %+v, want a pass", call, got)
		}
	}
}
