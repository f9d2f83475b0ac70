package monitor

import (
	"testing"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// votingMonitor returns a monitor that has received a verdict, which may be nil. Its group never reaches another one.
func votingMonitor(verdict *cluster.Vote) *Monitor {
	m := monitorAfter(patientCheck())
	m.owningSet().UseGroup(cluster.New(cluster.Options{Saver: forgetfulSaver{}}))
	m.voting.verdict = verdict
	m.voting.clusterHasVerdict = verdict != nil
	return m
}

func TestWhatADirectorReportsToItsCluster(t *testing.T) {
	tests := []struct {
		name         string
		verdict      *cluster.Vote
		history      results
		wantVote     model.State
		wantReach    cluster.Reach
		wantStanding cluster.Standing
	}{
		{"a pass", plainPass, results{passed}, stateUp, cluster.Replies, cluster.Uncontested},
		{"a stray timeout", plainPass, results{passed, timedOut}, stateUp, cluster.Silent, cluster.Uncontested},
		{"silent only here", plainPass, results{timedOut}, stateDown, cluster.Lost, cluster.Outvoted},
		{"refused only here", plainPass, results{timedOut, refused}, stateDown, cluster.Replies, cluster.Outvoted},
		{"recovering", plainPass, results{timedOut, passed}, stateDown, cluster.Lost, cluster.Uncontested},
		{"recovered", plainPass, results{passed, timedOut, passed}, stateUp, cluster.Replies, cluster.Uncontested},
		{"an error", plainPass, results{passed, couldNotRun}, model.StateUnknown, cluster.Replies, cluster.Outvoted},
		{"up only here", &cluster.Vote{Down: true}, results{passed}, stateUp, cluster.Untested, cluster.Outvoted},
		{"no verdict", nil, results{timedOut}, stateDown, cluster.Untested, cluster.Uncontested},
	}
	for _, tt := range tests {
		m := votingMonitor(tt.verdict)

		report(m, tt.history...)

		expect(t, tt.name+", the vote", m.voting.ownVote.State(), tt.wantVote)
		expect(t, tt.name+", the reach", m.reach(), tt.wantReach)
		expect(t, tt.name+", the standing", m.voting.standing(), tt.wantStanding)
	}
}

func TestANewReasonAloneCausesNoNewVote(t *testing.T) {
	m := votingMonitor(nil)
	reworded := refused
	reworded.Reason = "port closed"

	report(m, refused, reworded)

	expect(t, "the vote", *m.voting.ownVote, cluster.Vote{Down: true, Cause: refused.Cause, Reason: refused.Reason})
}

func TestAVerdictOfUpIsDoubtedUntilTheOthersCouldHaveChangedIt(t *testing.T) {
	tests := []struct {
		name    string
		history results
		waited  time.Duration
		want    bool
	}{
		{"a pass", results{passed}, 0, true},
		{"too few runs", results{refused, refused, refused}, voteLag, false},
		{"too little time", results{refused, refused, refused, refused}, voteLag - time.Second, false},
		{"enough of both", results{refused, refused, refused, refused}, voteLag, true},
	}
	for _, tt := range tests {
		m := votingMonitor(plainPass)
		m.RunNow()
		m.voting.verdictRequest.since = noon.Add(-tt.waited)

		report(m, tt.history...)

		expect(t, tt.name+" confirms it", m.AgreesSince(noon), tt.want)
	}
}

func TestADirectorIsNoLongerOutvotedOnceTheVerdictIsGone(t *testing.T) {
	m := votingMonitor(plainPass)
	report(m, refused)

	m.owningSet().applyVerdict(m, noon)

	expect(t, "the standing", m.voting.standing(), cluster.Uncontested)
}
