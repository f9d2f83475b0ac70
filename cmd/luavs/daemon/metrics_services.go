package daemon

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/summary"
	"luavs/internal/metrics"
	"luavs/ipvs/plan"
	"luavs/ipvs/proxy"
)

// serviceFigures is a scrape's snapshot of one virtual server. The status arrives one virtual server at a time, but
// Prometheus needs all samples of a metric together. A scrape therefore collects these compact figures first, and
// formats the samples only while it sends them.
type serviceFigures struct {
	policy, service, name string
	condition             assess.Condition

	// isBalancing is false for a virtual server that only monitors its servers, or that is being removed.
	isBalancing bool

	// serving counts the destinations in rotation.
	serving                 int
	ups, downs, suspensions uint32
	stats                   status.Stats
	servers                 []serverFigures

	// proxy is nil with other data planes.
	proxy *proxy.Report

	// health is nil without --metrics-servers.
	health []healthFigures
}

// serverFigures is a scrape's snapshot of one real server.
type serverFigures struct {
	addr string

	// name is empty if the server is known only by its address.
	name string

	// weight is that in the IPVS table.
	weight uint32

	active, inactive         uint32
	state                    model.State
	suspect, failed, standby bool
	serving                  bool

	// stats is nil without --metrics-servers.
	stats *status.Stats
}

func figuresOf(s *status.ServiceStatus, row summary.ServiceSummary, perServer bool, now time.Time) *serviceFigures {
	figures := &serviceFigures{
		policy:      row.Policy,
		service:     s.Service,
		name:        s.Name,
		condition:   row.Condition,
		isBalancing: !s.Leaving && !s.Monitor,
		serving:     len(s.Members),
		ups:         s.Ups,
		downs:       s.Downs,
		suspensions: s.Suspensions,
		stats:       s.Stats,
		proxy:       s.Proxy,
		servers:     make([]serverFigures, len(s.Servers)),
	}
	for i := range s.Servers {
		figures.servers[i] = serverFiguresOf(s, &s.Servers[i], perServer)
	}
	if perServer {
		figures.health = healthFiguresOf(s.View, now)
	}
	return figures
}

func serverFiguresOf(service *status.ServiceStatus, s *status.ServerStatus, withTraffic bool) serverFigures {
	figures := serverFigures{
		addr:     s.Addr,
		weight:   uint32(weightInTable(service, s)),
		active:   s.Active,
		inactive: s.Inactive,
		state:    s.State,
		serving:  s.Serving,
		suspect:  s.Suspect != nil,
		standby:  s.Standby,
		failed:   assess.IsDown(service, s),
	}
	if s.IsForcedButDead() {
		figures.state = model.StateDown
	}
	if s.Name != s.Addr {
		figures.name = s.Name
	}
	if withTraffic {
		figures.stats = new(s.Stats)
	}
	return figures
}

// weightInTable returns the weight that the kernel has for a server. The effective weight of the status differs from
// it for a server that is out, and while the kernel rejects a change.
func weightInTable(service *status.ServiceStatus, s *status.ServerStatus) int {
	if !s.Serving {
		return 0
	}
	if service.View == nil || service.View.Rejected == nil {
		return s.Serves
	}
	addr, _ := netip.ParseAddrPort(s.Addr) // The status has formatted it.
	if actual := plan.DestinationAt(service.View.Rejected, addr); actual != nil {
		return actual.Weight
	}
	return 0
}

// allFigures has the figures of all virtual servers.
type allFigures []*serviceFigures

// A sampleWriter writes the samples that one virtual server has in a metric.
type sampleWriter func(*serviceFigures, *metrics.Series)

// metrics returns the metrics of virtual servers and real servers.
func (all allFigures) metrics() []metrics.Family {
	return slices.Concat(all.serviceMetrics(), all.serverMetrics(), all.healthMetrics(), all.trafficMetrics())
}

// family returns a metric whose samples have the labels of their virtual server.
func (all allFigures) family(kind metrics.Kind, name, help string, write sampleWriter) metrics.Family {
	writeAll := func(out *metrics.Series) {
		for _, s := range all {
			// Under sets the labels with which the following samples begin. It returns false after a write error.
			canWrite := out.Under("policy", s.policy, "service", s.service, "name", s.name)
			if !canWrite {
				return
			}
			write(s, out)
		}
	}
	// More is called when the metric is sent, so the samples are never all in memory.
	return metrics.Family{Name: name, Kind: kind, Help: help, More: writeAll}
}

func (all allFigures) serviceMetrics() []metrics.Family {
	return []metrics.Family{
		all.family(metrics.Gauge, "luavs_condition",
			"Condition of a virtual server: bad (clients are affected), warn (something else is wrong), "+
				"hand (only drains or maintenance) or well.", writeCondition),
		all.family(metrics.Gauge, "luavs_serving",
			"Servers in rotation, including sorry servers. Absent for a monitor, and during a removal.", writeServing),
		all.family(metrics.Gauge, "luavs_servers",
			"Real servers in each state.", writeServerCounts),
		all.family(metrics.Counter, "luavs_transitions_total",
			"Times that a real server came up or went down.", writeTransitions),
		all.proxyCounter("luavs_proxy_failed_connections_total", "TCP clients for which the proxy had no server left.",
			func(r *proxy.Report) uint64 { return r.Failed }),
		all.proxyCounter("luavs_proxy_retried_connections_total",
			"Times that the proxy tried another server. Each also counts as a connection.",
			func(r *proxy.Report) uint64 { return r.Retried }),
	}
}

// proxyCounter returns a metric that has samples only with the built-in proxy.
func (all allFigures) proxyCounter(name, help string, value func(*proxy.Report) uint64) metrics.Family {
	return all.family(metrics.Counter, name, help, func(s *serviceFigures, out *metrics.Series) {
		if s.isBalancing && s.proxy != nil {
			out.Add(float64(value(s.proxy)))
		}
	})
}

func writeCondition(s *serviceFigures, out *metrics.Series) {
	out.Add(1, "condition", string(s.condition))
}

// writeServing skips a virtual server that is not meant to serve clients, because its zero would trigger alerts.
func writeServing(s *serviceFigures, out *metrics.Series) {
	if s.isBalancing {
		out.Add(float64(s.serving))
	}
}

// writeServerCounts always writes the states "up" and "down". It writes the others only while a server has them, which
// keeps the number of series down on a large site.
func writeServerCounts(s *serviceFigures, out *metrics.Series) {
	counts := make([]int, model.StateMaintenance+1)
	for _, server := range s.servers {
		// A state that is added after StateMaintenance must not make a scrape panic.
		for int(server.state) >= len(counts) {
			counts = append(counts, 0)
		}
		counts[server.state]++
	}
	for i, count := range counts {
		state := model.State(i)
		isAlwaysShown := state == model.StateUp || state == model.StateDown
		if count > 0 || isAlwaysShown {
			out.Add(float64(count), "state", state.String())
		}
	}
}

func writeTransitions(s *serviceFigures, out *metrics.Series) {
	out.Add(float64(s.ups), "to", "up")
	out.Add(float64(s.downs), "to", "down")
}

func (all allFigures) serverMetrics() []metrics.Family {
	return []metrics.Family{
		all.serverGauge("luavs_server_up",
			"Whether the real server is up. A forced one counts as down if its checks cannot connect.",
			func(s serverFigures) float64 { return boolValue(s.state == model.StateUp) }),
		all.serverGauge("luavs_server_weight", "Weight in the IPVS table, or 0 while the server gets no new clients.",
			func(s serverFigures) float64 { return float64(s.weight) }),
		all.serverGauge("luavs_server_active_connections", "Active connections, as counted by the kernel.",
			func(s serverFigures) float64 { return float64(s.active) }),
		all.serverGauge("luavs_server_inactive_connections", "Inactive connections, as counted by the kernel.",
			func(s serverFigures) float64 { return float64(s.inactive) }),
		all.family(metrics.Counter, "luavs_suspensions_total",
			"Times that passive health checks gave a real server weight 0.", writeSuspensions),
		all.serverFlag("luavs_server_suspect", "1 while passive health checks give the real server weight 0.",
			func(s serverFigures) bool { return s.suspect }),
		all.serverFlag("luavs_server_failed", "1 while the real server has the problem server-down, even if that is silenced.",
			func(s serverFigures) bool { return s.failed }),
		all.serverFlag("luavs_server_out", "1 while the real server gets no new clients, whatever its state.",
			func(s serverFigures) bool { return !s.serving }),
		all.serverFlag("luavs_server_standby", "1 while the real server is a healthy standby, such as a replica or an idle backup.",
			func(s serverFigures) bool { return s.standby }),
		all.family(metrics.Gauge, "luavs_server_info", "The name of a real server that has one.", writeServerNames),
	}
}

// serverGauge returns a metric with one sample for each real server.
func (all allFigures) serverGauge(name, help string, value func(serverFigures) float64) metrics.Family {
	return all.family(metrics.Gauge, name, help, func(s *serviceFigures, out *metrics.Series) {
		for _, server := range s.servers {
			out.Add(value(server), "server", server.addr)
		}
	})
}

// serverFlag returns a metric that has a sample only where the flag is set, so that it adds few series to a large site.
func (all allFigures) serverFlag(name, help string, isSet func(serverFigures) bool) metrics.Family {
	return all.family(metrics.Gauge, name, help, func(s *serviceFigures, out *metrics.Series) {
		for _, server := range s.servers {
			if isSet(server) {
				out.Add(1, "server", server.addr)
			}
		}
	})
}

// writeSuspensions also writes a count of zero, without which PromQL's increase() would miss the first suspension.
func writeSuspensions(s *serviceFigures, out *metrics.Series) {
	out.Add(float64(s.suspensions))
}

func writeServerNames(s *serviceFigures, out *metrics.Series) {
	for _, server := range s.servers {
		if server.name != "" {
			out.Add(1, "server", server.addr, "server_name", server.name)
		}
	}
}

// A trafficCounter is a unit in which traffic is counted, with the function that writes its samples.
type trafficCounter struct {
	unit   string
	caveat string // ends the help text
	write  func(out *metrics.Series, stats *status.Stats, labels ...string)
}

var trafficCounters = []trafficCounter{
	{"connections", "", func(out *metrics.Series, stats *status.Stats, labels ...string) {
		out.Add(float64(stats.Connections), labels...)
	}},
	{"packets", " The proxy counts none.", func(out *metrics.Series, stats *status.Stats, labels ...string) {
		writeDirections(out, stats.InPackets, stats.OutPackets, labels)
	}},
	{"bytes", ` The direction "in" is from clients.`, func(out *metrics.Series, stats *status.Stats, labels ...string) {
		writeDirections(out, stats.InBytes, stats.OutBytes, labels)
	}},
}

func (all allFigures) trafficMetrics() (families []metrics.Family) {
	for _, c := range trafficCounters {
		services := all.family(metrics.Counter, "luavs_service_"+c.unit+"_total",
			"The "+c.unit+" of a virtual server."+c.caveat, c.writeService)
		servers := all.family(metrics.Counter, "luavs_server_"+c.unit+"_total",
			"The "+c.unit+" of a real server."+needsPerServer, c.writeServers)
		families = append(families, services, servers)
	}
	return families
}

func (c trafficCounter) writeService(s *serviceFigures, out *metrics.Series) {
	if s.isBalancing {
		c.write(out, &s.stats)
	}
}

// writeServers labels each counter with the name of its server, which may be empty. The gauges of a server have no such
// label; a query gets their names from luavs_server_info. Both sets of labels are released, so they cannot be unified.
func (c trafficCounter) writeServers(s *serviceFigures, out *metrics.Series) {
	if !s.isBalancing {
		return
	}
	for _, server := range s.servers {
		if server.stats != nil {
			c.write(out, server.stats, "server", server.addr, "server_name", server.name)
		}
	}
}

func writeDirections(out *metrics.Series, incoming, outgoing uint64, labels []string) {
	// Clip keeps append from writing into the caller's array.
	labels = slices.Clip(labels)
	out.Add(float64(incoming), append(labels, "direction", "in")...)
	out.Add(float64(outgoing), append(labels, "direction", "out")...)
}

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
