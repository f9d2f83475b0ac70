package daemon

import (
	"slices"

	"luavs/engine/status"
	"luavs/internal/metrics"
)

// findingMetrics returns one series for each name and severity among the findings of the daemon's diagnosis. The
// findings must be sorted, so that duplicates are adjacent.
func findingMetrics(findings []status.Finding) []metrics.Family {
	family := newGauge("luavs_finding", "1 for each kind of finding. The severity is problem or hint.")
	isSameSeries := func(a, b status.Finding) bool { return a.Name == b.Name && a.Severity == b.Severity }
	distinct := slices.CompactFunc(slices.Clone(findings), isSameSeries)
	for _, f := range distinct {
		family.Add(1, "name", string(f.Name), "severity", string(f.Severity))
	}
	return []metrics.Family{family}
}
