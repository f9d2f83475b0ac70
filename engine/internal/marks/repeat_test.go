package marks

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestARepeatedCallKeepsItsDeadline(t *testing.T) {
	start := time.Unix(1000, 0)
	now := start.Add(20 * time.Second)
	first := model.Mark{Kind: model.MarkDrain, Owner: model.OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for name, c := range map[string]struct {
		call       model.Mark
		wantUntil  time.Time
		wantChange bool
	}{
		"the same deadline": {model.Mark{Kind: model.MarkDrain, Until: now.Add(time.Minute)}, first.Until, false},
		"no deadline":       {model.Mark{Kind: model.MarkDrain}, first.Until, false},
		"a longer deadline": {model.Mark{Kind: model.MarkDrain, Until: now.Add(time.Hour)}, now.Add(time.Hour), true},
		"a shorter deadline": {
			model.Mark{Kind: model.MarkDrain, Until: now.Add(time.Second)}, now.Add(time.Second), true,
		},
		"another reason": {
			model.Mark{Kind: model.MarkDrain, Until: now.Add(time.Minute), Why: "b"}, first.Until, true,
		},
		"a duration": {model.Mark{Kind: model.MarkDrain, Expires: now.Add(time.Hour)}, first.Until, true},
		"a grace":    {model.Mark{Kind: model.MarkDrain, Grace: time.Hour}, first.Until, true},
		"another kind": {
			model.Mark{Kind: model.MarkMaintenance, Until: now.Add(time.Minute)}, now.Add(time.Minute), true,
		},
	} {
		c.call.Owner = model.OwnerPolicy

		got, isChange := Set{first}.Renewed(c.call, now)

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
	first := model.Mark{Kind: model.MarkDrain, Owner: model.OwnerPolicy, Since: start, Until: start.Add(time.Minute)}
	for requested, want := range map[time.Duration]bool{
		time.Minute + deliveryTime:     false,
		time.Minute + deliveryTime + 1: true,
	} {
		call := model.Mark{Kind: first.Kind, Owner: first.Owner, Until: now.Add(requested)}

		_, got := Set{first}.Renewed(call, now)

		if got != want {
			t.Errorf("a deadline in %v is a change: %v, want %v", requested, got, want)
		}
	}
}
