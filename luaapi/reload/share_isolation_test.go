//go:build !race || extended

package reload

import (
	"testing"
	"time"
)

// Here most directors check only one or two servers.
func TestShareADirectorDoesNotJudgeItsNetworkByASmallShare(t *testing.T) {
	onSite(t, 10, sharedWeb, func(s *site) {
		for _, d := range s.lb {
			if d.set.options.Group.Status().Checked == 0 {
				continue
			}
			for _, lost := range []string{"[12]", "[34]", "[56]"} {
				s.answer(d.name+":"+lost, "timeout")
				s.only(5*time.Second, allSix)
				d.says("CutOff:false")
				s.answer("*", "")
				s.only(5*time.Second, allSix)
			}
			s.answer(d.name+":*", "timeout")
			s.only(10*time.Second, allSix)
			d.says("Abstains:true CutOff:true")
			s.answer("*", "")
			s.only(10*time.Second, allSix)
		}
		s.wantProbes(3 * 6)
	})
}

func TestShareADirectorWithoutAnyNetworkKeepsItsTable(t *testing.T) {
	onSite(t, 4, sharedWeb, func(s *site) {
		s.answer("0:*", "timeout")
		s.etcd.Cut("0", true)
		s.only(50*time.Second, allSix)
		s.lb[1].says("director 0 left")
		s.etcd.Cut("0", false)
		s.only(5*time.Minute, allSix)
		s.answer("*", "")
		s.only(time.Minute, allSix)
		s.wantProbes(3 * 6)
	})
}

func TestShareDirectorsThatAreCutOffAbstain(t *testing.T) {
	onSite(t, 3, sharedWeb, func(s *site) {
		s.answer("[01]:[1-5]", "timeout")
		s.only(5*time.Minute, allSix)
		s.lb[2].says("0 abstains")
		s.lb[1].says("CutOff:true")
		s.answer("2:1", "refused")
		s.only(byTheRules, "2 3 4 5 6")
		s.answer("*", "")
		s.only(10*time.Second, allSix)
		s.lb[2].says("Problems:[] ")
	})
}

func TestShareTakesOutMostServersIfTheyAreGone(t *testing.T) {
	onSite(t, 5, sharedWeb, func(s *site) {
		s.answer("*:[1-5]", "timeout")
		s.after(2*byTheRules, "6")
		s.forgetTables()
		s.only(time.Minute, "6")
		s.wantProbes(3 * 6)
	})
}
