package faults

import (
	"slices"
	"testing"
	"time"
)

// unless returns a world that has a fault in each scenario without a text.
func unless(text string, f Fault) world {
	return func(source script) Outcome { return faultIf(!source.has(text), f) }
}

func TestABugCountsUnlessTheSimulationCausesIt(t *testing.T) {
	calm := new(Search).calm()
	guessed, unset := Outcome{Guesses: []string{"http.get"}}, Outcome{UnsetVariables: []string{"SITE"}}
	needsGuess := func(source script) Outcome { return faultIf(source.has("assume_success"), bug) }
	tests := []struct {
		name     string
		scenario scenario
		out      Outcome
		world    world
		want     bool
	}{
		{"nothing is invented", calm, Outcome{}, needsGuess, true},
		{"it needs an invented response", calm, guessed, needsGuess, false},
		{"it needs a failing call too", withStep(callFails), guessed, needsGuess, true},
		{"it needs an unset variable", calm, unset, unless("t:env", bug), false},
		{"it also occurs with the variable", calm, unset, always(faultIf(true, bug)), true},
	}
	for _, test := range tests {
		if got := searchIn(test.world, Outcome{}).isRealBug(test.scenario, test.out, bug); got != test.want {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
	}
}

// stranding returns a scenario that disturbs a job while it has web1 out. The job may be nil.
func stranding(kind stepKind, job *Job) scenario {
	sc := new(Search).calm().with(step{kind: kind, strands: []string{web1}})
	sc.clock, sc.job = defaultClock.Add(-lead), job
	return sc
}

func TestAServerMayStayOutForAReason(t *testing.T) {
	calm := new(Search).calm()
	stillAsks := Outcome{Guesses: []string{"http.get"}, LastGuess: usualLength}
	tests := []struct {
		name     string
		scenario scenario
		out      Outcome
		isFault  bool
	}{
		{"no reason", calm, Outcome{}, true},
		{"a failing call takes it out", withStep(callKeepsFailing), Outcome{}, false},
		{"a failing call strands it", stranding(callKeepsFailing, nil), Outcome{}, true},
		{"the policy still retries", stranding(callKeepsFailing, nil), Outcome{IsBusy: true}, false},
		{"a response may ask for it", calm, Outcome{ReadResponse: true}, false},
		{"the policy awaits a response", calm, stillAsks, false},
		{"it has stopped asking", calm, Outcome{Guesses: stillAsks.Guesses}, true},
		{"a reload strands it", stranding(interruption, nil), stillAsks, true},
	}
	for _, test := range tests {
		s := searchIn(always(faultIf(true, leftOut)), Outcome{})
		if got := s.isOutForGood(test.scenario, test.out, leftOut); got != test.isFault {
			t.Errorf("%s: got %v, want %v", test.name, got, test.isFault)
		}
	}
}

func TestAJobMayReturnAServerLater(t *testing.T) {
	planned, interrupted := scenario{job: &nightly}, stranding(interruption, &nightly)
	morning, heartbeat := Job{"morning", every(day)}, Job{"heartbeat", every(time.Second)}
	tests := []struct {
		name       string
		scenario   scenario
		job        Job
		isFault    bool
		wantQueued int
	}{
		{"its next turn", planned, nightly, false, 1},
		{"a mere retry", interrupted, nightly, true, 0},
		{"another rare job", interrupted, morning, false, 0},
		{"a job that has had its chance", planned, frequent, true, 0},
		{"a day is out of reach", planned, heartbeat, false, 0},
		{"a day is not needed", interrupted, heartbeat, true, 0},
	}
	for _, test := range tests {
		s := searchIn(unless("t:run", leftOut), Outcome{Jobs: []Job{test.job}})

		got := s.isOutForGood(test.scenario, Outcome{}, leftOut)

		if got != test.isFault || len(s.queue) != test.wantQueued {
			t.Errorf("%s: got %v and %d scenarios, want %v and %d",
				test.name, got, len(s.queue), test.isFault, test.wantQueued)
		}
	}
}

func TestALongOpenWindowMayReturnAServerAtItsEnd(t *testing.T) {
	tests := []struct {
		start, duration time.Duration
		returnsAt       string
		want            bool
	}{
		{0, 3 * day, "2026-01-07 23:59", true},
		{0, 3 * day, "never", false},
		{day, 3 * day, "2026-01-08 23:59", false},
		{0, time.Hour, "2026-01-05 00:59", false},
	}
	for _, test := range tests {
		w := Window{Duration: test.duration, Next: func(time.Time) time.Time { return defaultClock.Add(test.start) }}
		s := searchIn(unless(test.returnsAt, leftOut), Outcome{Windows: []Window{w}})
		if got := s.isReturnedLater(s.calm(), leftOut); got != test.want {
			t.Errorf("%+v: got %v", test, got)
		}
	}
}

func TestTheWaitForAStrandedServerEndsBeforeARareJobRunsAgain(t *testing.T) {
	for job, want := range map[*Job]time.Duration{nil: day, &frequent: day, &nightly: 23 * time.Hour} {
		got := new(Search).timeForGood(stranding(interruption, job), leftOut)
		if got.Truncate(time.Hour) != want {
			t.Errorf("%+v: got %v, want %v in whole hours", job, got, want)
		}
	}
}

func TestServersThatAreLeftOutAlikeAreOneFinding(t *testing.T) {
	alike := Fault{Kind: LeftOut, Subject: web2, Cause: leftOut.Cause}
	different := Fault{Kind: LeftOut, Subject: "web3", Cause: "deploy"}
	otherBug := Fault{Kind: Bug, Subject: "web.lua:4"}
	s := searchIn(always(Outcome{Faults: []Fault{leftOut, alike, different, bug, otherBug}}), Outcome{})

	s.examine(s.calm())

	if want := []Fault{leftOut, different, bug, otherBug}; !slices.Equal(s.reported, want) {
		t.Errorf("got %v, want %v", s.reported, want)
	}
}
