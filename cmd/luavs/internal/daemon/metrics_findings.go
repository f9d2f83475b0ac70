package daemon

import (
	"slices"

	"luavs/engine/metrics"
	"luavs/engine/status"
)

// findingMetrics returns one series for each name and severity among the sorted findings.
func findingMetrics(findings []status.Finding) []metrics.Family {
	family := metrics.Family{Name: "luavs_finding", Help: "1 for each kind of finding that the diagnosis currently reports.", Kind: metrics.Gauge}
	alike := func(a, b status.Finding) bool { return a.Name == b.Name && a.Severity == b.Severity }
	for _, f := range slices.CompactFunc(slices.Clone(findings), alike) {
		family.Add(1, "name", string(f.Name), "severity", string(f.Severity))
	}
	return []metrics.Family{family}
}
