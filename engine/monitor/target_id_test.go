package monitor

import (
	"testing"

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
