package engine

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"luavs/engine/logtest"
	"luavs/engine/plan"
)

func TestASavedTimeInTheFutureBeginsNow(t *testing.T) {
	at := func(seconds int64) time.Time {
		if seconds == 0 {
			return time.Time{}
		}
		return time.Unix(seconds, 0)
	}
	for _, tt := range []struct {
		name                     string
		since, until             int64 // 0 is never
		wantedSince, wantedUntil int64
	}{
		{"it goes on", 900, 1100, 900, 1100},
		{"it is over", 800, 900, 800, 900},
		{"it begins just now", 1000, 1100, 1000, 1100},
		{"the clock was set back", 5000, 5060, 1000, 1060},
		{"it has no end", 5000, 0, 1000, 0},
	} {
		since, until := clampToNow(at(tt.since), at(tt.until), time.Unix(1000, 0))
		if !since.Equal(at(tt.wantedSince)) || !until.Equal(at(tt.wantedUntil)) {
			t.Errorf("%s: got %v to %v", tt.name, since, until)
		}
	}
}

func TestAStartDoesNotLogEachServerThatItAssumesUp(t *testing.T) {
	l, log := idleLoop(t.Context()), &logtest.Text{}
	l.log = slog.New(slog.NewTextHandler(log, nil))
	c := tcpCheck(0)
	c.Initial = InitialUp
	l.activate(sharingFarm(100, 5, c))
	l.runCycle()
	l.runCycle()
	text := log.String()
	if got := strings.Count(text, `"server up"`); got != plan.MaxLogged {
		t.Errorf("got %d lines about single servers, want %d", got, plan.MaxLogged)
	}
	if strings.Count(text, "servers=500 omitted=460") != 1 {
		t.Errorf("want %d servers and one summary in\n%s", plan.MaxLogged, text)
	}
}
