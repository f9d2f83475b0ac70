package control

import (
	"slices"
	"testing"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// offerOf returns the duty of a virtual server that has a monitor beside it.
func offerOf(t *testing.T, s model.Service, commands ...request.Command) (offered cluster.OfferedService) {
	withEngine(t, ipvs.NewMemory(), func(t *testing.T, e *Engine) {
		mustLoad(t, e, config.Config{Name: "site", Services: []model.Service{s, monitorIn(passing, 2)}})
		advance(10 * time.Second)
		for _, command := range commands {
			mustCommand(t, e, command)
		}
		offers, err := e.Offers(t.Context(), nil)
		must(t, err)
		if len(offers.Services) != 1 {
			t.Errorf("got %+v, want only the virtual server", offers.Services)
		}
		offered = offers.Services[s.Spec.ServiceKey.String()]
	})
	return offered
}

func TestADirectorOffersWhatItsChecksFind(t *testing.T) {
	for trend, want := range map[checkTrend]cluster.Ability{
		passing: cluster.AbilityServes, checkless: cluster.AbilityServes, allDead: cluster.AbilityFails,
	} {
		if got := offerOf(t, serviceIn(trend, 1)).Ability; got != want {
			t.Errorf("%s: got %s, want %s", trend, got, want)
		}
		if got := offerOf(t, serviceIn(trend, 1), closeSite1()).Ability; got != want {
			t.Errorf("%s and closed: got %s, want %s", trend, got, want)
		}
	}
}

func TestADirectorCannotServeIfItsFilesGiveNoServerAWeight(t *testing.T) {
	s := serviceIn(passing, 1)
	for i := range s.Servers {
		s.Servers[i].Destination.Weight = 0
	}
	if got := offerOf(t, s).Ability; got != cluster.AbilityFails {
		t.Errorf("got %s, want %s", got, cluster.AbilityFails)
	}

	// The weights may come from a policy function instead.
	s.Decider = decideFunc(func(*model.ServiceView) ([]ipvs.Destination, error) {
		return []ipvs.Destination{ipvstest.Dest("10=5")}, nil
	})
	if got := offerOf(t, s).Ability; got != cluster.AbilityServes {
		t.Errorf("with a policy function, got %s, want %s", got, cluster.AbilityServes)
	}
}

func TestTheDigestOfServersHasOnlyTheAddressesThatFilesGiveAWeight(t *testing.T) {
	tests := map[string]struct {
		change   func(*model.Service)
		commands []request.Command
		differs  bool
	}{
		"another order":   {change: func(s *model.Service) { slices.Reverse(s.Servers) }},
		"another weight":  {change: func(s *model.Service) { s.Servers[0].Destination.Weight = 5 }},
		"an added server": {change: func(*model.Service) {}, commands: []request.Command{{Do: request.DoAdd, Service: "site1", Server: ipvstest.RIP(99).String()}}},
		"weight 0":        {change: func(s *model.Service) { s.Servers[0].Destination.Weight = 0 }, differs: true},
		"one fewer":       {change: func(s *model.Service) { s.Servers = s.Servers[1:] }, differs: true},
	}
	usual := offerOf(t, serviceIn(passing, 1))
	for name, test := range tests {
		s := serviceIn(passing, 1)
		test.change(&s)
		if got := offerOf(t, s, test.commands...); (got.Servers != usual.Servers) != test.differs {
			t.Errorf("%s: got the digest %d, and usually %d", name, got.Servers, usual.Servers)
		}
	}
}
