package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/engine/status"
)

func TestStatusAndWhyShowEveryOwner(t *testing.T) {
	now := time.Now()
	srv := status.ServerStatus{
		AdminState:       &model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerPolicy, Since: now},
		OtherAdminStates: []model.AdminState{{Kind: model.AdminMaintenance, Owner: model.OwnerOperator, By: "root", Why: "bad disk", Since: now}},
	}
	srv.OtherAdminStates = append(srv.OtherAdminStates, model.AdminState{Kind: model.AdminDrain, Owner: model.OwnerOperator + " deploy", By: "ci", Since: now})
	var out strings.Builder
	printOwners(&out, status.ServiceStatus{Servers: []status.ServerStatus{srv}})
	explainOwners(&out, srv, now)
	for _, want := range []string{"by policy (drain), operator (bad disk)", "Kept out by operator root", "(maintenance): bad disk", "operator deploy (set by ci) for"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("missing %q in:\n%s", want, &out)
		}
	}
}
