// Package metrics writes metrics in the text format of Prometheus
// (https://prometheus.io/docs/instrumenting/exposition_formats/), and has a [Registry] for the metrics that policies
// define.
//
// The methods of a Registry may be called from any goroutine.
package metrics
