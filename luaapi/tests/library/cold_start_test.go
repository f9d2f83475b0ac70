package library_test

import (
	"fmt"
	"testing"
	"time"

	"luavs/internal/testkit/policytest"
)

// At a cold start, the virtual server is not in the kernel yet and no server has a check result. A server that passes
// its check gets clients without waiting for slower servers, but only if the policy would select it anyway.
func TestAColdStartAdmitsOnlyWhatThePolicySelects(t *testing.T) {
	const policyFormat = `
		local fast, slow = "192.168.0.1:80", "192.168.0.2:80"
		virtual_server "10.0.0.1:80" {
			check = check.lua { timeout = "30s", function(rs)
				if rs.addr == slow then sleep "20s" end
				return true
			end },
			real_server(fast),
			real_server(slow),
			policy = %s,
		}`
	// These are the possible servers of the virtual server in the kernel, each as ADDRESS*WEIGHT.
	const (
		none = ""
		fast = "192.168.0.1:80*1"
		slow = "192.168.0.2:80*1"
		both = fast + " " + slow
	)
	tests := []struct{ policy, wantEarly, wantLater string }{
		{`nil`, fast, both},
		{`policy.standard { sorry_server = "192.168.0.9:80" }`, fast, both},
		{`policy.keepalived {}`, fast, both},
		{`policy.ldirectord {}`, fast, both},
		{`policy.weighted(function() return 1 end)`, fast, both},
		{`policy.blue_green { blue = { fast }, green = { slow }, active = "blue" }`, fast, fast},

		// These policies use the fast server only if the slow one is down, which is not known at first.
		{`policy.standard { backups = { fast } }`, none, slow},
		{`policy.blue_green { blue = { fast }, green = { slow }, active = "green", fall_back = true }`, none, slow},
		{`function(vs) return { vs:find(slow).state == "up" and slow or fast } end`, none, slow},

		// This policy never uses the fast server.
		{`policy.blue_green { blue = { fast }, green = { slow }, active = "green" }`, none, slow},
	}
	for _, tt := range tests {
		t.Run(tt.policy, func(t *testing.T) {
			policytest.WithActivePolicy(t, fmt.Sprintf(policyFormat, tt.policy), func(l *policytest.Live) {
				l.Advance(15 * time.Second)
				l.ExpectMembers("before the slow server has responded", tt.wantEarly)

				l.Advance(10 * time.Second)
				l.ExpectMembers("after the slow server has responded", tt.wantLater)
			})
		})
	}
}
