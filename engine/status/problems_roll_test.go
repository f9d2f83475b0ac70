package status

import (
	"testing"
	"time"

	"luavs/engine/model"
)

func TestARollThatHasStoppedOrIsOverdueIsAProblem(t *testing.T) {
	running := model.OwnerOperator.Named(model.RunningRollPrefix + "1")
	const deadline = time.Hour
	const limit = deadline + rollSteps*time.Minute + rollSlack
	tests := []struct {
		name         string
		owner        model.Owner
		grace        time.Duration
		age          time.Duration
		wantProblems int
	}{
		{"stopped", model.OwnerOperator.Named(model.StoppedRoll), 0, 0, 1},
		{"at its limit", running, time.Minute, limit, 0},
		{"overdue", running, time.Minute, limit + time.Second, 1},
		{"without a limit", running, 0, 2 * limit, 0},
		{"no roll", model.OwnerOperator, time.Minute, 2 * limit, 0},
	}
	for _, tt := range tests {
		v, srv := healthyView()
		srv.AdminState = model.AdminState{Kind: model.AdminDrain, Owner: tt.owner, Grace: tt.grace, Since: noon}
		v.Draining = []model.Drain{{Destination: srv.Destination, Until: noon.Add(deadline)}}
		var s ServiceStatus

		s.noteRollProblems(v, noon.Add(tt.age))

		expect(t, tt.name, len(s.Reported), tt.wantProblems)
	}
}
