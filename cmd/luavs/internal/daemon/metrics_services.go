package daemon

import (
	"slices"

	"luavs/engine"
	"luavs/engine/metrics"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

// serviceFigures is what a scrape keeps of a virtual server. Prometheus wants one metric after the other, so
// all are read first; their text is made while it is sent.
type serviceFigures struct {
	policy, service, name   string
	condition               outlook.Condition
	balances                bool // it is neither a monitor nor being removed
	serving                 int
	ups, downs, suspensions uint32
	stats                   status.Stats
	servers                 []serverFigures
}

type serverFigures struct {
	addr, name               string // the name is empty if it has none
	weight, active, inactive uint32
	state                    engine.State
	suspect, failed, standby bool
	stats                    *status.Stats // with --metrics-servers
}

func figuresOf(s *engine.ServiceStatus, row outlook.Row, serverTraffic bool) *serviceFigures {
	f := &serviceFigures{row.Policy, s.Service, s.Name, row.Condition, !s.Leaving && !s.Monitor, len(s.Members), s.Ups, s.Downs, s.Suspensions, s.Stats, make([]serverFigures, len(s.Servers))}
	for i, srv := range s.Servers {
		f.servers[i] = serverFigures{addr: srv.Addr, weight: uint32(srv.Serves), active: srv.Active, inactive: srv.Inactive, state: srv.State, suspect: srv.Suspect != nil}
		f.servers[i].failed = srv.Failed && srv.State == engine.StateDown // A server in maintenance is expected to fail.
		f.servers[i].standby = srv.Standby
		if srv.Name != srv.Addr {
			f.servers[i].name = srv.Name
		}
		if serverTraffic {
			f.servers[i].stats = new(srv.Stats)
		}
	}
	return f
}

// siteFigures are those of all virtual servers.
type siteFigures []*serviceFigures

// family returns a metric whose samples have the labels of their virtual server.
func (all siteFigures) family(name string, kind metrics.Kind, help string, of func(*serviceFigures, *metrics.Series)) metrics.Family {
	return metrics.Family{Name: name, Kind: kind, Help: help, More: func(out *metrics.Series) {
		for _, s := range all {
			if !out.Under("policy", s.policy, "service", s.service, "name", s.name) {
				return
			}
			of(s, out)
		}
	}}
}

func (all siteFigures) serviceMetrics() []metrics.Family {
	return []metrics.Family{
		all.family("luavs_condition", metrics.Gauge, "Condition of a virtual server for its clients: bad, warn, hand or well.", func(s *serviceFigures, out *metrics.Series) {
			out.Add(1, "condition", string(s.condition))
		}),
		all.family("luavs_serving", metrics.Gauge, "Destinations in rotation for a virtual server, sorry servers included.", func(s *serviceFigures, out *metrics.Series) {
			if s.balances { // otherwise an alert for services without servers would fire
				out.Add(float64(s.serving))
			}
		}),
		all.family("luavs_servers", metrics.Gauge, "Real servers of a virtual server by their state.", func(s *serviceFigures, out *metrics.Series) {
			var counts [engine.StateMaintenance + 1]int
			for _, srv := range s.servers {
				counts[srv.state]++
			}
			for i, n := range counts {
				if state := engine.State(i); n > 0 || state == engine.StateUp || state == engine.StateDown {
					out.Add(float64(n), "state", state.String())
				}
			}
		}),
		all.family("luavs_transitions_total", metrics.Counter, "Times that a server of a virtual server came up or went down.", func(s *serviceFigures, out *metrics.Series) {
			out.Add(float64(s.ups), "to", "up")
			out.Add(float64(s.downs), "to", "down")
		}),
	}
}

func (all siteFigures) serverMetrics() []metrics.Family {
	gauge := func(name, help string, value func(serverFigures) float64) metrics.Family {
		return all.family(name, metrics.Gauge, help, func(s *serviceFigures, out *metrics.Series) {
			for _, srv := range s.servers {
				out.Add(value(srv), "server", srv.addr)
			}
		})
	}
	// A flag has no sample where it is not set, so it adds few series to a large site.
	flag := func(name, help string, isSet func(serverFigures) bool) metrics.Family {
		return all.family(name, metrics.Gauge, help, func(s *serviceFigures, out *metrics.Series) {
			for _, srv := range s.servers {
				if isSet(srv) {
					out.Add(1, "server", srv.addr)
				}
			}
		})
	}
	return []metrics.Family{
		gauge("luavs_server_up", "Whether the real server is up.", func(s serverFigures) float64 { return boolValue(s.state == engine.StateUp) }),
		gauge("luavs_server_weight", "Weight of the real server while it is in rotation.", func(s serverFigures) float64 { return float64(s.weight) }),
		gauge("luavs_server_active_connections", "Active connections, as counted by the kernel.", func(s serverFigures) float64 { return float64(s.active) }),
		gauge("luavs_server_inactive_connections", "Inactive connections, as counted by the kernel.", func(s serverFigures) float64 { return float64(s.inactive) }),
		all.family("luavs_suspensions_total", metrics.Counter, "Times that passive health checks gave a real server weight 0.", func(s *serviceFigures, out *metrics.Series) {
			if s.suspensions > 0 {
				out.Add(float64(s.suspensions))
			}
		}),
		flag("luavs_server_suspect", "1 while passive health checks give the real server weight 0.", func(s serverFigures) bool { return s.suspect }),
		flag("luavs_server_failed", "1 while the real server is down because it has failed.", func(s serverFigures) bool { return s.failed }),
		flag("luavs_server_standby", "1 while the real server is a healthy standby.", func(s serverFigures) bool { return s.standby }),
		all.family("luavs_server_info", metrics.Gauge, "The name of a real server that has one.", func(s *serviceFigures, out *metrics.Series) {
			for _, srv := range s.servers {
				if srv.name != "" {
					out.Add(1, "server", srv.addr, "server_name", srv.name)
				}
			}
		}),
	}
}

func (all siteFigures) trafficMetrics() (families []metrics.Family) {
	for _, what := range []string{"connections", "packets", "bytes"} {
		families = append(families,
			all.family("luavs_service_"+what+"_total", metrics.Counter, "The "+what+" of a virtual server.", func(s *serviceFigures, out *metrics.Series) {
				if s.balances {
					addTraffic(out, what, &s.stats)
				}
			}),
			all.family("luavs_server_"+what+"_total", metrics.Counter, "The "+what+" of a real server.", func(s *serviceFigures, out *metrics.Series) {
				for _, srv := range s.servers {
					if s.balances && srv.stats != nil {
						addTraffic(out, what, srv.stats, "server", srv.addr, "server_name", srv.name)
					}
				}
			}))
	}
	return families
}

func addTraffic(to *metrics.Series, what string, s *status.Stats, labels ...string) {
	in, out := s.InBytes, s.OutBytes
	switch what {
	case "connections":
		to.Add(float64(s.Connections), labels...)
		return
	case "packets":
		in, out = s.InPackets, s.OutPackets
	}
	to.Add(float64(in), append(slices.Clip(labels), "direction", "in")...)
	to.Add(float64(out), append(slices.Clip(labels), "direction", "out")...)
}
