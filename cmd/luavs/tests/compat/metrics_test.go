package compat

import (
	"regexp"
	"slices"
	"testing"

	"luavs/internal/testkit/servertest"
)

// Each metric keeps its name, its type and its labels. TestEtcdGetsTheSameKeys covers those that need etcd.
func TestMetrics(t *testing.T) {
	dir, path := lastReleaseDir(), interfaceFile("metrics.txt")
	recordSiteOnce(t, dir)

	d := start(t, dir, copiedState(t, dir), "--metrics-servers")

	d.untilComplete()
	d.untilMetrics(readLines(t, path))
	stillThere(t, path, families(d.run("status", "--metrics")))
}

// untilMetrics waits until the daemon has these lines of [families]. Those of addresses and of the policy come
// later than its servers.
func (d *runningDaemon) untilMetrics(lines []string) {
	d.t.Helper()
	servertest.Await(d.t, func() error {
		gone := missing(lines, families(d.run("status", "--metrics")))
		return servertest.Want(len(gone) == 0, "the daemon lacks metrics that users rely on: %q", gone)
	})
}

var (
	metricType  = regexp.MustCompile(`(?m)^# TYPE (\S+ \S+)$`)
	metricLabel = regexp.MustCompile(`([a-z_]+)="`)
	metricValue = regexp.MustCompile(`(?m)^([a-z_]+)(?:\{(.*)\})? \S+$`)
)

// families returns a line for each metric with its type, and one for each metric
// with its labels.
func families(text string) (all []string) {
	for _, m := range metricType.FindAllStringSubmatch(text, -1) {
		all = append(all, m[1])
	}
	for _, m := range metricValue.FindAllStringSubmatch(text, -1) {
		line := m[1]
		for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
			line += " " + label[1]
		}
		all = append(all, line)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
