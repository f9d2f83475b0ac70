package reload

import (
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

// patchJob takes a minute for each server.
const patchJob = `nightly(roll { service = web, timeout = "2m", function(rs) step(rs.name) sleep "1m" end })`

func TestARollOfAnOldVersionKeepsItsLease(t *testing.T) {
	const afterEdit = `
		local restart = roll { service = web, function(rs) step("restart-" .. rs.name) end }
		on("reload", function() after("10s", restart) end)
		on("problem", function() step "problem" end)`
	withEditedPolicy(t, withGrace, patchJob+afterEdit, func(p *editedPolicy) {
		p.runNightly()
		pass(10 * time.Second)

		p.edit()

		p.expectStepsAfter(5*time.Minute, "a1 b1 c1 restart-a2 restart-b2 restart-c2")
	})
}

// notesReturn records when a server is up again after the edit.
const notesReturn = `
	on("up", function(ev) if store.get "edited" then step("up-" .. ev.server.name) end end)
	on("reload", function() store.set("edited", true) end)`

func TestARollThatOutlastsTheGraceLeavesItsServerOutForItsTimeout(t *testing.T) {
	withEditedPolicy(t, `limits { reload_grace = "30s" }`, patchJob+notesReturn, func(p *editedPolicy) {
		p.runNightly()
		pass(10 * time.Second)

		p.edit()

		p.expectStepsAfter(145*time.Second, "a1")
		p.expectStepsAfter(10*time.Second, "a1 up-a2")
	})
}

func TestACancelledRollOfAnOldVersionLeavesItsServerOut(t *testing.T) {
	withEditedPolicy(t, withGrace, patchJob+notesReturn, func(p *editedPolicy) {
		p.runNightly()
		pass(10 * time.Second)
		p.edit()

		p.cancelNightly()

		p.expectStepsAfter(5*time.Minute, "a1")
	})
}

// secondJob defines a function that runs another roll, and records its failure.
const secondJob = `
	local restart = roll { service = web, function(rs) step("restart-" .. rs.name) end }
	local function second() if not pcall(restart) then step "failed" end end
`

func (p *editedPolicy) cancelNightly() {
	_, err := p.engine.CancelWork(p.t.Context(), request.Job{Name: "nightly"})
	expect(p.t, "error", err, nil)
}

func TestAWaitingRollFailsIfTheUpdateBeforeItIsCutOff(t *testing.T) {
	const code = patchJob + secondJob + `on("reload", function() spawn(second) end)`
	for name, interrupt := range map[string]func(*editedPolicy){
		"cancelled":        (*editedPolicy).cancelNightly,
		"end of the grace": (*editedPolicy).idle,
	} {
		t.Run(name, func(t *testing.T) {
			withEditedPolicy(t, `limits { reload_grace = "30s" }`, code, func(p *editedPolicy) {
				p.runNightly()
				pass(10 * time.Second)
				p.edit()
				pass(10 * time.Second)

				interrupt(p)

				p.expectStepsAfter(5*time.Minute, "a1 failed2")
			})
		})
	}
}

func TestALaterRollWaitsForTheTimeoutOfACancelledUpdate(t *testing.T) {
	withEditedPolicy(t, withoutGrace, patchJob, func(p *editedPolicy) {
		p.runNightly()
		pass(30 * time.Second)
		p.cancelNightly()
		pass(time.Minute)

		p.runNightly()

		p.expectStepsAfter(55*time.Second, "a1")
		p.expectStepsAfter(10*time.Second, "a1 a1")
	})
}

func TestACancelledRollKeepsTheReasonOfItsDrain(t *testing.T) {
	const showReason = ` after("1m", function() step(web.servers[1].reason) end)`
	withEditedPolicy(t, withoutGrace, patchJob+showReason, func(p *editedPolicy) {
		p.runNightly()
		pass(10 * time.Second)

		p.cancelNightly()

		p.expectStepsAfter(time.Minute, "a1 rolling update1")
	})
}

func TestAWaitingRollFailsAtAStop(t *testing.T) {
	withEditedPolicy(t, withGrace, patchJob+secondJob+`after("2m", second)`, func(p *editedPolicy) {
		p.runNightly()
		pass(150 * time.Second)

		p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})

		p.expectStepsAfter(time.Minute, "a1 b1 c1 failed1")
	})
}

func TestARollBeginsNoFurtherServerDuringAStop(t *testing.T) {
	withEditedPolicy(t, withGrace, patchJob, func(p *editedPolicy) {
		p.runNightly()
		pass(30 * time.Second)

		p.engine.FinishWork(p.t.Context(), model.BeforeExit, func() {})

		p.expectStepsAfter(time.Second, "a1")
		p.expectLeftOut(false, "")
		p.reboot()
		p.expectWarning("b and the servers after it were not updated")
	})
}
