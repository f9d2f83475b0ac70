package monitor

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// checkOnceAt returns a check that runs at a time of day. Like that of a cron line, the time has no monotonic reading.
func checkOnceAt(at time.Time) model.Check {
	check := tcpCheck()
	check.Schedule = schedule.Once(at.Round(0))
	return check
}

func TestARetrySurvivesAClockChangeAndANewSchedule(t *testing.T) {
	now := time.Now()
	server := newServer("192.168.0.1", checkOnceAt(now.Add(24*time.Hour)))
	loop := newLoop()
	loop.load(config.Config{}, server)
	loop.set.Report(server.monitors[0], refused, now)

	loop.set.Stalled(stall.Stall{ClockShift: -time.Hour}, now)
	server.declared.Checks = []model.Check{checkOnceAt(now.Add(48 * time.Hour))}
	loop.load(config.Config{}, server)

	view := server.monitors[0].View()
	if !view.Retrying {
		t.Error("the check follows its schedule, want it to retry")
	}
	if got := view.Next.Sub(now); got != firstRetryDelay {
		t.Errorf("the next run is in %v, want %v", got, firstRetryDelay)
	}
}

func TestOnlyACronCheckWithAResultRestartsItsScheduleWithATime(t *testing.T) {
	evening := noon.Add(6 * time.Hour)
	tests := []struct {
		name      string
		check     model.Check
		hasResult bool
		want      time.Time
	}{
		{"a cron check with a result", checkOnceAt(evening), true, evening},
		{"a cron check without a result", checkOnceAt(evening), false, time.Time{}},
		{"an interval with a result", checkEvery(time.Hour), true, time.Time{}},
	}
	for _, tt := range tests {
		m := monitorAfter(tt.check, passed)
		m.hasResult = tt.hasResult

		m.restartSchedule(noon)

		if !m.scheduledAt.Equal(tt.want) {
			t.Errorf("%s: the next regular run is at %v, want %v", tt.name, m.scheduledAt, tt.want)
		}
	}
}

func TestACronCheckRunsForANewServerThatSharesIt(t *testing.T) {
	for _, position := range []int{0, 1} {
		check := checkOnceAt(time.Now().Add(24 * time.Hour))
		servers := []*fakeServer{newServer("192.168.0.1", check)}
		loop := newLoop()
		loop.load(config.Config{}, servers...)
		loop.set.Report(servers[0].monitors[0], passed, time.Now())

		servers = slices.Insert(servers, position, newServer("192.168.0.1", check))
		loop.load(config.Config{}, servers...)

		next := servers[position].monitors[0].View().Next
		if wait := time.Until(next); wait > time.Minute {
			t.Errorf("with the new server at position %d, the next run is in %v, want it now", position, wait)
		}
	}
}
