package drain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

func TestAGraceOnlyBringsTheEndOfADrainForward(t *testing.T) {
	soon := noon.Add(time.Millisecond)
	tests := []struct {
		name  string
		grace Grace
		until time.Time
		want  []time.Time
	}{
		{"no grace", NoGrace, soon, nil},
		{"no deadline", ShortGrace, time.Time{}, []time.Time{noon.Add(GraceTime)}},
		{"an earlier deadline", ShortGrace, soon, []time.Time{soon}},
	}
	for _, tt := range tests {
		l := NewList(&schedule.Queue{}, func() {})
		l.Resume(model.Drain{Destination: server, Why: string(Deselected), Until: tt.until}, model.AdminState{})

		l.SetGrace(server.Addr, tt.grace, noon)

		var got []time.Time
		for _, d := range l.Draining() {
			got = append(got, d.Until)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the running drains end at %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestTheEndOfTheGraceOfADeselectedServerNamesDrain(t *testing.T) {
	queue := &schedule.Queue{}
	l := NewList(queue, func() {})
	l.Resume(model.Drain{Destination: server, Why: string(Deselected), Until: noon}, model.AdminState{})

	queue.FireDue(noon)

	if ended := l.Finish(nil); len(ended) != 1 || !strings.Contains(ended[0].Reason(), "set drain") {
		t.Errorf("got the ended drains %+v, want one whose reason names the field drain", ended)
	}
}

func TestAGraceIsRecognisedAfterARestart(t *testing.T) {
	for why, want := range map[string]bool{
		"no longer selected by the policy": true,
		"the server has failed":            true,
		"the server was removed":           true,
		"removed":                          false,
	} {
		l := NewList(&schedule.Queue{}, func() {})

		l.Resume(model.Drain{Destination: server, Why: why}, model.AdminState{})

		if got := l.IsGrace(server.Addr); got != want {
			t.Errorf("%s: grace = %v, want %v", why, got, want)
		}
	}
}
