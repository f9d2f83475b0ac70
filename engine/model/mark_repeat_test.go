package model

import (
	"testing"
	"time"
)

func TestARepeatedCallKeepsItsDeadline(t *testing.T) {
	start := time.Unix(1000, 0)
	now := start.Add(20 * time.Second)
	first := Mark{Kind: MarkDrain, Owner: OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for name, c := range map[string]struct {
		call       Mark
		wantUntil  time.Time
		wantChange bool
	}{
		"the same deadline": {Mark{Kind: MarkDrain, Until: now.Add(time.Minute)}, first.Until, false},
		"no deadline":       {Mark{Kind: MarkDrain}, first.Until, false},
		"a longer deadline": {Mark{Kind: MarkDrain, Until: now.Add(time.Hour)}, now.Add(time.Hour), true},
		"a shorter deadline": {
			Mark{Kind: MarkDrain, Until: now.Add(time.Second)}, now.Add(time.Second), true,
		},
		"another reason": {
			Mark{Kind: MarkDrain, Until: now.Add(time.Minute), Why: "b"}, first.Until, true,
		},
		"a duration": {Mark{Kind: MarkDrain, Expires: now.Add(time.Hour)}, first.Until, true},
		"a grace":    {Mark{Kind: MarkDrain, Grace: time.Hour}, first.Until, true},
		"another kind": {
			Mark{Kind: MarkMaintenance, Until: now.Add(time.Minute)}, now.Add(time.Minute), true,
		},
	} {
		c.call.Owner = OwnerPolicy

		got, isChange := MarkSet{first}.Renewed(c.call, now)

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
	first := Mark{Kind: MarkDrain, Owner: OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for requested, want := range map[time.Duration]bool{
		time.Minute + deliveryTime:     false,
		time.Minute + deliveryTime + 1: true,
	} {
		call := Mark{Kind: first.Kind, Owner: first.Owner, Until: now.Add(requested)}

		_, got := MarkSet{first}.Renewed(call, now)

		if got != want {
			t.Errorf("a deadline in %v is a change: %v, want %v", requested, got, want)
		}
	}
}
