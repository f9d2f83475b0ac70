//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/internal/testkit/servertest"
)

// These tests simulate many minutes. TestShareRunsAHandlerOnce and those in share_leadership_test.go run under the race
// detector.

func TestShareSendsAMessageOnce(t *testing.T) {
	servertest.Slow(t)
	const notifier = `local tell = notify.call { function(m) did(m.subject) end }
		on("drained", function() tell "drained" end)`
	onSite(t, 3, slowlyCheckedWeb+notifier, func(s *site) {
		s.lb[0].drain(6)
		s.expectActions(2*time.Minute, ". drained")

		s.respond("*:1", "refused")
		sender := s.expectActions(2*time.Minute, "[^,]* down: refused")

		sender.kill()
		s.expectActions(2*time.Minute, "")

		s.respond("*:1", healthy)
		s.expectActions(2*time.Minute, ". Resolved[^,]*")

		s.etcd.Stop(true)
		s.respond("*:2", "refused")
		s.expectActions(2*time.Minute, "[^,]* down: refused,[^,]* down: refused")

		s.etcd.Stop(false)
		s.expectActions(2*time.Minute, "")
	})
}

func TestShareRunsARemedyOnceAndCountsItsRunsForAll(t *testing.T) {
	servertest.Slow(t)
	const remedies = `on("down", remedy { once = true, max = 3, function(ev, token) did(token > 0) end })
		on("down", remedy { once = false, max = 1, function() sleep(1); did("each") end })`
	onSite(t, 3, firstCheckedWeb+remedies, func(s *site) {
		s.respond("*:1", "refused")
		first := s.expectActions(10*time.Second, ". true(, . each){3}")

		first.kill()
		s.expectActions(45*time.Second, "")
		second := s.expectActions(20*time.Second, ". true")

		second.kill()
		// A fourth run would come seven minutes after the first.
		s.expectActions(8*time.Minute, ". true")
	})
}

func TestShareSaysThatARemedyWaitsForEtcd(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, firstCheckedWeb+`on("down", remedy { once = true, max = 1, function() did "ran" end })`, func(s *site) {
		s.etcd.Stop(true)
		s.respond("*:1", "refused")
		s.expectActions(time.Minute, "")
		for _, d := range s.lb {
			d.expectReport("has a remedy pending: " + cluster.ErrAlone.Error())
		}

		s.etcd.Stop(false)
		s.expectActions(time.Minute, ". ran")
	})
}

func TestShareCountsTheRunsOfARemedyByAnotherClock(t *testing.T) {
	servertest.Slow(t)
	const script = `on("down", remedy { once = true, max = 2, backoff = "5m", function() did "ran" end })
		leader.run("behind", function()
		  local now = os.time() - 3600
		  local record = { runs = { now }, rest_until = now + 300, expires = now + 3600 }
		  store.set("remedy once/1/10.1.0.1:80", record, { ttl = 3600 })
		end)`
	onSite(t, 2, withLongLease(firstCheckedWeb)+script, func(s *site) {
		s.respond("*:1", "refused")
		s.expectActions(4*time.Minute, "")
		s.expectActions(30*time.Minute, ". ran")
	})
}

func TestARemedyWithoutOnceRunsOnTheLeaderOrElseOnEachDirector(t *testing.T) {
	servertest.Slow(t)
	policy := firstCheckedWeb + `on("down", remedy { max = 2, backoff = "2m", function(ev) did(ev.attempt) end })`
	onSite(t, 2, policy, func(s *site) {
		s.respond("*:1", "refused")
		s.expectActions(time.Minute, ". 1")

		s.etcd.Stop(true)
		s.expectActions(3*time.Minute, ". 2, . 2")
	})
}

func TestShareTellsARemedyOfTheGraceOfAnotherDirectorsDrain(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, firstCheckedWeb+`on("down", remedy { once = false, max = 1, function() did "ran" end })`, func(s *site) {
		s.expectTables(5*time.Second, allSix)

		s.lb[0].command(request.Command{Do: request.DoDrain, Server: address(1), Grace: "5m"})
		s.respond("*:1", "refused")
		s.expectActions(time.Minute, "")

		s.lb[0].resume(1)
		s.expectActions(4*time.Minute, "")
		s.expectActions(2*time.Minute, ". ran, . ran")
	})
}

// The director that sees the failure first would win an election that only the remedy holds.
func TestARemedyWithoutOnceRunsWhereItsVirtualServerIsInCharge(t *testing.T) {
	servertest.Slow(t)
	policy := firstCheckedWeb + `on("down", remedy { max = 1, function() did(web.in_charge) end })
		on("drained", function() did(web.in_charge) end)`
	onSite(t, 2, firstCheckedWeb, func(s *site) {
		s.lb[0].load(policy)
		s.lb[0].drain(6)
		s.expectActions(10*time.Second, "0 true")
		s.lb[1].load(policy)

		s.respond("1:1", "refused")
		s.expectActions(10*time.Second, "")

		s.respond("*:1", "refused")
		s.expectActions(time.Minute, "0 true")
	})
}

func TestARemedyWithoutOnceFinishesWithoutEtcd(t *testing.T) {
	servertest.Slow(t)
	const remedy = `on("down", remedy { max = 1, function() did "stop"; sleep "2m"; did "start" end })`
	onSite(t, 1, firstCheckedWeb+remedy, func(s *site) {
		s.respond("*:1", "refused")
		s.expectActions(10*time.Second, "0 stop")

		s.etcd.Stop(true)
		s.expectActions(3*time.Minute, "0 start")
	})
}
