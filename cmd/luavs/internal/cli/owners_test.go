package cli

import (
	"strings"
	"testing"
	"time"

	"luavs/engine"
	"luavs/engine/model"
)

func TestStatusAndWhyShowEveryOwner(t *testing.T) {
	now := time.Now()
	srv := engine.ServerStatus{
		Mark:       &engine.Mark{Kind: engine.MarkDrain, Owner: model.OwnerPolicy, Since: now},
		OtherMarks: []engine.Mark{{Kind: engine.MarkMaintenance, Owner: model.OwnerOperator, By: "root", Why: "bad disk", Since: now}},
	}
	srv.OtherMarks = append(srv.OtherMarks, engine.Mark{Kind: engine.MarkDrain, Owner: model.OwnerOperator + " deploy", By: "ci", Since: now})
	var out strings.Builder
	printOwners(&out, engine.ServiceStatus{Servers: []engine.ServerStatus{srv}})
	explainOwners(&out, srv, now)
	for _, want := range []string{"by policy (drain), operator (bad disk)", "Kept out by operator root", "(maintenance): bad disk", "operator deploy (set by ci) for"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("missing %q in:\n%s", want, &out)
		}
	}
}
