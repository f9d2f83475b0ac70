package control

import (
	"log/slog"
	"runtime"
	"testing"

	"luavs/engine/status/assess"
	"luavs/ipvs"
)

// BenchmarkSurveyOfAnOutage measures a survey of 1,000 virtual servers whose five servers are down, and the part of it
// that only notifiers need.
func BenchmarkSurveyOfAnOutage(b *testing.B) {
	const services, servers = 1000, 5
	e := New(Options{Kernel: ipvs.NewMemory(), Log: slog.New(slog.DiscardHandler)})
	go e.Run(b.Context())
	b.Cleanup(func() { <-e.done })
	mustLoad(b, e, sharingFarm(services, servers, farmCheck(fails)))
	countProblems := func() int {
		found, err := e.survey(b.Context())
		must(b, err)
		return len(found.Present)
	}
	for countProblems() < services*(servers+1) {
		runtime.Gosched()
	}
	all, err := e.Status(b.Context())
	must(b, err)

	b.Run("Whole", func(b *testing.B) {
		for b.Loop() {
			countProblems()
		}
	})
	b.Run("Summaries", func(b *testing.B) {
		for b.Loop() {
			for _, s := range all.Policies[0].Services {
				assess.Brief(&s)
			}
		}
	})
}
