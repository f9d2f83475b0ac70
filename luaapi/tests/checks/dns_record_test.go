package checks_test

import (
	"testing"

	"luavs/checks"
	"luavs/internal/testkit/policytest"
)

func TestADNSCheckRequiresTheRecordThatItAsksFor(t *testing.T) {
	const record = `name = "www.example.org", type = "A", `
	for fields, want := range map[string]int{
		record:                     1,
		record + `min_answers = 2`: 2,

		``:                              0,
		`name = "www.example.org"`:      0,
		`type = "NS"`:                   0,
		record + `min_answers = 0`:      0,
		record + `rcode = "NXDOMAIN"`:   0,
		record + `rules = "keepalived"`: 0,
	} {
		check := policytest.LoadCheck(t, "192.168.0.1:53", "check.dns { "+fields+" }")

		got := check.Probe.(checks.DNS).MinAnswers

		if got != want {
			t.Errorf("%s: it requires %d records, want %d", fields, got, want)
		}
	}
}
