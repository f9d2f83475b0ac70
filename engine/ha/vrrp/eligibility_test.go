package vrrp

import (
	"testing"
)

func TestAGroupIsOnlyAsFitAsEachMember(t *testing.T) {
	healthy := eligibility{Known: true}
	for _, flawed := range []eligibility{
		{Known: false},
		{Known: true, Failing: true},
		{Known: true, Incomplete: true},
		{Known: true, Barred: true},
		{Known: true, Unproven: true},
		{Known: true, Weighted: true, Weight: -20, Impaired: true},
	} {
		expect(t, "fitness of the healthy member", healthy.withMember(Spec{}, flawed), flawed)
		expect(t, "fitness of the flawed member", flawed.withMember(Spec{}, healthy), flawed)
	}
}
