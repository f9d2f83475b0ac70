package control

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs/plan"
)

func TestASavedPeriodThatBeginsInTheFutureBeginsNow(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	now := at(1000)
	var never time.Time
	type period struct{ since, until time.Time }
	tests := []struct {
		name        string
		saved, want period
	}{
		{"it is under way", period{at(900), at(1100)}, period{at(900), at(1100)}},
		{"it is over", period{at(800), at(900)}, period{at(800), at(900)}},
		{"it begins just now", period{now, at(1100)}, period{now, at(1100)}},
		{"the clock was set back", period{at(5000), at(5060)}, period{now, at(1060)}},
		{"the clock was set back, and it has no end", period{at(5000), never}, period{now, never}},
	}
	for _, tt := range tests {
		since, until := clampToNow(tt.saved.since, tt.saved.until, now)

		if !since.Equal(tt.want.since) {
			t.Errorf("%s: it begins at %v, want %v", tt.name, since, tt.want.since)
		}
		if !until.Equal(tt.want.until) {
			t.Errorf("%s: it ends at %v, want %v", tt.name, until, tt.want.until)
		}
	}
}

func TestAStartDoesNotLogEachServerThatItAssumesUp(t *testing.T) {
	var log servertest.LogText
	l := idleLoop(t.Context())
	l.log = slog.New(slog.NewTextHandler(&log, nil))
	check := tcpCheck(0)
	check.Initial = model.InitialUp
	const services, serversOfEach = 100, 5

	l.activate(sharingFarm(services, serversOfEach, check))
	l.runCycle()
	l.runCycle() // A second cycle must not repeat the summary.

	text := log.String()
	if got := strings.Count(text, `"server up"`); got != plan.MaxLogged {
		t.Errorf("got %d lines about single servers, want %d", got, plan.MaxLogged)
	}
	if got := strings.Count(text, "servers=500 omitted=460"); got != 1 {
		t.Errorf("got %d summaries of the other servers, want 1 in\n%s", got, text)
	}
}
