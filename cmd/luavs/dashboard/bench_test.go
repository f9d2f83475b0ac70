package dashboard

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/summary"
)

// largeSite has 10,000 servers in virtual servers of one size. One server in a hundred is down.
func largeSite(poolSize int) status.Status {
	const servers, oneDownIn = 10_000, 100
	services := make([]status.ServiceStatus, servers/poolSize)
	for n := range servers {
		s := &services[n/poolSize]
		s.Name, s.Service, s.Settled = fmt.Sprint("site", n/poolSize), fmt.Sprint("fwmark ", 1+n/poolSize), true
		srv := status.ServerStatus{Name: fmt.Sprint("web", n), Addr: fmt.Sprintf("10.1.%d.%d:80", n/250, n%250), Weight: 1}
		if n%oneDownIn == 0 {
			srv.State, srv.Reason = model.StateDown, "connection refused"
		} else {
			srv.State, srv.Reason, srv.Serving, srv.Serves = model.StateUp, "status 200", true, 1
			s.Members = append(s.Members, status.MemberStatus{Addr: srv.Addr, Weight: 1})
		}
		s.Servers = append(s.Servers, srv)
	}
	return status.Status{Now: time.Now(), Policies: []status.PolicyStatus{{Name: "site.lua", Services: services}}}
}

// BenchmarkFrame measures what the daemon does each second for a page that shows 10,000 servers, once it has their status.
// It uses nothing that 0.16.0 lacks, so that it can be copied there.
func BenchmarkFrame(b *testing.B) {
	for _, page := range []struct {
		name, query string
		poolSize    int
	}{
		{"many-pools", "", 5},
		{"one-pool", "", 10_000},
		{"one-pool-open", "service=fwmark+1", 10_000},
	} {
		b.Run(page.name, func(b *testing.B) {
			site, bed := largeSite(page.poolSize), newTestbed()
			bed.View = func(_ context.Context, q summary.Query) (summary.View, error) {
				return summary.Look(status.StreamOf(site), nil, q)
			}
			key := bed.key("maria", true)
			b.ReportAllocs()
			for b.Loop() {
				bed.Server.views.clear()
				response := bed.send("GET", "/v1/outlook?"+page.query, "", key)
				if response.Code != http.StatusOK {
					b.Fatal(response.Body)
				}
				b.ReportMetric(float64(response.Body.Len()), "B/frame")
			}
		})
	}
}
