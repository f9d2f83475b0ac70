package daemon

import (
	"strings"
	"testing"
	"time"
)

func TestTheStatusSaysWhyAnAlertMayBeWrongAboutTraffic(t *testing.T) {
	const (
		secondVRRP   = `vrrp "shop" { interface = "eth0", id = 52, addresses = "10.0.0.9" `
		lacksShare   = `without share, a failover can resolve an alert on traffic falsely or never (alert "surge")`
		lacksTraffic = `the master of vrrp pair, which sees no traffic of vrrp shop while that has another master (alert "surge")`
	)
	for name, test := range map[string]struct{ declarations, policy, want string }{
		"one director":            {"", surgePolicy, ""},
		"a pair with share":       {sharingPair, surgePolicy, ""},
		"a pair without share":    {pairVRRP, surgePolicy, lacksShare},
		"a pair without an alert": {pairVRRP, policyWithoutAlert, ""},
		"one master of two VIPs":  {sharingPair, surgePolicy + secondVRRP + `, prefer = "10.0.0.2" }`, ""},
		"two masters":             {sharingPair, surgePolicy + secondVRRP + `, prefer = "10.0.0.3" }`, lacksTraffic},
	} {
		t.Run(name, func(t *testing.T) {
			withPagingSite(t, test.declarations, func(s *pagingSite) {
				for _, d := range s.directors {
					d.edit(test.declarations + test.policy)
				}
				advance(time.Minute)

				for _, d := range s.directors {
					current, err := d.admin.Stream(s.Context())
					must(s.T, err)
					got := strings.Join(current.Policies[0].Hints, "\n")
					if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
						s.Errorf("%s has the hints %q, want %q", d.name, got, test.want)
					}
				}
			})
		})
	}
}
