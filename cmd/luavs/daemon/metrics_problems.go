package daemon

import (
	"luavs/engine/model/problem"
	"luavs/internal/metrics"
)

// A problemSeries has the labels under which problems are counted. It does not name a real server, so that an outage of
// thousands of servers adds only a few series.
type problemSeries struct {
	name                         problem.Name
	severity                     problem.Severity
	policy, service, serviceName string
}

// problemCounts counts the open problems. It leaves out those that may only be an effect of the director having lost
// its own network ([problem.Problem.Silenced]), so that they trigger no alerts.
type problemCounts struct {
	// order has the keys of counts as they first appeared, so that the output is stable.
	order  []problemSeries
	counts map[problemSeries]int
}

func (c *problemCounts) add(all []problem.Problem) {
	if c.counts == nil {
		c.counts = map[problemSeries]int{}
	}
	for _, p := range all {
		if p.Silenced {
			continue
		}
		series := problemSeries{
			name:        p.Name,
			severity:    p.Severity,
			policy:      p.Policy,
			service:     p.Service,
			serviceName: p.ServiceName,
		}
		if c.counts[series] == 0 {
			c.order = append(c.order, series)
		}
		c.counts[series]++
	}
}

func (c *problemCounts) metrics() []metrics.Family {
	family := newGauge("luavs_open_problems",
		"Current problems of each kind; absent if there is none. For an alert, name is its name.")
	for _, s := range c.order {
		family.Add(float64(c.counts[s]), "problem", string(s.name), "severity", string(s.severity),
			"policy", s.policy, "service", s.service, "name", s.serviceName)
	}
	return []metrics.Family{family}
}
