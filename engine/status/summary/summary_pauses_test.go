package summary

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestTheOutlookShowsPauses(t *testing.T) {
	const line = "remedy restart is paused for another 30s, by maria: incident 42"
	now := time.Now()
	paused := status.PauseStatus{
		Kind: model.PauseRemedy, Name: "restart",
		Pause: model.Pause{By: "maria", Why: "incident 42", Until: now.Add(30 * time.Second)},
	}

	for count, want := range map[int][]string{
		0: nil,
		1: {line},
		4: {line, line, line, line},
		5: {line, line, line, "and 2 more pauses; see luavs jobs"},
	} {
		policy := status.PolicyStatus{Pauses: slices.Repeat([]status.PauseStatus{paused}, count)}

		got := new(Tally).Summary(status.Status{Now: now, Policies: []status.PolicyStatus{policy}})

		if !slices.Equal(got.Pauses, want) {
			t.Errorf("with %d pauses: got %q, want %q", count, got.Pauses, want)
		}
	}
}

func TestTheOutlookNeverLeavesOutAPausedNotifier(t *testing.T) {
	now := time.Now()
	pause := model.Pause{Until: now.Add(30 * time.Second)}
	jobs := slices.Repeat([]status.PauseStatus{{Kind: model.PauseJob, Name: "backup", Pause: pause}}, 2*maxPauses)
	pager := []status.PauseStatus{{Kind: model.PauseNotifier, Name: "pager", Pause: pause}}

	got := new(Tally).Summary(status.Status{Now: now, Policies: []status.PolicyStatus{{Pauses: jobs}, {Pauses: pager}}})

	if want := "notifier pager is paused for another 30s, by an operator"; got.Pauses[0] != want {
		t.Errorf("got %q, want %q first", got.Pauses, want)
	}
}
