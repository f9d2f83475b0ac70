//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// These tests simulate up to an hour.

func TestShareDrainIsUnknownAfterADirectorHasLeft(t *testing.T) {
	servertest.Slow(t)
	const left = "2 has recently left"
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[1].stop()
		s.lb[2].kill()
		time.Sleep(time.Minute)
		// This director has not seen the other one leave.
		s.lb[1].start()
		s.lb[0].drain(1)
		s.lb[0].expectDrainOfFirst(time.Minute, "", left)
		s.lb[1].expectDrainOfFirst(0, "", left)
		s.lb[1].expectDrainOfFirst(10*time.Minute, "", "")

		s.lb[2].start()
		s.lb[0].expectDrainOfFirst(time.Minute, "", "")

		s.lb[2].stop()
		s.lb[0].expectDrainOfFirst(time.Second, "", left)

		s.writeToEtcd("witnesses/2", "")
		s.lb[0].expectDrainOfFirst(time.Second, "", "")
	})
}

func TestShareARestoreDoesNotBringBackDeletedValues(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, idleWeb, func(s *site) {
		run := func(code string) {
			s.lb[0].load(idleWeb + onReload(code))
			time.Sleep(10 * time.Second)
		}
		run(`store.set("a", 1); store.set("b", 1); store.set("c", 1)`)
		restore := s.etcd.Snapshot()
		run(`store.delete("a")`)
		time.Sleep(untilDeletionsAreForgotten)
		run(`store.delete("b"); store.set("c", 2)`)
		restore()
		time.Sleep(3 * time.Minute)
		run(`did(table.concat(store.keys()) .. store.get("c"))`)
		s.expectActions(0, "0 c2")
	})
}

func TestShareADirectorThatWasAwayDoesNotReviveDiscardedOrders(t *testing.T) {
	servertest.Slow(t)
	for removed, policy := range map[string]string{
		"servers":        edit(slowlyCheckedWeb, `real_server "10.1.0.1:80", real_server "10.1.0.2:80",`, ""),
		"virtual server": shareCluster,
	} {
		for _, absence := range []time.Duration{time.Second, time.Minute} {
			t.Run(removed+"/"+absence.String(), func(t *testing.T) {
				onSite(t, 2, slowlyCheckedWeb, func(s *site) {
					s.lb[0].maintain(1)
					s.lb[0].setWeight(2, 0)
					s.expectTables(time.Second, "3 4 5 6")
					if removed == "virtual server" {
						s.lb[0].add(7)
						s.expectTables(5*time.Second, "3 4 5 6 7")

						absence += 10 * time.Minute // Until then, it keeps its commands.
					}
					s.lb[1].stop()
					s.lb[0].load(policy)
					time.Sleep(absence)
					s.lb[0].load(slowlyCheckedWeb)
					s.expectTables(time.Minute, allSix)

					s.lb[1].start()
					s.expectTables(time.Minute, allSix)
					s.expectNoWrites()
				})
			})
		}
	}
}

func TestShareADirectorThatWasAwayKeepsTheOrdersForItsOlderPolicy(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 2, slowlyCheckedWeb, func(s *site) {
		s.lb[0].maintain(1)
		s.lb[0].setWeight(2, 5)
		s.lb[0].add(7)
		time.Sleep(time.Second)
		s.lb[1].stop()
		s.lb[0].load(edit(slowlyCheckedWeb,
			`"10.1.0.1:80", real_server "10.1.0.2:80"`, `"10.1.0.7:80", real_server "10.1.0.2:80" { weight = 3 }`))
		time.Sleep(time.Minute)
		s.lb[1].start()
		s.lb[1].expectTable(time.Minute, "2=5 3 4 5 6 7")
	})
}

func TestShareSurvivesARestoredSnapshot(t *testing.T) {
	servertest.Slow(t)
	outages := map[string]func(*site){
		"revision goes back":     func(*site) {},
		"revision has caught up": func(s *site) { s.etcd.Advance(10_000) },
		"directors restart": func(s *site) {
			s.etcd.Advance(10_000)
			for _, d := range s.lb {
				d.restart()
			}
		},
	}
	laterCommands := map[string]struct {
		give func(*site)
		want string
	}{
		"resumed": {want: allSix, give: func(s *site) { s.lb[0].resume(1) }},
		"new keys": {want: "3 4 5 6 7", give: func(s *site) {
			s.lb[0].maintain(2)
			s.lb[1].add(7)
		}},
	}
	for name, duringOutage := range outages {
		for changes, test := range laterCommands {
			t.Run(name+"/"+changes, func(t *testing.T) {
				onSite(t, 2, idleWeb, func(s *site) {
					s.lb[0].maintain(1)
					s.expectTables(10*time.Second, "2 3 4 5 6")

					restore := s.etcd.Snapshot()
					test.give(s)
					s.expectTables(time.Second, test.want)

					s.etcd.Stop(true)
					restore()
					duringOutage(s)
					s.forgetTables()
					s.etcd.Stop(false)
					s.expectOnlyTable(3*time.Minute, test.want)
					s.lb[1].expectReport("etcd was restored")

					s.lb[0].stop()
					s.lb[0].deleteState()
					s.lb[0].start()
					s.expectTables(time.Second, test.want)
					s.expectNoWrites()
				})
			})
		}
	}
}

func TestShareTakesOverEarlierOrdersAndEndsThemWithTheLastServer(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 3, unsharedIdleWeb, func(s *site) {
		s.lb[1].drain(1)
		s.lb[2].setWeight(2, 5)
		for _, d := range s.lb {
			d.load(idleWeb)
			s.expectNoWrites()
		}
		s.expectTables(0, "2=5 3 4 5 6")

		// The commands hold on each director until its own policy makes them obsolete.
		changed := edit(idleWeb, `"10.1.0.1:80", real_server "10.1.0.2:80"`, `"10.1.0.2:80" { weight = 3 }`)
		for _, d := range s.lb {
			d.expectTable(0, "2=5 3 4 5 6")

			d.load(changed)
			s.expectNoWrites()
			d.expectTable(0, "2=3 3 4 5 6")
		}

		for _, d := range s.lb {
			d.load(idleWeb)
			s.expectNoWrites()
			d.expectTable(0, allSix)
		}
	})
}

func TestADirectorThatStaysStoppedIsAProblem(t *testing.T) {
	servertest.Slow(t)
	for name, policy := range map[string]string{"etcd": idleWeb, "peers": idlePair} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 2, policy, func(s *site) {
				s.lb[1].stop()
				s.lb[0].expectProblemsAfter(14 * time.Minute)

				s.lb[0].restart()
				s.lb[0].expectProblemsAfter(2*time.Minute, problem.DirectorStopped)

				s.lb[1].start()
				s.lb[0].expectProblemsAfter(30 * time.Second)
			})
		})
	}
}

func TestAClusterCanForgetAStoppedDirector(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 3, idleWeb, func(s *site) {
		s.lb[2].stop()
		s.lb[0].expectProblemsAfter(16*time.Minute, problem.DirectorStopped)

		s.lb[1].group.ForgetDirector("2")
		s.lb[0].expectProblemsAfter(30 * time.Second)
		s.expectNoWrites()
	})
}
