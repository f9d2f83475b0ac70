package monitor

import (
	"testing"
	"time"

	"luavs/engine/health"
	"luavs/engine/share"
)

// votingMonitor returns a monitor that has received a verdict, which may be nil. Its group never reaches another one.
func votingMonitor(verdict *share.Vote) *Monitor {
	m := monitorAfter(patientCheck())
	m.owningSet().UseGroup(share.New(share.Options{Keeper: forgetfulKeeper{}}))
	m.voting.verdict = verdict
	m.voting.clusterHasVerdict = verdict != nil
	return m
}

func TestWhatADirectorReportsToItsCluster(t *testing.T) {
	tests := []struct {
		name         string
		verdict      *share.Vote
		history      results
		wantVote     health.State
		wantReach    share.Reach
		wantStanding share.Standing
	}{
		{"a pass", plainPass, results{passed}, stateUp, share.Replies, share.Uncontested},
		{"a stray timeout", plainPass, results{passed, timedOut}, stateUp, share.Silent, share.Uncontested},
		{"silent only here", plainPass, results{timedOut}, stateDown, share.Lost, share.Outvoted},
		{"refused only here", plainPass, results{timedOut, refused}, stateDown, share.Replies, share.Outvoted},
		{"recovering", plainPass, results{timedOut, passed}, stateDown, share.Lost, share.Uncontested},
		{"recovered", plainPass, results{passed, timedOut, passed}, stateUp, share.Replies, share.Uncontested},
		{"an error", plainPass, results{passed, couldNotRun}, health.StateUnknown, share.Replies, share.Outvoted},
		{"up only here", &share.Vote{Down: true}, results{passed}, stateUp, share.Untested, share.Outvoted},
		{"no verdict", nil, results{timedOut}, stateDown, share.Untested, share.Uncontested},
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

	expect(t, "the vote", *m.voting.ownVote, share.Vote{Down: true, Cause: refused.Cause, Reason: refused.Reason})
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

	expect(t, "the standing", m.voting.standing(), share.Uncontested)
}
