package status

import (
	"cmp"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/clock/schedule"
)

const (
	// rollSteps is for how many steps a roll can keep a server out: the drain after its deadline, the update, and the
	// recovery. The grace of its admin state is the time limit of each.
	rollSteps = 3

	// rollSlack is how long a roll may take beyond that to end its command, outlast a restart, and say that it has stopped.
	rollSlack = 2 * time.Minute
)

// noteRollProblems adds a problem for each server that a roll has left out of rotation. A command that was killed
// cannot say so, and is recognised by its time limits.
func (s *ServiceStatus) noteRollProblems(v *model.ServiceView, now time.Time) {
	if v.Leaving {
		return
	}
	drainsEnd := lastDrainEnds(v)
	for _, srv := range v.Servers {
		for _, m := range adminStatesOf(srv) {
			limit := drainsEnd[m.Owner].Add(rollSteps*m.Grace + rollSlack)
			switch {
			case m.Owner == model.OwnerOperator.Named(model.StoppedRoll):
				s.addServerProblem(srv, stoppedRoll(m))
			case m.RollStopped != "":
				s.addServerProblem(srv, interruptedJob(m))
			case m.Owner.IsRunningRoll() && m.Grace > 0 && now.After(limit):
				s.addServerProblem(srv, killedRoll(m, srv))
			}
		}
	}
}

// lastDrainEnds returns for each running roll when the last of its drains has ended, or will at its deadline. The update
// of a batch waits for that. A drain without a deadline counts with its beginning.
func lastDrainEnds(v *model.ServiceView) map[model.Owner]time.Time {
	ends := map[model.Owner]time.Time{}
	extend := func(srv *model.ServerView, deadline time.Time) {
		for _, m := range adminStatesOf(srv) {
			if m.Owner.IsRunningRoll() {
				ends[m.Owner] = schedule.Latest(ends[m.Owner], schedule.Latest(deadline, cmp.Or(m.Out, m.Since)))
			}
		}
	}
	for _, srv := range v.Servers {
		extend(srv, time.Time{})
	}
	for _, d := range v.Draining {
		if srv := v.Server(d.Destination.Addr); srv != nil {
			extend(srv, d.Until)
		}
	}
	return ends
}

func adminStatesOf(srv *model.ServerView) []model.AdminState {
	if srv.AdminState.Kind == "" {
		return nil
	}
	return append([]model.AdminState{srv.AdminState}, srv.OtherAdminStates...)
}

func stoppedRoll(m model.AdminState) problem.Problem {
	p := problem.New(problem.RollStopped, cmp.Or(m.Why, "a roll stopped at this server"))
	p.Since = m.Since
	return p
}

// interruptedJob sets no beginning, because the drain of a job is older than its interruption.
func interruptedJob(m model.AdminState) problem.Problem {
	p := problem.New(problem.RollStopped, "the roll stopped at this server: "+m.RollStopped)
	if !m.Expires.IsZero() {
		p.Advice = "Check its update, and run the job again. Its drain expires after the roll's timeout."
	}
	return p
}

func killedRoll(m model.AdminState, srv *model.ServerView) problem.Problem {
	p := problem.New(problem.RollStopped, "a roll has exceeded its time limits at this server, and was probably killed")
	p.Advice = fmt.Sprintf("Check its release, and end the drain with: luavs resume --owner %s %v", m.Owner.Name(), srv.Destination.Addr)
	return p.About(m.Owner.Name())
}
