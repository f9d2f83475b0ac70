package control

import (
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"luavs/engine/model/history"
	"luavs/ipvs"
	"luavs/ipvs/proxy"
)

// A reportingProxy gives the same report for each service.
type reportingProxy struct {
	*ipvs.Memory
	report atomic.Pointer[proxy.Report]
}

func (p *reportingProxy) Addr(key ipvs.ServiceKey) netip.AddrPort { return key.Addr }
func (p *reportingProxy) Report(ipvs.ServiceKey) proxy.Report     { return *p.report.Load() }

func TestAnUndecidedProxyNeitherBeginsNorEndsAnOutage(t *testing.T) {
	dataplane := &reportingProxy{Memory: ipvs.NewMemory()}
	dataplane.report.Store(&proxy.Report{})
	withEngine(t, dataplane, func(t *testing.T, e *Engine) {
		mustLoad(t, e, farms(1))
		for _, step := range []struct {
			report proxy.Report
			want   []history.Kind // in the event history afterwards
		}{
			{proxy.Report{Undecided: true}, nil},
			{proxy.Report{Outage: "clients fail"}, []history.Kind{history.Problem}},
			{proxy.Report{Undecided: true}, []history.Kind{history.Problem}},
			{proxy.Report{}, []history.Kind{history.Problem, history.Cleared}},
		} {
			dataplane.report.Store(&step.report)
			advance(time.Minute)

			var got []history.Kind
			for _, entry := range e.History().Find(history.Query{}).Entries {
				if entry.Kind == history.Problem || entry.Kind == history.Cleared {
					got = append(got, entry.Kind)
				}
			}
			if !slices.Equal(got, step.want) {
				t.Fatalf("after %+v: got %v, want %v", step.report, got, step.want)
			}
		}
	})
}
