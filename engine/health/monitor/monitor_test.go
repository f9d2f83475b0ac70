package monitor

import (
	"testing"
	"time"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
)

const (
	stateUp   = model.StateUp
	stateDown = model.StateDown
)

var (
	standby     = check.Result{Outcome: check.Fail, Cause: check.Verdict, Standby: true}
	busy        = check.Result{Outcome: check.Fail, Cause: check.Status, Busy: true}
	couldNotRun = check.Result{Cause: check.Local}
)

type results = []check.Result

// patientCheck returns a check that needs three results to change its state.
func patientCheck() model.Check {
	check := tcpCheck()
	check.Limits = model.HealthLimits{Rise: 3, Fall: 3}
	return check
}

// monitorAfter returns the only monitor of a new set, which has had some results at noon.
func monitorAfter(check model.Check, history ...check.Result) *Monitor {
	server := newServer("192.168.0.1", check)
	newLoop().load(config.Config{}, server)
	report(server.monitors[0], history...)
	return server.monitors[0]
}

func report(m *Monitor, all ...check.Result) {
	for _, result := range all {
		m.owningSet().Report(m, result, noon)
	}
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestOnlyANewRunThatSupportsTheStateConfirmsIt(t *testing.T) {
	tests := []struct {
		name      string
		history   results
		since     time.Time
		isIgnored bool
		want      bool
	}{
		{name: "no run"},
		{name: "a new run", history: results{passed}, since: noon, want: true},
		{name: "an old run", history: results{passed}, since: noon.Add(time.Second)},
		{name: "a contradiction", history: results{passed, refused}, since: noon},
		{name: "an ignored failure", history: results{timedOut}, since: noon, isIgnored: true},
	}
	for _, tt := range tests {
		m := monitorAfter(patientCheck(), tt.history...)
		m.resultIgnored = tt.isIgnored

		expect(t, tt.name, m.AgreesSince(tt.since), tt.want)
		expect(t, tt.name+" is ignored", m.ResultIgnored(), tt.isIgnored)
	}
}

func TestACheckFallsSlowlyIfItsNextRunIsFarAway(t *testing.T) {
	tests := []struct {
		name    string
		history results
		nextIn  time.Duration
		want    bool
	}{
		{"a late run", results{passed, refused}, time.Hour, true},
		{"a run in time", results{passed, refused}, longRecheckDelay, false},
		{"no failure", results{passed}, time.Hour, false},
		{"recovering", results{refused, passed}, time.Hour, false},
	}
	for _, tt := range tests {
		m := monitorAfter(patientCheck(), tt.history...)
		m.owningSet().Queue.Schedule(m, noon.Add(tt.nextIn))
		expect(t, tt.name, m.IsFallingSlowly(), tt.want)
	}
}

func TestARestoredCheckKeepsItsStateAndAdvice(t *testing.T) {
	advice := check.Advice{Kind: check.SetWeight, Value: 3}
	saved := monitorAfter(tcpCheck(), check.Result{Outcome: check.Pass, Advice: advice}).Saved()
	m := monitorAfter(tcpCheck())

	m.Restore([]model.SavedCheck{saved}, stateDown, "assumed")

	expect(t, "the state", m.State(), stateUp)
	expect(t, "the advice", m.Advice(), advice)
}

func TestOnlyAFirstTimeoutThatWouldTakeACheckDownIsTriedAgain(t *testing.T) {
	tests := []struct {
		name    string
		initial model.Initial
		history results
		result  check.Result
		want    bool
	}{
		{"a timeout", model.InitialUnknown, nil, timedOut, true},
		{"a refusal", model.InitialUnknown, nil, refused, false},
		{"a later timeout", model.InitialUnknown, results{passed, refused, refused}, timedOut, false},
		{"down already", model.InitialDown, nil, timedOut, false},
		{"staying up", model.InitialFullyUp, nil, timedOut, false},
	}
	for _, tt := range tests {
		check := patientCheck()
		check.Initial = tt.initial
		m := monitorAfter(check, tt.history...)
		screened := m.owningSet().weigh(evidence.Screen, m, tt.result, noon)
		expect(t, tt.name, screened.Repeat == evidence.AsSecondTry, tt.want)
	}
}
