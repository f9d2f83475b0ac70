package daemon

import (
	"strconv"
	"time"

	"luavs/engine/model"
	"luavs/internal/metrics"
)

// healthFigures is a scrape's snapshot of the health checks and outages of one real server.
type healthFigures struct {
	addr string

	// name is empty if the server is known only by its address.
	name string

	downtime time.Duration
	checks   []checkFigures
}

type checkFigures struct {
	failures uint64
	hasRun   bool
	took     time.Duration
}

// healthFiguresOf returns the figures of the servers in a view, which may be nil. The view must not be older than now:
// an outage may have ended in between, and the next scrape would then report less downtime than this one.
func healthFiguresOf(v *model.ServiceView, now time.Time) (all []healthFigures) {
	if v == nil {
		return nil
	}
	for _, srv := range v.Servers {
		figures := healthFigures{addr: srv.Destination.Addr.String(), downtime: srv.Downtime.Elapsed(now)}
		if srv.Name != figures.addr {
			figures.name = srv.Name
		}
		for _, c := range srv.Checks {
			figures.checks = append(figures.checks, checkFigures{failures: c.Failures, hasRun: c.Runs > 0, took: c.Last.Took})
		}
		all = append(all, figures)
	}
	return all
}

func (all allFigures) healthMetrics() []metrics.Family {
	return []metrics.Family{
		all.family(metrics.Counter, "luavs_server_downtime_seconds_total",
			"Time that the real server has been down because it failed."+needsPerServer, writeDowntime),
		all.family(metrics.Counter, "luavs_server_check_failures_total",
			"Failed runs of a check, by its position from 1. Healthy standbys do not count."+needsPerServer, writeCheckFailures),
		all.family(metrics.Gauge, "luavs_server_check_duration_seconds",
			"Duration of the last run of a check."+needsPerServer, writeCheckDurations),
	}
}

func writeDowntime(s *serviceFigures, out *metrics.Series) {
	for _, server := range s.health {
		out.Add(server.downtime.Seconds(), "server", server.addr, "server_name", server.name)
	}
}

func writeCheckFailures(s *serviceFigures, out *metrics.Series) {
	for _, server := range s.health {
		for i, c := range server.checks {
			out.Add(float64(c.failures), server.checkLabels(i)...)
		}
	}
}

func writeCheckDurations(s *serviceFigures, out *metrics.Series) {
	for _, server := range s.health {
		for i, c := range server.checks {
			if c.hasRun {
				out.Add(c.took.Seconds(), server.checkLabels(i)...)
			}
		}
	}
}

// checkLabels identifies a check by its position. Its description can contain paths and commands, which do not belong
// on a port that has no authentication.
func (h healthFigures) checkLabels(index int) []string {
	return []string{"server", h.addr, "server_name", h.name, "check", strconv.Itoa(index + 1)}
}
