package tracker

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

const (
	shopKey    = "tcp 10.0.0.1:80"
	shopPolicy = "shop.lua"
)

// These problems represent the ways in which the tracker treats kinds of problem.
var (
	// down is reported and resolved without a delay, and is known as soon as its policy runs.
	down = serverProblem(problem.ServerDown)

	// degraded is reported after 5 seconds, and resolved with a delay.
	degraded = serverProblem(problem.ServerDegraded)

	// isolated is reported and resolved without a delay, but takes a while to detect after a start.
	isolated = problem.Problem{Name: problem.Isolated, Policy: shopPolicy}

	// finding comes from the network diagnosis.
	finding = problem.Problem{
		Name: "rp-filter", Services: []string{"shop"}, Effect: "replies are dropped", Evidence: "rp_filter is 1",
	}
)

// serverProblem returns a problem of the server web1 in the virtual server shop.
func serverProblem(name problem.Name) problem.Problem {
	p := problem.New(name, "status 503")
	p.Policy = shopPolicy
	p.Service = shopKey
	p.ServiceName = "shop"
	p.Server = "web1"
	p.Addr = "192.168.0.1:80"
	return p
}

// found returns a survey of the running policy that has found some problems.
func found(present ...problem.Problem) Survey {
	return Survey{Policies: map[string]bool{shopPolicy: true}, Present: present}
}

// at returns the time that is a number of seconds after the start of a test.
func at(seconds int) time.Time {
	return time.Date(2026, time.January, 1, 0, 0, seconds, 0, time.UTC)
}

// A step is one survey in a timeline, with the changes that it must cause in the format of describe.
type step struct {
	second int
	survey Survey
	want   []string
}

func begins(p problem.Problem) []string { return []string{"problem " + string(p.Name)} }
func ends(p problem.Problem) []string   { return []string{"resolved " + string(p.Name)} }
func dismissed(p problem.Problem) []string {
	return []string{"resolved " + string(p.Name) + " by a silence"}
}

func describe(changes []Change) []string {
	var lines []string
	for _, c := range changes {
		line := fmt.Sprint(c.Kind, " ", c.Problem.Name)
		if c.Dismissed {
			line += " by a silence"
		}
		lines = append(lines, line)
	}
	return lines
}

// play gives a tracker the surveys of a timeline, and checks the changes that each one causes.
func play(t *testing.T, tracker *Tracker, timeline []step) {
	t.Helper()
	for _, step := range timeline {
		changes := tracker.Update(step.survey, at(step.second))

		if got := describe(changes); !slices.Equal(got, step.want) {
			t.Errorf("at second %d: got %q, want %q", step.second, got, step.want)
		}
	}
}

// warmTracker returns a tracker of a daemon that started long before the test.
func warmTracker() *Tracker {
	tracker := &Tracker{}
	tracker.Update(found(), at(0).Add(-time.Hour))
	return tracker
}

// withIsolation returns a problem as it is found while the director has lost its own network.
func withIsolation(p problem.Problem) problem.Problem {
	p.Silenced = true
	return p
}

func TestWhenAProblemBeginsAndEnds(t *testing.T) {
	undecided := Survey{Undecided: []problem.Key{degraded.Key()}}
	shopStarting := Survey{Starting: map[string]bool{shopKey: true}}
	otherStarting := Survey{Starting: map[string]bool{"tcp 10.0.0.2:80": true}}

	for name, timeline := range map[string][]step{
		"a kind without a delay begins and ends immediately, and once": {
			{0, found(down), begins(down)},
			{1, found(down), nil},
			{2, found(), ends(down)},
			{3, found(), nil},
			{4, found(down), begins(down)},
		},
		"a kind with a delay must last that long, and then be absent for 30 seconds": {
			{0, found(degraded), nil},
			{4, found(degraded), nil},
			{5, found(degraded), begins(degraded)},
			{34, found(), nil},
			{35, found(), ends(degraded)},
		},
		"brief occurrences do not add up": {
			{0, found(degraded), nil},
			{4, found(), nil},
			{5, found(degraded), nil},
			{9, found(degraded), nil},
			{60, found(), nil},
		},
		"a problem that comes and goes is reported once": {
			{0, found(degraded), nil},
			{5, found(degraded), begins(degraded)},
			{20, found(), nil},
			{30, found(degraded), nil},
			{59, found(), nil},
			{60, found(), ends(degraded)},
		},
		"the time in which a problem cannot be ruled out does not count as absence": {
			{0, found(degraded), nil},
			{5, found(degraded), begins(degraded)},
			{100, undecided, nil},
			{129, found(), nil},
			{130, found(), ends(degraded)},
		},
		"a problem does not end while its own virtual server is starting": {
			{0, found(down), begins(down)},
			{100, shopStarting, nil},
			{101, otherStarting, ends(down)},
		},
		"a problem neither begins nor ends while the director is isolated": {
			{0, found(withIsolation(down)), nil},
			{1, found(down), begins(down)},
			{100, found(withIsolation(down)), nil},
			{101, found(), ends(down)},
		},
		"beginnings are returned before ends": {
			{0, found(down), begins(down)},
			{1, found(isolated), slices.Concat(begins(isolated), ends(down))},
		},
		"the oldest problem ends first": {
			{0, found(down), begins(down)},
			{1, found(isolated, down), begins(isolated)},
			{2, found(), slices.Concat(ends(down), ends(isolated))},
		},
	} {
		t.Run(name, func(t *testing.T) { play(t, warmTracker(), timeline) })
	}
}

func TestAnEndHasTheLatestEvidence(t *testing.T) {
	later := down
	later.Evidence = "connection refused"
	tracker := warmTracker()
	tracker.Update(found(down), at(0))
	tracker.Update(found(later), at(1))

	changes := tracker.Update(found(), at(2))

	if len(changes) != 1 {
		t.Fatalf("got the changes %q, want one", describe(changes))
	}
	if got := changes[0].Problem.Evidence; got != later.Evidence {
		t.Errorf("got the evidence %q, want %q", got, later.Evidence)
	}
}

func TestASilenceEndsAProblemAndIsListedWhileItApplies(t *testing.T) {
	silencing := Survey{Silences: problem.Silences{shopKey: {down.Name}}}
	tracker := warmTracker()
	play(t, tracker, []step{
		{0, found(down), begins(down)},
		{1, silencing, dismissed(down)},
		{2, silencing, nil},
	})
	if _, isListed := tracker.List().Dismissed[down.Key()]; !isListed {
		t.Error("while the silence applies, the problem is not listed as dismissed")
	}

	tracker.Update(found(), at(3))

	if got := tracker.List().Dismissed; len(got) > 0 {
		t.Errorf("after the silence was removed, %v are dismissed, want none", got)
	}
}

func TestTheListSeparatesOpenFromUndecidedProblems(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		surveys                 []Survey
		wantOpen, wantUndecided int
	}{
		{"it is too recent", []Survey{found(degraded)}, 0, 1},
		{"it was too brief", []Survey{found(degraded), found()}, 0, 0},
		{"it was reported", []Survey{found(degraded), found(degraded)}, 1, 0},
		{"it has just disappeared", []Survey{found(degraded), found(degraded), found()}, 0, 1},
		{"it was resolved", []Survey{found(down), found()}, 0, 0},
		{"the director is isolated", []Survey{found(withIsolation(down))}, 0, 1},
	} {
		const interval = 5
		tracker := warmTracker()

		for i, survey := range tt.surveys {
			tracker.Update(survey, at(i*interval))
		}

		list := tracker.List()
		if got := len(list.Open); got != tt.wantOpen {
			t.Errorf("%s: %d problems are open, want %d", tt.name, got, tt.wantOpen)
		}
		if got := len(list.Undecided); got != tt.wantUndecided {
			t.Errorf("%s: %d problems are undecided, want %d", tt.name, got, tt.wantUndecided)
		}
	}
}

func TestTheListDescribesWhatWasSurveyed(t *testing.T) {
	survey := found()
	survey.Director = "lb1"
	survey.Startups = map[problem.Key]model.Startup{down.Key(): {Since: at(0)}}
	var tracker Tracker

	tracker.Update(survey, at(0))

	list := tracker.List()
	if list.Director != survey.Director {
		t.Errorf("got the director %q, want %q", list.Director, survey.Director)
	}
	if !maps.Equal(list.Policies, survey.Policies) {
		t.Errorf("got the policies %v, want %v", list.Policies, survey.Policies)
	}
	if !maps.Equal(list.Startups, survey.Startups) {
		t.Errorf("got the startups %v, want %v", list.Startups, survey.Startups)
	}
}

func TestTheListSaysWhenALostQuorumBecameAnOutage(t *testing.T) {
	tracker := warmTracker()
	p := serverProblem(problem.ServiceAffected)
	for second, isBelowQuorum := range []bool{true, true, false, false} {
		p.BelowQuorum = isBelowQuorum
		tracker.Update(found(p), at(second))
	}

	if got := tracker.List().Open[0].WorsenedAt; !got.Equal(at(2)) {
		t.Errorf("got %v, want %v", got, at(2))
	}
}
