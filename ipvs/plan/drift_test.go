package plan_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/ipvs/plan"
)

func TestDifferencesDescribeWhatAnotherProgramChanged(t *testing.T) {
	for _, tt := range []struct {
		applied, found string
		want           []string
	}{
		{"1 wrr: 1=1", "1 wrr: 1=1", nil},
		{"1 wrr: 1=1", "", []string{"the service was deleted, it had wrr"}},
		{"1 wrr: 1=1", "1 rr: 1=1", []string{"the service has rr, it had wrr"}},
		{"1 wrr: 1=7", "1 wrr: 1=7d", []string{"192.168.0.1:80 has dr weight 7, it had nat weight 7"}},
		{"", "1 wrr: 1=1", []string{
			"the service was added with wrr",
			"192.168.0.1:80 was added with nat weight 1",
		}},
		{"1 wrr: 1=7 2=1", "1 wrr: 2=3 3=1", []string{
			"192.168.0.3:80 was added with nat weight 1",
			"192.168.0.2:80 has nat weight 3, it had nat weight 1",
			"192.168.0.1:80 was deleted, it had nat weight 7",
		}},
	} {
		var got []string
		for _, d := range plan.Differences(entryOf(tt.applied), entryOf(tt.found)) {
			got = append(got, d.String())
		}

		if !slices.Equal(got, tt.want) {
			t.Errorf("from %q to %q: got %q, want %q", tt.applied, tt.found, got, tt.want)
		}
	}
}

func TestRecurringDriftBecomesAProblemAndIsNoLongerLogged(t *testing.T) {
	const single, recurring = "service was changed outside LuaVS", "service keeps being changed outside LuaVS"
	drift := plan.Differences(entryOf("1 rr: 1=1"), entryOf("1 rr:"))
	start := time.Now()
	var history plan.DriftHistory

	for _, step := range []struct {
		after       time.Duration
		drift       []plan.Difference
		wantLog     string
		wantProblem bool
	}{
		{0, drift, single, false},
		{1 * time.Second, drift, single, false},
		{2 * time.Second, drift, single, false},
		{3 * time.Second, drift, single, false},
		{4 * time.Second, nil, "", false},
		{5 * time.Second, drift, recurring, true},
		{6 * time.Second, drift, "", true},

		// The second change is just within the window at first, and then only four changes are left.
		{plan.RecurringWindow + time.Second, nil, "", true},
		{plan.RecurringWindow + time.Second + 1, nil, "", false},
		{time.Hour, drift, single, false},
	} {
		var output strings.Builder
		log := slog.New(slog.NewTextHandler(&output, nil))

		history = history.Record(log, "web", step.drift, start.Add(step.after))

		_, message, _ := strings.Cut(output.String(), `msg="`)
		if got, _, _ := strings.Cut(message, ";"); got != step.wantLog {
			t.Errorf("after %v: logged %q, want %q", step.after, got, step.wantLog)
		}
		if got := history.Problem() != ""; got != step.wantProblem {
			t.Errorf("after %v: there is a problem: %v, want %v", step.after, got, step.wantProblem)
		}
	}
}
