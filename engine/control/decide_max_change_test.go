package control

import (
	"net/netip"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/ipvs/plan"
)

func TestPostponedServersAreFoundInWhateverOrderTheyWereSaved(t *testing.T) {
	now := time.Now()
	saved := &model.SavedStep{Since: now, Held: []netip.AddrPort{poolAddr(3), poolAddr(1), poolAddr(2)}}

	step := restoreChange(saved, now)

	for _, addr := range saved.Held {
		if !plan.Has(step.Postponed, addr) {
			t.Errorf("%v is not found among the postponed servers %v", addr, step.Postponed)
		}
	}
}
