package monitor

import (
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/internal/clock/schedule"
)

func TestTheTargetIDDependsOnThePositionOnlyForAnUnsharedCheck(t *testing.T) {
	for _, isShared := range []bool{true, false} {
		check := tcpCheck()
		check.Shared = isShared
		server := newServer("192.168.0.1", patientCheck(), check)
		newLoop().load(config.Config{}, server)

		isSame := server.monitors[1].targetID() == monitorAfter(check).targetID()

		expect(t, "the same ID in another position", isSame, isShared)
	}
}

func TestTheLongDefaultTimeoutHasTheTargetIDOfTheShortOne(t *testing.T) {
	idOf := func(every, timeout time.Duration, isPatient bool) uint64 {
		check := tcpCheck()
		check.Schedule, check.Timeout, check.IsPatient = schedule.Every(every), timeout, isPatient
		return monitorAfter(check).targetID()
	}
	const usual, fast = 2 * time.Second, time.Second / 2

	expect(t, "the ID of the long default", idOf(usual, 3*time.Second, true), idOf(usual, time.Second, false))
	expect(t, "the same with a short interval", idOf(fast, fast*3/2, true), idOf(fast, fast, false))
	expect(t, "a written timeout has that ID", idOf(usual, 3*time.Second, false) == idOf(usual, time.Second, false), false)
}
