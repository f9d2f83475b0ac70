//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/engine/control/request"
)

func TestShareADirectorThatWasAwayDoesNotUndoLaterOrders(t *testing.T) {
	for _, loss := range []string{"restored", "emptied"} {
		t.Run(loss, func(t *testing.T) {
			onSite(t, 2, slowlyCheckedWeb, func(s *site) {
				restore := s.etcd.Snapshot()
				s.lb[0].maintain(1)
				s.lb[0].resume(1)
				s.expectTables(time.Second, allSix)

				s.lb[0].stop()
				s.lb[1].maintain(1)
				time.Sleep(time.Second)
				s.etcd.Cut("1", true)
				restore()
				if loss == "emptied" {
					s.etcd.Empty()
				}
				s.lb[0].start()
				time.Sleep(time.Minute)
				s.forgetTables()
				s.etcd.Cut("1", false)
				s.expectOnlyTable(time.Minute, "2 3 4 5 6")
			})
		})
	}
}

func TestShareAResumeCancelsOnlyWhatItHasSeen(t *testing.T) {
	for name, back := range map[string][]string{"resume first": {"0", "1"}, "maintenance first": {"1", "0"}} {
		t.Run(name, func(t *testing.T) {
			onSite(t, 3, uncheckedWeb, func(s *site) {
				s.lb[1].maintain(1)
				s.lb[1].drain(2)
				s.lb[1].drain(3)
				time.Sleep(time.Second)
				s.etcd.Cut("0", true)
				s.etcd.Cut("1", true)
				time.Sleep(time.Minute)
				for server := 1; server <= 3; server++ {
					s.lb[0].resume(server)
				}
				// This repeats the command that the other director has resumed.
				s.lb[1].maintain(1)
				s.lb[1].maintain(2)
				for _, director := range back {
					s.etcd.Cut(director, false)
					time.Sleep(time.Minute)
				}
				s.expectTables(0, "3 4 5 6")
				s.expectNoWrites()
			})
		})
	}
}

func TestShareAStoredDrainWithoutAnOwnerHoldsUntilItIsResumed(t *testing.T) {
	onSite(t, 2, idleWeb, func(s *site) {
		s.lb[0].stop()
		s.lb[1].stop()
		s.writeToEtcd("orders/tcp%2010.0.0.1:80/10.1.0.1:80/mark", `{"value":{"do":"maintenance","by":"maria on old"},"by":"old"}`)

		s.lb[0].start()
		s.lb[1].start()
		s.expectTables(time.Minute, withoutFirst)

		s.lb[1].command(request.Command{Do: request.DoResume, Server: address(1)})
		s.expectTables(time.Minute, allSix)

		s.lb[0].stop()
		s.lb[0].start()
		s.forgetTables()
		s.expectOnlyTable(time.Minute, allSix)
	})
}

func TestShareKeepsOrdersThatOnlyOneDirectorDiscardedDuringAnOutage(t *testing.T) {
	onSite(t, 2, uncheckedWeb, func(s *site) {
		s.lb[0].maintain(1)
		time.Sleep(time.Second)
		s.etcd.Cut("0", true)
		s.etcd.Cut("1", true)
		s.lb[0].load(edit(uncheckedWeb, `real_server "10.1.0.1:80",`, ""))
		time.Sleep(time.Minute)
		s.lb[0].load(uncheckedWeb)
		time.Sleep(time.Minute)
		s.etcd.Cut("0", false)
		time.Sleep(5 * time.Second)
		s.etcd.Cut("1", false)
		s.expectTables(time.Minute, "2 3 4 5 6")
	})
}
