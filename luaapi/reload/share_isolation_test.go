//go:build !mutate

package reload

import (
	"testing"
	"time"

	"luavs/internal/testkit/servertest"
)

// Here most directors check only one or two servers.
func TestShareADirectorDoesNotJudgeItsNetworkByASmallShare(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 10, sharedWeb, func(s *site) {
		for _, d := range s.lb {
			if d.group.Status().Checked == 0 {
				continue
			}
			for _, lost := range []string{"[12]", "[34]", "[56]"} {
				s.respond(d.name+":"+lost, "timeout")
				s.expectOnlyTable(5*time.Second, allSix)
				d.expectReport("CutOff:false")

				s.respond("*", healthy)
				s.expectOnlyTable(5*time.Second, allSix)
			}
			s.respond(d.name+":*", "timeout")
			s.expectOnlyTable(10*time.Second, allSix)
			d.expectReport("Abstains:true CutOff:true")

			s.respond("*", healthy)
			s.expectOnlyTable(10*time.Second, allSix)
		}
		s.expectProbes(3 * 6)
	})
}

func TestShareADirectorWithoutAnyNetworkKeepsItsTable(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 4, sharedWeb, func(s *site) {
		s.respond("0:*", "timeout")
		s.etcd.Cut("0", true)
		s.expectOnlyTable(50*time.Second, allSix)
		s.lb[1].expectReport("director 0 left")

		s.etcd.Cut("0", false)
		s.expectOnlyTable(5*time.Minute, allSix)

		s.respond("*", healthy)
		s.expectOnlyTable(time.Minute, allSix)
		s.expectProbes(3 * 6)
	})
}

func TestShareDirectorsThatAreCutOffAbstain(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 3, sharedWeb, func(s *site) {
		s.respond("[01]:[1-5]", "timeout")
		s.expectOnlyTable(5*time.Minute, allSix)
		s.lb[2].expectReport("0 abstains")
		s.lb[1].expectReport("CutOff:true")

		s.respond("2:1", "refused")
		s.expectOnlyTable(verdictTime, "2 3 4 5 6")

		s.respond("*", healthy)
		s.expectOnlyTable(10*time.Second, allSix)
		s.lb[2].expectReport("Problems:[] ")
	})
}

func TestShareTakesOutMostServersIfTheyAreGone(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 5, sharedWeb, func(s *site) {
		s.respond("*:[1-5]", "timeout")
		s.expectTables(2*verdictTime, "6")

		s.forgetTables()
		s.expectOnlyTable(time.Minute, "6")
		s.expectProbes(3 * 6)
	})
}

func TestShareDividesTheChecks(t *testing.T) {
	servertest.Slow(t)
	onSite(t, 6, sharedWeb, func(s *site) {
		s.expectProbes(3 * 6)

		s.respond("*:2", "refused")
		s.lb[0].kill()
		s.expectOnlyTable(verdictTime, "1 3 4 5 6")

		s.lb[0].start()
		s.lb[0].expectReport("another director is called 0")
		s.expectOnlyTable(time.Minute, "1 3 4 5 6")
		s.expectProbes(3 * 6)

		for _, d := range s.lb {
			d.load(edit(sharedWeb, "rise", "per_director = true, rise"))
			s.expectOnlyTable(verdictTime, "1 3 4 5 6")
		}
		s.expectProbes(6 * 6)
	})
}
