package model

import (
	"testing"
	"time"
)

func TestARepeatedCallKeepsItsDeadline(t *testing.T) {
	start := time.Unix(1000, 0)
	now := start.Add(20 * time.Second)
	first := AdminState{Kind: AdminDrain, Owner: OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for name, c := range map[string]struct {
		call       AdminState
		wantUntil  time.Time
		wantChange bool
	}{
		"the same deadline": {AdminState{Kind: AdminDrain, Until: now.Add(time.Minute)}, first.Until, false},
		"no deadline":       {AdminState{Kind: AdminDrain}, first.Until, false},
		"a longer deadline": {AdminState{Kind: AdminDrain, Until: now.Add(time.Hour)}, now.Add(time.Hour), true},
		"a shorter deadline": {
			AdminState{Kind: AdminDrain, Until: now.Add(time.Second)}, now.Add(time.Second), true,
		},
		"another reason": {
			AdminState{Kind: AdminDrain, Until: now.Add(time.Minute), Why: "b"}, first.Until, true,
		},
		"a duration": {AdminState{Kind: AdminDrain, Expires: now.Add(time.Hour)}, first.Until, true},
		"a grace":    {AdminState{Kind: AdminDrain, Grace: time.Hour}, first.Until, true},
		"another kind": {
			AdminState{Kind: AdminMaintenance, Until: now.Add(time.Minute)}, now.Add(time.Minute), true,
		},
	} {
		c.call.Owner = OwnerPolicy

		got, isChange := AdminStateSet{first}.Renewed(c.call, now)

		if !got.Until.Equal(c.wantUntil) {
			t.Errorf("%s: the deadline is %v, want %v", name, got.Until, c.wantUntil)
		}
		if isChange != c.wantChange {
			t.Errorf("%s: is a change: %v, want %v", name, isChange, c.wantChange)
		}
	}
}

func TestADeadlineMayExceedTheFirstByItsDeliveryTime(t *testing.T) {
	start := time.Unix(1000, 0)
	now := start.Add(20 * time.Second)
	first := AdminState{Kind: AdminDrain, Owner: OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for requested, want := range map[time.Duration]bool{
		time.Minute + deliveryTime:     false,
		time.Minute + deliveryTime + 1: true,
	} {
		call := AdminState{Kind: first.Kind, Owner: first.Owner, Until: now.Add(requested)}

		_, got := AdminStateSet{first}.Renewed(call, now)

		if got != want {
			t.Errorf("a deadline in %v is a change: %v, want %v", requested, got, want)
		}
	}
}
