package override

import (
	"cmp"
	"net/netip"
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
	kept := saved.Commands
	if kept == nil {
		kept = commandsOfEarlierVersion(saved)
	}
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

// commandsOfEarlierVersion derives the commands from the state of the servers, which is all that versions before 0.6.0
// save. They also drop the commands that a later version has saved, so what changes during a rollback is not undone.
func commandsOfEarlierVersion(saved *model.SavedService) *model.SavedOverrides {
	var all []*Record
	add := func(r Record) {
		r.Stamp = int64(len(all) + 1)
		all = append(all, &r)
	}
	addAdminState := func(server netip.AddrPort, m model.AdminState, absence model.Absence) {
		m.Owner = cmp.Or(m.Owner, model.OwnerBy(m.By))
		r := OfAdminState(server, m)
		r.Absence = absence
		if !m.Owner.IsDerived() && !m.Failing {
			add(r)
		}
	}

	for _, a := range saved.Added {
		if a.Origin == model.OriginAdded {
			add(OfMember(a.DynamicServer))
		}
	}
	// Admin states are saved with the newest first.
	for _, a := range slices.Backward(saved.Absent) {
		addAdminState(a.Addr, a.AdminState, model.Absence{Name: a.Name, Since: a.Since, Out: a.AdminState.Out})
	}
	for _, srv := range saved.Servers {
		for _, m := range slices.Backward(srv.OtherAdminStates) {
			addAdminState(srv.Addr, m, model.Absence{})
		}
		if srv.AdminState != nil {
			addAdminState(srv.Addr, *srv.AdminState, model.Absence{})
		}
		if srv.Weight != srv.Declared {
			add(Record{Server: srv.Addr, Override: model.Override{Do: DoWeight, Weight: srv.Weight, Declared: srv.Declared}})
		}
	}
	return &model.SavedOverrides{Records: all}
}
