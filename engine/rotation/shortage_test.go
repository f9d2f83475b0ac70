package rotation

import (
	"testing"

	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

func TestARejectionIsAnOutageOnlyIfTheKernelServesNobody(t *testing.T) {
	entry := func(members string) *ipvs.Entry { return plan.NewEntry(webSpec, ipvstest.Members(members), nil) }
	for _, tt := range []struct {
		name    string
		actual  *ipvs.Entry
		members string
		want    bool
	}{
		{"the kernel lacks the service", nil, "", true},
		{"the zero entry means the same", &ipvs.Entry{}, "", true},
		{"it has no destination", entry(""), "1=1", true},
		{"its only destination has weight 0", entry("1=0"), "1=1", true},
		{"it still has an old server", entry("2=1"), "1=1", false},
		{"the policy would serve nobody either", entry(""), "1=0", false},
	} {
		got := RefusesClients(tt.actual, ipvstest.Members(tt.members))

		if got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
