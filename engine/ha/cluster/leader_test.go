package cluster_test

import (
	"context"
	"testing"
	"time"

	"luavs/engine/ha/cluster"
)

func (d *director) candidate() *cluster.Candidate { return &cluster.Candidate{Group: d.Group} }

// awaitTerm waits until a candidate runs the job "backup".
func (c *testCluster) awaitTerm(candidate *cluster.Candidate) *cluster.Term {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), 2*lease)
	defer cancel()
	term, err := candidate.AwaitTerm(ctx, "backup")
	if term == nil {
		c.Fatalf("got the error %v, want a term", err)
	}
	return term
}

func TestTheFirstDirectorToAskLeads(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		_, first := lb1.candidate().Term(c.Context(), "backup")
		_, second := lb2.candidate().Term(c.Context(), "backup")

		c.expect("error of the first", first, nil)
		c.expect("error of the second", second, "lb1 leads backup")
		c.expect("jobs of lb1", lb2.Status().Directors[0].Leads, "[backup]")
	})
}

func TestATermEndsBeforeTheNextBegins(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		first := c.awaitTerm(lb1.candidate())

		c.etcd.Cut("lb1", true)
		second := c.awaitTerm(lb2.candidate())

		c.expect("first term", first.Err(), context.Canceled)
		c.expect("the token has risen", second.Token > first.Token, true)
	})
}

func TestAJobOutlastsItsLastCandidateForALease(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()
		candidate := lb1.candidate()
		term := c.awaitTerm(candidate)
		time.Sleep(2 * lease)

		candidate.Withdraw()
		time.Sleep(lease - time.Second)
		c.expect("term within the lease", term.Err(), nil)

		c.awaitTerm(lb2.candidate())
		c.expect("term after the lease", term.Err(), context.Canceled)
		_, err := candidate.Term(c.Context(), "backup")
		c.expect("error of the withdrawn candidate", err, "this policy is no longer active")
	})
}

func TestNobodyLeadsWithoutEtcd(t *testing.T) {
	withEither(t, func(c *testCluster) {
		lb1 := c.join(1)
		c.cut(lb1)
		askedAt := time.Now()

		_, err := lb1.candidate().Term(c.Context(), "backup")

		c.expect("error", err, cluster.ErrAlone)
		c.expect("wait", time.Since(askedAt), "0s")
	})
}

func TestADirectorLeadsAllJobsUntilItShares(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		c.expect("token without a group", c.awaitTerm(&cluster.Candidate{}).Token, 0)
		lb1 := c.join(1)
		lb1.Declare(c.Context(), nil)
		term := c.awaitTerm(lb1.candidate())
		propagate()
		c.expect("term while nothing is shared", term.Err(), nil)

		lb1.Declare(c.Context(), new(c.spec))

		c.expect("term afterwards", term.Err(), context.Canceled)
	})
}
