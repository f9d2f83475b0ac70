package daemon

import (
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// These tests delete an alert from the policy of one director at a time.

func TestABackupThatLacksAnAlertDoesNotResolveIt(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.startSurge()
		backup := s.directors[1]

		backup.edit(sharingPair + policyWithoutAlert)
		advance(time.Minute)
		backup.edit(sharingPair + surgePolicy)
		advance(10 * time.Second)
		s.directors[0].crash()
		advance(3 * time.Minute)

		s.expectPages("problem")
	})
}

// A rollback or a rolling edit moves the VIP away, and changes the former master before the new one has its own figures.
func TestANewMasterKeepsAnAlertThatTheBackupDeletes(t *testing.T) {
	servertest.Slow(t)
	for link, declarations := range map[string]string{"peers": sharingPair, "etcd": pairVRRP + etcdShare} {
		byRestart := func(all []*pagingDirector) {
			all[0].stop()
			all[0].write(declarations + policyWithoutAlert)
			startAfter(10*time.Second, all[0])
		}
		byReload := func(all []*pagingDirector) {
			all[0].stop()
			startAfter(10*time.Second, all[0])
			advance(10 * time.Second)
			all[0].edit(declarations + policyWithoutAlert)
		}
		for way, deleteAlert := range map[string]func([]*pagingDirector){"restart": byRestart, "reload": byReload} {
			for _, state := range []string{"pending", "firing"} {
				t.Run(link+"/"+way+"/"+state, func(t *testing.T) {
					withPagingSite(t, declarations, func(s *pagingSite) {
						s.playStory(pagingStories[state], disturbance{happen: deleteAlert})
					})
				})
			}
		}
	}
}

func TestAnAlertThatAPairDeletesAndDeclaresAgainBeginsAnew(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		s.startSurge()

		for _, policy := range []string{policyWithoutAlert, surgePolicy} {
			for _, d := range s.directors {
				d.edit(sharingPair + policy)
			}
			advance(10 * time.Second)
		}
		advance(time.Minute)
		s.expectPages("problem resolved")

		advance(surgeWait)
		s.expectPages("problem resolved problem")
	})
}

func TestADirectorThatMissedTheDeletionDoesNotPageAgain(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		former, master := s.directors[0], s.directors[1]
		s.startSurge()
		former.crash()
		advance(time.Minute)
		s.hasSurge.Store(false)
		for _, policy := range []string{policyWithoutAlert, surgePolicy} {
			master.edit(sharingPair + policy)
			advance(15 * time.Second)
		}

		former.start()
		master.stop()
		advance(2 * pageDelay)

		s.expectPages("problem resolved")
	})
}

func TestADeletionDoesNotResolveAPageThatItsDirectorNeverSaw(t *testing.T) {
	servertest.Slow(t)
	withPagingSite(t, sharingPair, func(s *pagingSite) {
		master, backup := s.directors[0], s.directors[1]
		s.hasSurge.Store(true)
		advance(surgeWait / 2)
		s.peers.Cut(backup.ip, true)
		advance(surgeWait)
		backup.edit(sharingPair + policyWithoutAlert)
		advance(5 * time.Second)
		backup.edit(sharingPair + surgePolicy)

		master.stop()
		s.peers.Cut(backup.ip, false)
		master.start()
		advance(2 * pageDelay)

		s.expectPages("problem")
	})
}
