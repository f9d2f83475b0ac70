package control

import (
	"fmt"
	"testing"

	"luavs/engine/control/readiness"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

func TestTheStandingRatesEachServiceThatCounts(t *testing.T) {
	shop, db := serviceIn(passing, 1), onMainVIP(serviceIn(allDead, 2))
	uplink, unchecked, unrelated := monitorIn(passing, 3), serviceIn(checkless, 4), serviceIn(allDead, 5)
	rating := func(s model.Service, level vrrp.Level) vrrp.Rating {
		isOnVIP := s.Spec.Addr.Addr() == ipvstest.VIP(1).Addr.Addr()
		return vrrp.Rating{ID: vrrp.NewServiceID(s.Spec.ServiceKey.String()), Level: level, IsOnVIP: isOnVIP}
	}
	for name, tt := range map[string]struct {
		obstructed string
		wantShop   vrrp.Level
		wantLacks  string
	}{
		"no obstacle":         {"", vrrp.Steady, "site2"},
		"an obstacle by name": {shop.Name, vrrp.Lost, "site1, site2"},
		"an obstacle by key":  {shop.Spec.ServiceKey.String(), vrrp.Lost, "site1, site2"},
	} {
		withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
			e.findObstacles = func() map[string]string { return map[string]string{tt.obstructed: "ip_forward is 0"} }
			healthOf(t, e, []model.Service{shop, uplink, unchecked}, []model.Service{db, unrelated})

			got, err := e.Health(t.Context(), "file0")

			must(t, err)
			want := vrrp.NewStanding([]vrrp.Rating{
				rating(shop, tt.wantShop), rating(db, vrrp.Lost), rating(uplink, vrrp.Steady), rating(unchecked, vrrp.Unsure),
			})
			if got.Standing != want || got.Lacks != tt.wantLacks {
				t.Errorf("%s: got %q, which lacks %q; want %q and %q", name, got.Standing, got.Lacks, want, tt.wantLacks)
			}
			want = vrrp.NewStanding([]vrrp.Rating{rating(shop, tt.wantShop), rating(db, vrrp.Lost), rating(unchecked, vrrp.Unsure)})
			if got.SiteStanding != want || got.SiteLacks != tt.wantLacks {
				t.Errorf("%s, without monitors: got %q, which lacks %q; want %q", name, got.SiteStanding, got.SiteLacks, want)
			}
		})
	}
}

func TestWithoutMonitorsBothStandingsAreTheSame(t *testing.T) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		healthOf(t, e, []model.Service{serviceIn(passing, 1), serviceIn(allDead, 2)})

		got, err := e.Health(t.Context(), "file0")

		must(t, err)
		if got.Standing == "" || got.SiteStanding != got.Standing {
			t.Errorf("got the standings %q and %q, want two equal ones with ratings", got.Standing, got.SiteStanding)
		}
		if got.Lacks != "site2" || got.SiteLacks != "site2" {
			t.Errorf("they lack %q and %q, want site2 in both", got.Lacks, got.SiteLacks)
		}
	})
}

// BenchmarkHealth measures what VRRP asks five times a second, for 3,000 virtual servers.
func BenchmarkHealth(b *testing.B) {
	for _, monitors := range []int{0, 10} {
		b.Run(fmt.Sprint("monitors=", monitors), func(b *testing.B) {
			farm := sharingFarm(3000+monitors, 2, farmCheck(passes))
			for i := range monitors {
				farm.Services[i].Spec = ipvs.Service{ServiceKey: ipvs.MonitorKey(uint32(i + 1))}
			}
			l := idleLoop(b.Context())
			l.activate(farm)
			l.runCycle()
			l.reportPasses(l.services.servers())

			b.ReportAllocs()
			for b.Loop() {
				t := readiness.NewTally(nil, nil, false)
				for _, s := range l.services.declared {
					view := s.readiness(l.monitors)
					t.Add(&view)
				}
				t.Result()
			}
		})
	}
}
