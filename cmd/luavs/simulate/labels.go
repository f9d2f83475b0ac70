package simulate

import (
	"maps"
	"slices"

	"luavs/internal/metrics"
)

// expectedLabels has the labels that t:expect_metric was given. A sum of 0 says nothing if a label is misspelt, but a
// label exists only once a series has it, so they are judged at the end of the test.
type expectedLabels struct {
	inOrder []metricLabel
	exists  map[metricLabel]bool
}

// A metricLabel is the name of a label of one metric.
type metricLabel struct{ metric, label string }

func (e *expectedLabels) expect(metric string, labels map[string]string) {
	for _, name := range slices.Sorted(maps.Keys(labels)) {
		if label := (metricLabel{metric, name}); !slices.Contains(e.inOrder, label) {
			e.inOrder = append(e.inOrder, label)
		}
	}
}

// confirm remembers the labels that exist now, because a restart resets the metrics.
func (e *expectedLabels) confirm(families []metrics.Family) {
	if e.exists == nil {
		e.exists = map[metricLabel]bool{}
	}
	for _, family := range families {
		for _, sample := range family.Samples {
			for _, label := range sample.Labels {
				e.exists[metricLabel{family.Name, label.Name}] = true
			}
		}
	}
}

// noteUnknownLabels notes the expected labels that no series has had.
func (t *test) noteUnknownLabels() {
	if len(t.labels.inOrder) == 0 {
		return
	}
	for _, d := range t.directors {
		if p := d.process.Load(); p != nil {
			t.labels.confirm(p.Metrics.Families())
		}
	}
	for _, l := range t.labels.inOrder {
		if !t.labels.exists[l] {
			t.gap("t:expect_metric: no series of %s has had the label %q; correct it, or leave it out", l.metric, l.label)
		}
	}
}
