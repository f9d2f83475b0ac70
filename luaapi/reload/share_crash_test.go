//go:build !mutate

package reload

import (
	"fmt"
	"testing"
	"time"

	"luavs/engine/model/problem"
)

// expectMissing waits until leases have expired, and checks which directors count as crashed.
func (d *director) expectMissing(want string) {
	d.Helper()
	time.Sleep(30 * time.Second)
	if got := fmt.Sprint(d.group.Status().Missing); got != want {
		d.Fatalf("director %s misses %s, want %s", d.name, got, want)
	}
}

func TestShareReportsACrashButNoCleanStop(t *testing.T) {
	onSite(t, 3, uncheckedWeb, func(s *site) {
		s.lb[1].stop()
		s.lb[0].expectMissing("[]")

		s.lb[2].kill()
		s.lb[0].expectMissing("[2]")

		// A director that was away learns of the crash too.
		s.lb[1].start()
		s.lb[1].expectMissing("[2]")

		expect(s, "forgot a running director", s.lb[1].group.ForgetDirector("0"), false)
		expect(s, "forgot a missing director", s.lb[1].group.ForgetDirector("2"), true)
		s.lb[0].expectMissing("[]")
		s.expectNoWrites()
	})
}

func TestAClusterReportsItsProblems(t *testing.T) {
	onSite(t, 3, sharedWeb, func(s *site) {
		s.respond("0:[1-5]", "timeout")
		s.expectOnlyTable(20*time.Second, allSix)
		s.lb[0].expectProblemsAfter(0, problem.ClusterDisagrees, problem.CutOff)
		s.lb[1].expectProblemsAfter(0, problem.ClusterDisagrees)

		s.respond("*", healthy)
		s.etcd.Cut("0", true)
		s.expectOnlyTable(30*time.Second, allSix)
		s.lb[0].expectProblemsAfter(0, problem.ClusterUnreachable)
		s.lb[1].expectProblemsAfter(0, problem.DirectorGone)
	})
}
