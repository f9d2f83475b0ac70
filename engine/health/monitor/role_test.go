package monitor

import (
	"fmt"
	"testing"

	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
)

// databases returns the monitors of a primary and its standby. Each has its own check ID, as with separate passwords.
func databases(followsRoles bool) (primary, replica *Monitor) {
	check := patientCheck()
	check.Role = model.RolePrimary
	check.RisesOnPromotion = followsRoles
	check.FallsOnDemotion = followsRoles
	first := newServer("192.168.0.1", check)
	inOtherService := newServer("192.168.0.3", check)
	check.ID = "another password"
	otherCheck := tcpCheck()
	otherCheck.ID = "tcp"
	second := newServer("192.168.0.2", check, otherCheck)
	second.service = first.service
	newLoop().load(config.Config{}, first, second, inOtherService)

	// These two pass, but must not count as further primaries.
	report(inOtherService.monitors[0], passed)
	report(second.monitors[1], passed)

	report(first.monitors[0], passed)
	report(second.monitors[0], standby)
	return first.monitors[0], second.monitors[0]
}

func TestASwitchoverIsImmediateOnlyIfExactlyOnePrimaryIsKnown(t *testing.T) {
	tests := []struct {
		name                     string
		followsRoles             bool
		ofReplica                results
		ofPrimary                check.Result
		wantPrimary, wantReplica model.State
	}{
		{"swapped roles", true, results{passed}, standby, stateDown, stateUp},
		{"a dead primary", true, results{passed}, refused, stateDown, stateUp},
		{"two primaries", true, results{passed}, passed, stateUp, stateDown},
		{"a full primary", true, results{passed}, busy, stateUp, stateDown},
		{"an unchecked primary", true, results{passed}, couldNotRun, stateUp, stateDown},
		{"no primary", true, results{standby}, standby, stateUp, stateDown},
		{"a return from failure", true, results{refused, refused, refused, passed}, standby, stateUp, stateDown},
		{"a lost packet in a split brain", true, results{passed, passed, passed}, timedOut, stateUp, stateUp},
		{"the end of a split brain", true, results{passed, passed, passed}, standby, stateDown, stateUp},
		{"explicit rise and fall", false, results{passed}, standby, stateUp, stateDown},
		{"explicit fall in a split brain", false, results{passed, passed, passed}, standby, stateUp, stateUp},
	}
	for _, tt := range tests {
		primary, replica := databases(tt.followsRoles)

		report(replica, tt.ofReplica...)
		report(primary, tt.ofPrimary)

		expect(t, tt.name+", the old primary", primary.State(), tt.wantPrimary)
		expect(t, tt.name+", the old replica", replica.State(), tt.wantReplica)
	}
}

func TestARunFromBeforeThePromotionDoesNotDelayTheSwitchover(t *testing.T) {
	primary, replica := databases(true)
	primary.owningSet().Queue.Remove(primary) // Its check is running.

	report(replica, passed)
	report(primary, passed, refused)

	expect(t, "the old primary", primary.State(), stateDown)
	expect(t, "the old replica", replica.State(), stateUp)
	expect(t, "still asked", primary.isAskedForRole, false)
}

func TestAReplacedPrimaryDoesNotCountAsFailedYet(t *testing.T) {
	primary, replica := databases(true)

	report(primary, refused)
	report(replica, passed)

	expect(t, "the excuse", evidence.SeverityOf(primary.Result()), evidence.SeverityStandby)
}

func TestOnlyANewRoleMakesTheOtherServersBeAsked(t *testing.T) {
	for result, want := range map[check.Result]bool{standby: true, refused: false, passed: false} {
		primary, replica := databases(true)

		report(primary, result)

		expect(t, fmt.Sprintf("asked after %+v", result), replica.isAskedForRole, want)
	}
}

func TestAReplacedPrimaryIsOnlyPresumedAStandbyUntilItSaysSo(t *testing.T) {
	for _, failure := range (results{refused, {Outcome: check.Fail, Cause: check.Verdict}}) {
		primary, replica := databases(true)

		report(primary, failure)
		report(replica, passed)
		expect(t, "presumed after a failure", primary.PresumesStandby(), true)

		report(primary, standby)
		expect(t, "presumed after naming its role", primary.PresumesStandby(), false)
	}
}
