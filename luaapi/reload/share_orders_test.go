//go:build !mutate

package reload

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/control/request"
)

func TestShareOrdersHoldEverywhere(t *testing.T) {
	onSite(t, 5, withLongLease(sharedWeb), func(s *site) {
		s.lb[0].drain(1)
		s.lb[1].maintain(2)
		s.lb[2].setWeight(3, 5)
		s.lb[3].submit(request.Command{Do: request.DoAdd, Server: address(7), Weight: new(2)}.From(operator))
		s.expectTables(2*time.Second, "3=5 4 5 6 7=2")
		s.lb[4].expectReport("draining, by maria on 0")
		s.lb[4].expectReport("maintenance, by maria on 1")
		s.lb[4].expectReport("weight changed, by maria on 2")
		s.lb[4].expectReport("added, by maria on 3")

		s.lb[4].resume(1)
		s.lb[4].setWeight(3, 1)
		s.lb[4].remove(7)
		s.expectTables(time.Second, "1 3 4 5 6")
		s.lb[0].expectReport("resumed, by maria on 4")

		s.forgetTables()
		s.etcd.Empty()
		s.expectOnlyTable(time.Minute, "1 3 4 5 6")

		s.lb[0].stop()
		s.lb[0].deleteState()
		must(s, s.lb[0].Flush())
		s.lb[0].start()
		s.expectTables(time.Second, "1 3 4 5 6")
		s.expectNoWrites()
	})
}

func TestShareCommandsFollowANewAddressOnOneDirectorAfterAnother(t *testing.T) {
	before := edit(idleWeb, `"10.0.0.1:80" {`, `"10.0.0.1:80" { name = "web",`)
	onSite(t, 2, before, func(s *site) {
		s.lb[0].drain(1)
		s.lb[0].drain(2)
		s.expectTables(time.Second, "3 4 5 6")

		s.lb[0].load(renumbered(before))
		s.expectTables(time.Second, "3 4 5 6")
		s.lb[0].resume(2)
		s.lb[1].expectTable(time.Second, "3 4 5 6")
		s.lb[1].load(renumbered(before))

		s.expectTables(time.Second, withoutFirst)
	})
}

func TestShareADirectorCatchesUpBeforeItActs(t *testing.T) {
	policy := idleWeb + `on("start", function() did(store.get("colour")) end)`
	onSite(t, 3, policy, func(s *site) {
		s.lb[0].drain(1)
		s.lb[0].add(7)
		s.takeActions(time.Second)
		s.lb[0].stop()
		s.lb[1].resume(1)
		s.lb[1].remove(7)
		s.lb[1].add(8)
		s.lb[1].drain(8)
		s.lb[1].load(policy + `on("reload", function() store.set("colour", "blue"); web.servers[2]:drain() end)`)
		s.expectTables(time.Minute, "1 3 4 5 6")

		s.forgetTables()
		must(s, s.lb[0].Flush())
		s.lb[0].start()
		s.expectOnlyTable(time.Second, "1 3 4 5 6")
		s.lb[0].expectReport("by the policy on 1")
		s.expectActions(0, "0 blue")
	})
}

func TestShareOrdersWithoutEtcdWaitAndYield(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.etcd.Cut("0", true)
		s.lb[0].drain(1)
		s.lb[0].setWeight(2, 5)
		s.lb[1].setWeight(2, 7)
		s.lb[1].expectTable(time.Minute, "1 2=7 3 4 5 6")
		s.lb[2].expectTable(0, "1 2=7 3 4 5 6")

		s.lb[0].restart()
		s.lb[0].expectTable(time.Minute, "2=5 3 4 5 6")

		s.etcd.Cut("0", false)
		s.expectTables(5*time.Second, "2=7 3 4 5 6")
	})
}

func TestShareTellsOfOrdersThatDoNotFit(t *testing.T) {
	nat := withLongLease(shareCluster) + webWith(slowProbeCheck+`forward = "nat",`)
	directRouting := edit(nat, `"nat"`, `"dr"`)
	onSite(t, 2, withLongLease(slowlyCheckedWeb), func(s *site) {
		s.lb[1].load(edit(directRouting, `"10.1.0.2:80"`, `"10.1.0.2:80" { weight = 3 }`))
		s.lb[0].load(nat + onReload(`web:add "10.1.0.7:81"`))
		s.lb[0].setWeight(2, 5)
		s.lb[1].expectTable(time.Minute, "1 2=3 3 4 5 6")
		s.lb[1].expectReport("weight 5 replaces a declared weight of 1, which is 3 here")
		s.lb[1].expectReport("10.1.0.7:81")
		s.expectNoWrites()

		s.lb[1].load(nat)
		s.expectTables(time.Minute, "1 2=5 3 4 5 6 7")
	})
}

func TestShareValues(t *testing.T) {
	onSite(t, 2, idleWeb, func(s *site) {
		run := func(on int, code string) {
			s.lb[on].load(idleWeb + onReload(code))
			time.Sleep(time.Second)
		}
		const show = `did(table.concat(store.keys()) .. store.set_by("c"))`
		run(0, `store.set("a", 1); store.set("c", "<")`)
		s.lb[1].stop()
		run(0, `store.delete("a"); store.set("b", 2, { ttl = "1m" })`)
		time.Sleep(50 * time.Second)
		s.lb[1].start()
		run(1, show)
		s.expectActions(10*time.Second, "1 bc0")

		run(1, show)
		s.expectActions(0, "1 c0")
	})
}

// A leaderWatch follows the tokens that the leaders of a site pass to did.
type leaderWatch struct {
	*site
	token int
}

// expectElections watches for 20 seconds, and returns the last director that has acted as the leader, if any. Tokens
// must never decrease, and no two directors may use the same one.
func (w *leaderWatch) expectElections(want int) (leader *director) {
	w.Helper()
	elections := 0
	for _, action := range w.takeActions(20 * time.Second) {
		var number, token int
		_, err := fmt.Sscan(action, &number, &token)
		must(w, err)
		isOtherDirector := leader != nil && leader != w.lb[number]
		switch {
		case token > w.token:
			elections++
		case token < w.token, isOtherDirector:
			w.Fatalf("director %d has acted with token %d, want one above %d", number, token, w.token)
		}
		leader = w.lb[number]
		w.token = token
	}
	if elections != want {
		w.Fatalf("got %d elections, want %d", elections, want)
	}
	return leader
}

func TestShareHasOneLeaderAtATime(t *testing.T) {
	policy := uncheckedWeb + `leader.run("dns", function(token) while true do did(token); sleep "100ms" end end)`
	onSite(t, 3, policy, func(s *site) {
		watch := &leaderWatch{site: s}
		first := watch.expectElections(1)

		first.load(policy)
		first = watch.expectElections(0)

		s.etcd.Cut(first.name, true)
		second := watch.expectElections(1)

		second.load(uncheckedWeb)
		third := watch.expectElections(1)

		// The only remaining candidate has lost its lease, and must not lead.
		third.kill()
		watch.expectElections(0)
		s.expectActions(time.Minute, "")

		s.etcd.Cut(first.name, false)
		watch.expectElections(1)
	})
}

func TestShareRunsAHandlerOnce(t *testing.T) {
	const handler = `on("down", function()
		local _, result = leader.run("dns", function() sleep(1); return "ran" end)
		did(result)
	end)`
	onSite(t, 2, slowlyCheckedWeb+handler, func(s *site) {
		s.respond("*:1", "refused")
		s.expectActions(time.Minute, "(0 1 leads dns, 1|1 0 leads dns, 0) ran")

		s.etcd.Stop(true)
		s.respond("*:2", "refused")
		s.expectActions(time.Minute, ". no leader is known without etcd, . no leader .*")
	})
}

func TestALoneDirectorLeadsUntilItShares(t *testing.T) {
	const job = `leader.run("dns", did)`
	onSite(t, 2, unsharedIdleWeb+job, func(s *site) {
		s.expectActions(time.Minute, ". 0, . 0")

		s.loadEverywhere(uncheckedWeb + job)
		s.expectActions(time.Minute, ". [1-9][0-9]*")
	})
}
