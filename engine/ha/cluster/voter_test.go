package cluster_test

import (
	"context"
	"strconv"
	"testing"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
)

var (
	up   = &cluster.Vote{}
	down = &cluster.Vote{Down: true, Reason: "refused"}
)

// vote adds the target with a number, which has a host of its own, and casts a vote on it.
func (d *director) vote(number int, fingerprint string, vote *cluster.Vote) *cluster.Target {
	target := d.NewVoter().AddWithFingerprint(cluster.Hash(strconv.Itoa(number)), fingerprint, addrOf(number), nil)
	cast(target, vote, cluster.Replies)
	return target
}

func cast(target *cluster.Target, vote *cluster.Vote, reach cluster.Reach) {
	target.Cast(vote, reach)
	propagate()
}

func TestAVerdictFollowsTheVotes(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		ours := lb1.vote(0, "", down)
		c.expect("undecided after one vote", lb1.Status().Undecided, 1)

		theirs := lb2.vote(0, "", up)
		c.expect("verdict on a disagreement", ours.Verdict().Vote, up)
		c.expect("opinions", ours.Opinions(), "[{lb1 down refused} {lb2 up }]")

		cast(theirs, down, cluster.Replies)
		c.expect("verdict on an agreement", ours.Verdict().Vote, down)

		theirs.Remove()
		propagate()
		c.expect("verdict after a withdrawal", ours.Verdict().Vote, nil)
		c.expect("targets of lb2", lb2.Status().Targets, 0)
	})
}

func TestAVoterIsNotifiedOfANewWeight(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		voter := c.join(1).NewVoter()
		target := voter.Add(cluster.Hash("web"), addrOf(0), nil)
		cast(target, up, cluster.Replies)
		c.expect("changed targets at first", len(voter.Changed()), 1)
		lighter := &cluster.Vote{Advice: check.Advice{Kind: check.SetWeight, Value: 3}}

		cast(target, lighter, cluster.Replies)

		c.expect("signals", len(voter.Ready()), 1)
		c.expect("changed targets", len(voter.Changed()), 1)
		c.expect("verdict", target.Verdict().Vote, lighter)
	})
}

func TestOnlyVotesWithTheSameFingerprintCount(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		lb1.vote(0, "a", up)

		c.expect("verdict with the same", lb2.vote(0, "a", nil).Verdict().Vote, up)
		c.expect("verdict with another", lb2.vote(0, "b", nil).Verdict().Vote, nil)
	})
}

func TestOnlyObserversCheck(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		all := []*director{c.join(1), c.join(2), c.join(3)}

		for _, d := range all {
			d.vote(0, "", up)
		}

		checked := 0
		for _, d := range all {
			c.expect("targets of "+d.Name, d.Status().Targets, 1)
			checked += d.Status().Checked
		}
		c.expect("directors that check", checked, c.spec.Observers)
	})
}

func TestVotesFromBeforeAnOutageAreNotRepeated(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1 := c.join(1)
		target := lb1.vote(0, "", up)

		c.cut(lb1)
		c.reconnect(lb1)

		c.expect("verdict", target.Verdict().Vote, nil)
	})
}

func TestADirectorThatReachesNothingAbstainsAndResigns(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		term := c.awaitTerm(lb1.candidate())
		all := []*cluster.Target{lb1.vote(0, "", up), lb1.vote(1, "", up), lb1.vote(2, "", up)}

		for _, target := range all {
			cast(target, down, cluster.Lost)
		}
		c.expectProblems(lb2, "lb1 abstains")
		c.expect("opinions", all[0].Opinions(), "[{lb2 unknown }]")
		c.expect("cut off", lb1.IsCutOff(), true)
		c.expect("term", term.Err(), context.Canceled)

		for _, target := range all {
			cast(target, up, cluster.Replies)
		}
		c.expectProblems(lb2)
		c.expectLogged(lb1, "votes again", 1)
	})
}

func TestBeingOutvotedOnMostChecksIsAProblem(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		first, second := lb1.vote(0, "", up), lb1.vote(1, "", up)

		first.SetStanding(cluster.Outvoted)
		second.SetStanding(cluster.Outvoted)
		propagate()
		c.expectProblems(lb2, "lb1 is outvoted")

		second.SetStanding(cluster.Uncontested)
		propagate()
		c.expectProblems(lb2)
	})
}

func TestLosingOneServerIsAProblemOfThatDirector(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		reached, lost := lb1.vote(0, "", up), lb1.vote(1, "", up)
		cast(reached, up, cluster.Replies)

		cast(lost, down, cluster.Lost)
		propagate()
		c.expectProblems(lb1, "lb1 gets no response from a server")
		c.expectProblems(lb2)

		cast(lost, up, cluster.Replies)
		propagate()
		c.expectProblems(lb1)
	})
}
