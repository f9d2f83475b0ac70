package server

import (
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestAFailureInTheRegistryIsCombinedWithTheChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const listed = "consul lists it as failing"
		for name, tt := range map[string]struct {
			server                 *fixture
			state                  model.State
			reason                 string
			onlyRegistry, disputed bool
		}{
			"no checks":     {after(t, nil, failingInRegistry, withChecks(0)), model.StateDown, listed, true, false},
			"no result yet": {after(t, nil, failingInRegistry), model.StateUnknown, "", false, false},
			"assumed up":    {after(t, nil, failingInRegistry, initiallyUp), model.StateDown, listed, true, true},
			"checks pass":   {after(t, results(pass), failingInRegistry), model.StateDown, listed, true, true},
			"checks fail":   {after(t, results(fail), failingInRegistry), model.StateDown, "refused", false, false},
		} {
			expect(t, name+": state", tt.server.State(), tt.state)
			expect(t, name+": reason", tt.server.Reason(), tt.reason)
			expect(t, name+": fails only in the registry", tt.server.FailsOnlyInRegistry(), tt.onlyRegistry)
			expect(t, name+": disputed", tt.server.View(nil).Disputed, tt.disputed)
		}
	})
}

func TestANewResultOfTheRegistryNeedsOneUpdate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(pass))
		expect(t, "news before", f.HasRegistryNews(time.Now()), false)

		f.UpdateListing(declare(1, failingInRegistry), time.Now())
		expect(t, "news", f.HasRegistryNews(time.Now()), true)

		f.wait(0)
		expect(t, "news after an update", f.HasRegistryNews(time.Now()), false)
		expect(t, "change when its own check confirms the failure", f.report(fail).Any, true)
	})
}

func TestFailuresFromBeforeTheRegistryPassedAreNoAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := after(t, results(fail), failingInRegistry)

		f.list(registryPasses)
		expect(t, "answered", f.Answered(), false)

		f.report(fail)
		expect(t, "answered after a new run", f.Answered(), true)
	})
}

// starting returns a server that has just joined a running service, and that its registry lists as failing.
func starting(t *testing.T, options ...option) *fixture {
	f := newFixture(t, declare(1, append(options, failingInRegistry)...))
	f.BeginStartup(time.Now())
	f.AwaitRegistry(time.Now())
	f.wait(0)
	return f
}

func TestAStartingServerHasFailedAfterFiveMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := starting(t)
		deadline := time.Now().Add(5 * time.Minute)

		f.report(fail)
		expect(t, "state", f.State(), model.StateUnknown)
		expect(t, "reason", f.Reason(), "starting; consul has not found it healthy yet")
		expect(t, "weight", f.Destination().Weight, 0)
		expect(t, "news before the deadline", f.HasRegistryNews(deadline.Add(-time.Second)), false)
		expect(t, "news at the deadline", f.HasRegistryNews(deadline), true)

		f.wait(time.Until(deadline))
		expect(t, "state at the deadline", f.State(), model.StateDown)
	})
}

func TestAStartingServerIsUpOnceRegistryAndChecksPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := starting(t)
		f.report(fail)

		f.list(registryPasses)
		expect(t, "reason", f.Reason(), "starting; its checks have to pass first")

		f.report(pass)
		expect(t, "state", f.State(), model.StateUp)
		expect(t, "weight", f.Destination().Weight, 100)
	})
}

func TestAStartingServerWhoseChecksAlreadyPassNeedsOnlyTheRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := starting(t)
		f.report(pass)

		f.list(registryPasses)

		expect(t, "state", f.State(), model.StateUp)
	})
}

func TestAStandbyDoesNotWaitForItsRegistry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := starting(t)
		f.report(standby)
		expect(t, "has another role", f.HasOtherRole(), true)
	})
}

func TestARestartDoesNotProlongTheTimeToStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved := starting(t).Saved(nil)
		time.Sleep(4 * time.Minute)
		f := newFixture(t, declare(1, failingInRegistry))

		f.RestoreSettings(&saved, time.Now())

		f.report(fail)
		expect(t, "state after 4 minutes", f.State(), model.StateUnknown)
		f.wait(time.Minute)
		expect(t, "state after 5 minutes", f.State(), model.StateDown)
	})
}
