package readiness

import (
	"cmp"
	"net/netip"
	"slices"

	"luavs/engine/ha/vrrp"
	"luavs/engine/health/server"
	"luavs/engine/model/history"
)

// A standingTally rates the services that count, for the comparison with other directors.
type standingTally struct {
	isVIP     map[netip.Addr]bool
	obstacles map[string]string

	// Each service is in one of these lists.
	sites, monitors ratingList
}

type ratingList struct {
	ratings []vrrp.Rating

	// lacking has the names of the services that another director may serve better.
	lacking []string
}

// add adds a service with its ability.
func (t *standingTally) add(s *Service, a ability) {
	level := levelOf(s, a)
	if t.isObstructed(s) {
		level = vrrp.Lost
	}
	rating := vrrp.Rating{ID: s.ID, Level: level, IsOnVIP: t.isVIP[s.key().Addr.Addr()]}
	if s.key().IsMonitor() {
		t.monitors.add(s, rating)
	} else {
		t.sites.add(s, rating)
	}
}

// storeIn sets the standings of h, with and without the monitors. Most of their cost lies in sorting the virtual
// servers, so that is done only once.
func (t *standingTally) storeIn(h *vrrp.Health) {
	if len(t.monitors.ratings) == 0 {
		h.Standing, h.Lacks = t.sites.result()
		h.SiteStanding, h.SiteLacks = h.Standing, h.Lacks
		return
	}
	// This leaves little to do for the sorting in [vrrp.NewStanding].
	slices.SortFunc(t.sites.ratings, func(a, b vrrp.Rating) int { return cmp.Compare(a.ID, b.ID) })
	all := ratingList{
		ratings: slices.Concat(t.sites.ratings, t.monitors.ratings),
		lacking: slices.Concat(t.sites.lacking, t.monitors.lacking),
	}
	h.Standing, h.Lacks = all.result()
	h.SiteStanding, h.SiteLacks = t.sites.result()
}

func (t *standingTally) isObstructed(s *Service) bool {
	if len(t.obstacles) == 0 {
		return false
	}
	return t.obstacles[s.Decl.Name] != "" || t.obstacles[s.key().String()] != ""
}

func (l *ratingList) add(s *Service, rating vrrp.Rating) {
	l.ratings = append(l.ratings, rating)
	if rating.Level <= vrrp.Makeshift {
		l.lacking = append(l.lacking, cmp.Or(s.Decl.Name, s.key().String()))
	}
}

// result returns [vrrp.Health.Standing] and [vrrp.Health.Lacks].
func (l *ratingList) result() (standing vrrp.Standing, lacks string) {
	slices.Sort(l.lacking)
	return vrrp.NewStanding(l.ratings), history.List(l.lacking, len(l.lacking))
}

// levelOf goes by the latest results, and not by rise and fall, in which directors differ for a while.
func levelOf(s *Service, a ability) vrrp.Level {
	servers := s.Servers
	mayWork := func(srv *server.Server) bool { return srv.Passes() || !srv.Answered() }
	switch {
	case !s.IsSettled, !a.hasEvidence, a.fault == awaitsEvidence:
		return vrrp.Unsure
	case a.hasFault():
		return vrrp.Lost
	case a.someServe && slices.ContainsFunc(servers, (*server.Server).PassesSteadily):
		return vrrp.Steady
	case slices.ContainsFunc(servers, mayWork):
		return vrrp.Unsure
	case a.someLast:
		return vrrp.Makeshift
	}
	return vrrp.Lost
}
