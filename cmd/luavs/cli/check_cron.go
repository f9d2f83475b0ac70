package cli

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/status/phrase"
	"luavs/internal/clock/schedule"
)

// cronGaps caches the longest time between two runs of each cron schedule.
type cronGaps map[schedule.Schedule]time.Duration

// hints names the cron checks of a virtual server that keep a server in the wrong state for hours.
func (g cronGaps) hints(s model.Service) (texts []string) {
	for _, srv := range serversWithChecks(s) {
		for _, c := range srv.Checks {
			_, isEvery := c.Schedule.(schedule.Every)
			retried := c.Fast > 0 && c.Limits.Fall > 1
			if isEvery || retried || g.longest(c.Schedule) < time.Hour {
				continue
			}
			gap := phrase.Age(g.longest(c.Schedule))
			if c.Slow == 0 {
				texts = withNew(texts, fmt.Sprintf(`the cron schedule of check %q pauses for about %s, and a server that it takes down stays out meanwhile; `+
					`add downinter = "1m" to recheck it sooner`, c.ID, gap))
			}
			if c.Limits.Fall > 1 {
				texts = withNew(texts, fmt.Sprintf(`check %q takes a server down only after %d failed runs, up to %s apart; add fastinter = "10s" or fall = 1`,
					c.ID, c.Limits.Fall, gap))
			}
		}
	}
	return texts
}

// serversWithChecks returns the declared servers, and a stand-in for those that sources will add.
func serversWithChecks(s model.Service) []model.Server {
	if len(s.Sources) == 0 || s.Join == nil {
		return s.Servers
	}
	for _, ip := range []string{"192.0.2.1", "2001:db8::1"} {
		addr := netip.AddrPortFrom(netip.MustParseAddr(ip), max(1, s.Spec.Addr.Port()))
		if srv, err := s.Join(model.DynamicServer{Addr: addr}); err == nil {
			return append(slices.Clone(s.Servers), srv)
		}
	}
	return s.Servers
}

// longest samples a year, in steps that reach every hour of the week.
func (g cronGaps) longest(s schedule.Schedule) time.Duration {
	const step = 25 * time.Hour
	if _, known := g[s]; !known {
		start := time.Now().Truncate(time.Hour)
		for t := start; t.Before(start.AddDate(1, 0, 0)); t = t.Add(step) {
			next := s.Next(t)
			g[s] = max(g[s], next.Sub(t), s.Next(next).Sub(next))
		}
	}
	return g[s]
}
