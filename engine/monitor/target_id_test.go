package monitor

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestTheTargetIDDependsOnThePositionOnlyForAnUnsharedCheck(t *testing.T) {
	for _, isShared := range []bool{true, false} {
		check := tcpCheck()
		check.Shared = isShared
		server := newServer("192.168.0.1", patientCheck(), check)
		newLoop().load(model.Config{}, server)

		isSame := server.monitors[1].targetID() == monitorAfter(check).targetID()

		expect(t, "the same ID in another position", isSame, isShared)
	}
}

func TestTheLongDefaultTimeoutHasTheTargetIDOfTheShortOne(t *testing.T) {
	for _, tt := range []struct {
		check model.Check
		want  time.Duration
	}{
		{model.Check{Schedule: model.Every(2 * time.Second), Timeout: 3 * time.Second, IsPatient: true}, time.Second},
		{model.Check{Schedule: model.Every(time.Second / 2), Timeout: 750 * time.Millisecond, IsPatient: true}, time.Second / 2},
		{model.Check{Schedule: model.Every(2 * time.Second), Timeout: 3 * time.Second}, 3 * time.Second},
	} {
		if got := timeoutInID(&tt.check); got != tt.want {
			t.Errorf("%+v: got %v, want %v", tt.check, got, tt.want)
		}
	}
}
