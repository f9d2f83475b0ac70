package policy

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"slices"

	"luavs/engine/model"
	"luavs/ipvs"
)

// Versions before 0.8.0 record the admin states of a running remedy in the policy's store. This file releases the
// servers of a remedy that the upgrade has interrupted. The engine does that for all later runs; see [model.RunRepair].

// repairPrefix begins the store keys of these records.
const repairPrefix = "remedy/marks/"

// A repairAdminState is the JSON record of one admin state that a remedy has set.
type repairAdminState struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Owner   model.Owner
}

// inheritsRepairs reports whether an event is the start or reload of a policy whose store has records of repairs. The
// caller must then call [runtime.releaseInterruptedRepairs].
func (rt *runtime) inheritsRepairs(kind model.EventKind) bool {
	isActivation := kind == model.EventStart || kind == model.EventReload
	return isActivation && len(rt.storedValues().Names(repairPrefix)) > 0
}

// releaseInterruptedRepairs removes the recorded admin states and their records.
func (rt *runtime) releaseInterruptedRepairs(ctx context.Context) {
	values := rt.storedValues()
	for _, name := range values.Names(repairPrefix) {
		var record repairAdminState
		text, _ := values.Get(name)
		if err := json.Unmarshal(text, &record); err != nil {
			// Another goroutine has deleted the record since Names listed it, or it is not a repairAdminState and so names
			// nothing to release. Leaving such a value costs only this scan at each reload.
			continue
		}
		// An admin state without a kind removes the admin state of its owner.
		err := rt.Handle.TakeOut(ctx, record.Service, record.Server, model.AdminState{Owner: record.Owner})
		if rt.Handle.Over() {
			// The policy has been replaced or stopped, so its next version has to release the remaining admin states.
			return
		}
		// A loop that is shutting down refuses requests a moment before Over becomes true. It returns the same error as for a
		// virtual server that the policy no longer declares, but the admin state is still set and needs its record.
		isDeclared := slices.Contains(rt.remedies.services, record.Service)
		if isDeclared && errors.Is(err, model.ErrNotInForce) {
			continue
		}

		// The callers never cancel ctx, so any other error means that the server is not in the virtual server now.
		if err == nil {
			rt.Log().Info("remedy: released a server after an interrupted run",
				"service", record.Service, "server", record.Server)
		}
		values.Delete(name)
	}
}
