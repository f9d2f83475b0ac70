package faults

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// These tests replace the simulation with a function of a scenario's text. Package rehearse searches real policies.

// A world says what a policy does in a scenario.
type world func(source script) Outcome

// A script is the Lua text of a scenario.
type script string

func (s script) has(text string) bool { return strings.Contains(string(s), text) }

func always(out Outcome) world { return func(script) Outcome { return out } }

// searchIn returns a search that already knows the declarations of its policy.
func searchIn(w world, declared Outcome) *Search {
	return &Search{
		Policy: "web.lua", declared: declared, seen: map[sight]bool{}, destinations: map[string]int{},
		Found: func(Finding) {}, Progress: func(int) {},
		Play: func(_, source string) (Outcome, error) { return w(script(source)), nil },
	}
}

func every(period time.Duration) func(time.Time) time.Time {
	return func(after time.Time) time.Time { return after.Truncate(period).Add(period) }
}

const web1, web2 = "192.168.0.1:80", "192.168.0.2:80"

var (
	web      = Service{Name: "web", Servers: []string{web1, web2}, HasChecks: true}
	nightly  = Job{Name: "nightly", Next: every(day)}
	frequent = Job{Name: "frequent", Next: every(time.Minute)}

	bug     = Fault{Kind: Bug, Subject: "web.lua:3", Text: "a nil value", At: 12 * time.Second}
	leftOut = Fault{Kind: LeftOut, Subject: web1, Text: "stays drained", Cause: "backup"}
)

// faultIf returns an outcome that has the fault if a condition holds.
func faultIf(occurs bool, f Fault) Outcome {
	if !occurs {
		return Outcome{IsLoaded: true}
	}
	return Outcome{IsLoaded: true, Faults: []Fault{f}}
}

func TestASearchReportsTheShortestTestOfABug(t *testing.T) {
	used := Mock{Kind: Answer, Name: "http.get", Fields: "{}", Value: "nil"}
	s := searchIn(func(source script) Outcome {
		out := faultIf(source.has(serverOf(web2)+":fails()") && source.has("t:restart()"), bug)
		out.Services, out.UsedMocks, out.SawFailure = []Service{web}, []Mock{used}, true
		return out
	}, Outcome{})
	s.Mocks = Mocks{used, {Kind: Answer, Name: "exec.run"}, {Kind: Variable, Name: "SITE", Value: `"a"`}}

	report, err := s.Run()

	if err != nil || len(report.Findings) != 1 || len(report.Notes) > 0 {
		t.Fatalf("got %+v, %v; want one finding and no notes", report, err)
	}
	const want = `test("192.168.0.2:80 fails its checks, and LuaVS restarts beforehand", function(t)
  t:allow_raised_errors()
  t:answer("http.get", {})
  t:env("SITE", "a")
  t:load "web.lua"
  t:wait "5s"
  t:restart()
  t:wait "5s"
  t:server("192.168.0.2:80"):fails()
  t:wait "3s"
end)
`
	if got := report.Findings[0]; got.Test != want || got.Text != bug.Text {
		t.Errorf("got %q with\n%s\nwant %q with\n%s", got.Text, got.Test, bug.Text, want)
	}
}

func TestALoadErrorNamesAnUnsetVariable(t *testing.T) {
	s := searchIn(always(Outcome{Err: errors.New("broken"), UnsetVariables: []string{"SITE"}}), Outcome{})

	_, err := s.Run()

	if !strings.Contains(fmt.Sprint(err), "variable SITE") {
		t.Errorf("got %v, want an error that names SITE", err)
	}
}

func TestNegativeAnswersAreAdoptedOnlyIfTheyAvoidFaults(t *testing.T) {
	for isNeeded, want := range map[bool]int{true: 1, false: 0} {
		s := searchIn(func(source script) Outcome { return faultIf(isNeeded && !source.has("404"), bug) }, Outcome{})

		s.tryNegativeAnswers(Mocks{{Kind: Answer, Value: "{ status = 404 }", IsNegative: true}})

		if len(s.Mocks) != want {
			t.Errorf("needed: %v: got the mocks %v, want %d", isNeeded, s.Mocks, want)
		}
	}
}

func TestUnfinishedWorkExtendsAScenario(t *testing.T) {
	s := searchIn(func(source script) Outcome {
		if source.has(`t:wait "1m5s"`) {
			return Outcome{Unfinished: []string{"web.lua:3"}}
		}
		return Outcome{}
	}, Outcome{})

	got, _ := s.playToEnd(s.calm())

	if want := growth * usualLength; got.length != want {
		t.Errorf("got a length of %v, want %v", got.length, want)
	}
}

func TestWhatASearchCannotCoverIsNotedOnce(t *testing.T) {
	s := searchIn(always(Outcome{Unfinished: []string{"web.lua:3"}, Guesses: []string{"http.get"}}), Outcome{})

	s.examine(s.calm())
	s.examine(s.calm())

	if len(s.report.Notes) != 2 {
		t.Errorf("got the notes %q, want one for the wait and one for the call", s.report.Notes)
	}
}

func TestAFindingOmitsAJobThatItsBugDoesNotNeed(t *testing.T) {
	needsFailure := func(source script) Outcome { return faultIf(source.has(":fails()"), bug) }
	s := searchIn(needsFailure, Outcome{Jobs: []Job{nightly}})

	got := s.finding(s.occasions()[0].with(s.fail(web1, failsChecks)), bug)

	if want := web1 + " fails its checks"; got.Title != want {
		t.Errorf("got the title %q, want %q", got.Title, want)
	}
}
