package roll

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
)

// Version 0.4.0 saved the failure that a registry reported as a drain, of which the migration leaves only the state.
func TestASavedDrainForAFailedCheckDoesNotOutlastAnUpgrade(t *testing.T) {
	inWorld(t, 1, discovered, func(w *world) {
		d := w.directors[0]
		w.list(1, critical)
		time.Sleep(5 * time.Second)
		d.stop()
		for _, kept := range d.saved.Recall() {
			first := &kept.Servers[0]
			first.State, first.Health, first.Failed = model.StateDraining, model.StateUp, false
		}
		w.policy = strings.Replace(w.policy, "local list = {}", "sleep(60) local list = {}", 1) // no new list ends the drain
		d.start()
		time.Sleep(5 * time.Second)

		all, err := d.Status(w.Context())
		if err != nil {
			w.Fatal(err)
		}
		if srv := all.Policies[0].Services[0].Servers[0]; srv.AdminState != nil || !srv.Failed || srv.Serving {
			w.Errorf("m1 is %v (failed: %v, serving: %v): %s", srv.State, srv.Failed, srv.Serving, srv.Reason)
		}
	})
}
