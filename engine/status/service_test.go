package status

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
)

func TestAStatusOmitsWhatIsAsDeclared(t *testing.T) {
	v, srv := healthyView()
	srv.Checks = []model.CheckView{{ID: "tcp", Label: "tcp"}}

	s := Reading{View: v}.Status()

	expect(t, "keep", s.Keep, "")
	expect(t, "guest", s.Members[0].Guest, false)
	expect(t, "the declared weight", s.Servers[0].DeclaredWeight, nil)
	expect(t, "the mark", s.Servers[0].AdminState, nil)
	expect(t, "no checks", s.Servers[0].NoChecks, false)
	expect(t, "the label", s.Servers[0].Checks[0].DisplayName, "")
}

func TestASuspectHasWeightZeroAndLastsAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for age, isLasting := range map[time.Duration]bool{time.Minute: false, time.Minute + time.Second: true} {
			v, srv := healthyView()
			srv.Suspect.Since = time.Now().Add(-age)
			v.Suspects = []netip.AddrPort{srv.Destination.Addr}

			s := OfService(v)

			want := &SuspectStatus{Since: srv.Suspect.Since, Weight: 10, Lasting: isLasting}
			expect(t, "the suspicion", s.Servers[0].Suspect, want)
			expect(t, "the weight", s.Members[0].Weight, 0)
		}
	})
}
