package window

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/ipvs"
)

// Maintenance is windows that are active.
type Maintenance []*model.Window

// MaintenanceAt is [Set.Maintenance] for a policy that does not run.
func MaintenanceAt(all []*model.Window, now time.Time) Maintenance {
	return slices.DeleteFunc(slices.Clone(all), func(w *model.Window) bool { return !w.IsActive(now) })
}

// Closing returns the windows that close the service with a key and a name. A monitor has no clients, and is never closed.
func (m Maintenance) Closing(key ipvs.ServiceKey, name string) (closing Maintenance) {
	for _, w := range m {
		if w.Close && !key.IsMonitor() && w.Covers(history.Subject{Service: key.String(), Name: name}.IsService) {
			closing = append(closing, w)
		}
	}
	return closing
}

// closes reports whether a window closes the service of a server.
func closes(w *model.Window, server history.Subject) bool {
	if !w.Close {
		return false
	}
	// The key of a monitor may not parse, and then it is no virtual server either.
	key, err := ipvs.ParseServiceKey(server.Service)
	return err == nil && len(Maintenance{w}.Closing(key, server.Name)) > 0
}

// AdminStates returns the admin states of a server with those of the windows that hold it, and without those of all
// other windows, including ones that no longer exist. An admin state that it already has stays as it is.
func (m Maintenance) AdminStates(server history.Subject, all model.AdminStateSet, now time.Time) model.AdminStateSet {
	var holders []model.Owner
	for _, w := range m {
		if closes(w, server) || w.Holds(server.IsService, server.IsServer) {
			holders = append(holders, w.Owner())
		}
	}
	for _, owner := range holders {
		if all.Of(owner).Kind == "" {
			all = all.With(model.AdminState{Kind: model.AdminMaintenance, Owner: owner, By: string(owner), Why: "scheduled maintenance", Since: now})
		}
	}
	return all.Without(func(o model.Owner) bool { return o.Kind() == model.OwnerWindow && !slices.Contains(holders, o) })
}
