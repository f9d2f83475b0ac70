package override

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
)

// Saved returns the commands in their saved form.
func (sc *Service) Saved() *model.SavedOverrides {
	return &model.SavedOverrides{Records: slices.Clone(sc.records), Shared: sc.isShared}
}

// restore loads the commands from the saved state of their service, which may be nil.
func (sc *Service) restore(saved *model.SavedService, now time.Time) {
	if saved == nil {
		// Nothing has been ended here, so there is nothing to pass on.
		sc.isShared = true
		return
	}
	kept := cmp.Or(saved.Commands, &model.SavedOverrides{})
	sc.isShared = kept.Shared
	for _, stored := range kept.Records {
		if stored == nil || !isValid(stored.Override, settings[stored.Do]) {
			continue
		}
		r := *stored
		r.Since, r.Absence.Since = restoredTime(r.Since, now), restoredTime(r.Absence.Since, now)
		sc.set(KeyOf(&r), &r)
	}
}

// restoredTime converts a saved time in the past to the monotonic clock. The wall clock may have been set back since,
// which must not prolong what counts from that time.
func restoredTime(t, now time.Time) time.Time {
	if t.After(now) {
		return now
	}
	return schedule.Monotonic(t, now)
}
