package daemon

import (
	"slices"

	"luavs/engine/metrics"
	"luavs/engine/model"
)

// A problemSeries is the labels of some problems of one subject. It names no real server, so that an outage of
// thousands adds few series.
type problemSeries struct {
	name                         model.ProblemName
	severity                     model.Severity
	policy, service, serviceName string
}

// problemCounts counts the problems that are not silenced.
type problemCounts struct {
	order  []problemSeries
	counts map[problemSeries]int
}

func (c *problemCounts) add(all []model.Problem) {
	if c.counts == nil {
		c.counts = map[problemSeries]int{}
	}
	for _, p := range slices.DeleteFunc(slices.Clone(all), func(p model.Problem) bool { return p.Silenced }) {
		series := problemSeries{p.Name, p.Severity, p.Policy, p.Service, p.ServiceName}
		if c.counts[series] == 0 {
			c.order = append(c.order, series)
		}
		c.counts[series]++
	}
}

func (c *problemCounts) metrics() []metrics.Family {
	family := metrics.Family{Name: "luavs_open_problems", Help: "Problems of each kind that are present now.", Kind: metrics.Gauge}
	for _, s := range c.order {
		family.Add(float64(c.counts[s]), "problem", string(s.name), "severity", string(s.severity), "policy", s.policy, "service", s.service, "name", s.serviceName)
	}
	return []metrics.Family{family}
}
