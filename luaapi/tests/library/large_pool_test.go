//go:build !race

package library_test

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A source may list this many servers.
func TestBuiltInPoliciesDecideForTheLargestList(t *testing.T) { decideForLargePools(t, 10_000) }

// A policy may declare this many servers.
func TestExtendedBuiltInPoliciesDecideForTheLargestPool(t *testing.T) {
	servertest.Extended(t)
	decideForLargePools(t, 100_000)
}

func decideForLargePools(t *testing.T, size int) {
	servertest.Slow(t)
	for _, policy := range []string{
		`policy.standard { sorry_server = s, on_down = "zero" }`,
		`policy.standard { backups = { tags = { e = true } } }`,
		`policy.standard { max_ejection = "10%" }`,
		`policy.haproxy {}`,
		`policy.keepalived {}`,
		`policy.ldirectord {}`,
		`policy.primary { roles = false }`,
		`policy.canary { share = "5%" }`,
		`policy.weighted { function(rs) return rs.weight + 1 end }`,
		`policy.blue_green { blue = { e }, green = { a, b, c, d }, active = "blue" }`,
	} {
		t.Run(policy, func(t *testing.T) {
			service := loadLetterService(t, "policy = "+policy)
			mustDecide(t, service, largeView(service, size))
		})
	}
}

// largeView returns a virtual server in which every second server has just failed.
func largeView(service model.Service, size int) *model.ServiceView {
	view := &model.ServiceView{Spec: service.Spec, Settled: true, Index: &model.Index{}}
	addr := netip.MustParseAddr("10.1.0.0")
	for i := range size {
		addr = addr.Next()
		server := &model.ServerView{State: model.StateUp, Since: time.Now(), Service: service.Spec.ServiceKey, Configured: 1}
		server.Destination = ipvs.Destination{Addr: netip.AddrPortFrom(addr, 80), Weight: 1}
		if i%2 == 0 {
			server.State = model.StateDown
		}
		view.Servers = append(view.Servers, server)
		view.Members = append(view.Members, server.Destination)
	}
	return view
}
