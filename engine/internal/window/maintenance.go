package window

import (
	"slices"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/journal"
	"luavs/engine/model"
)

// Maintenance is windows that are active.
type Maintenance []*model.Window

// MaintenanceAt is [Set.Maintenance] for a policy that does not run.
func MaintenanceAt(all []*model.Window, now time.Time) Maintenance {
	return slices.DeleteFunc(slices.Clone(all), func(w *model.Window) bool { return !w.IsActive(now) })
}

// Marks returns the marks of a server with those of the windows that hold it, and without those of all other
// windows, including ones that no longer exist. A mark that it already has stays as it is.
func (m Maintenance) Marks(server journal.Subject, all marks.Set, now time.Time) marks.Set {
	var holders []model.Owner
	for _, w := range m {
		if w.Holds(server.IsService, server.IsServer) {
			holders = append(holders, w.Owner())
		}
	}
	for _, owner := range holders {
		if all.Of(owner).Kind == "" {
			all = all.With(model.Mark{Kind: model.MarkMaintenance, Owner: owner, By: string(owner), Why: "scheduled maintenance", Since: now})
		}
	}
	return all.Without(func(o model.Owner) bool { return o.Kind() == model.OwnerWindow && !slices.Contains(holders, o) })
}
