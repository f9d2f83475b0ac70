package rotation

import (
	"testing"
	"time"

	"luavs/internal/testkit/ipvstest"
)

func TestNewWeightsWaitForSomeRoundsOfWRR(t *testing.T) {
	const (
		present  = "1=100 2=100 3=100 4=0"
		moderate = "1=100 2=100 3=51 4=0"
		noWait   = 0
	)
	rate := func(n uint64) func(*Service) { return func(s *Service) { s.Actual.Stats.ConnectionRate = n } }
	sticky := func(s *Service) { s.Decl.Spec.Persistence, s.Actual.Persistence = time.Minute, time.Minute }
	wlc := func(s *Service) { s.Decl.Spec.Scheduler, s.Actual.Scheduler = "wlc", "wlc" }

	for _, tt := range []struct {
		name, members string
		with          options
		want          time.Duration // since the last write, which was a second ago
	}{
		{"a moderate change", moderate, nil, 12 * time.Second},
		{"another scale", "1=10 2=10 3=9 4=0", nil, 12 * time.Second},
		{"more clients", moderate, options{rate(12)}, 2 * time.Second},
		{"persistence", moderate, options{sticky, rate(12)}, 20 * time.Second},
		{"persistence and few clients", moderate, options{sticky}, 30 * time.Second},

		{"enough clients since the last write", moderate, options{rate(24)}, noWait},
		{"no clients", moderate, options{rate(0)}, noWait},
		{"no change", present, nil, noWait},
		{"half the weight", "1=100 2=100 3=50 4=0", nil, noWait},
		{"the others have doubled", "1=200 2=200 3=100 4=0", nil, noWait},
		{"weight 0", "1=100 2=100 3=0 4=0", nil, noWait},
		{"the end of weight 0", "1=100 2=100 3=100 4=1", nil, noWait},
		{"a removal", "1=100 2=100 3=99", nil, noWait},
		{"an addition", present + " 5=1", nil, noWait},
		{"a replacement", "1=100 2=100 3=99 5=0", nil, noWait},
		{"a new setting", moderate, options{persistence}, noWait},
		{"another scheduler", moderate, options{wlc}, noWait},
		{"the proxy", moderate, options{func(s *Service) { s.Sysctls.Proxy = true }}, noWait},
		{"a command or reload", moderate, options{func(s *Service) { s.WrittenAt = time.Time{} }}, noWait},
		{"a change by another program", moderate, options{func(s *Service) { s.Applied = nil }}, noWait},
		{"a rejected change", moderate, options{func(s *Service) { s.Rejected = true }}, noWait},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := scene{present: present, with: append(options{writtenJustNow}, tt.with...)}.service()

			r := Apply(Place, s, Rotation{Members: ipvstest.Members(tt.members)})

			wantEntry, wantDue := tt.members, time.Time{}
			if tt.want != noWait {
				wantEntry, wantDue = present, s.WrittenAt.Add(tt.want)
			}
			if got := entryText(r.Entry); got != wantEntry || !r.WeightsDue.Equal(wantDue) {
				t.Errorf("the kernel gets %q until %v, want %q until %v", got, r.WeightsDue, wantEntry, wantDue)
			}
		})
	}
}

func TestTheWeightOfTheOnlyServerDoesNotWait(t *testing.T) {
	s := scene{present: "1=100 2=0", with: options{writtenJustNow}}.service()

	r := Apply(Place, s, Rotation{Members: ipvstest.Members("1=99 2=0")})

	if got := entryText(r.Entry); got != "1=99 2=0" {
		t.Errorf("the kernel gets %q, want the new weight", got)
	}
}

// writtenJustNow gives a service two connections a second, and a write a second ago.
func writtenJustNow(s *Service) {
	s.Actual.Stats.ConnectionRate = 2
	s.WrittenAt = s.Now.Add(-time.Second)
}
