package cluster_test

import (
	"testing"

	"luavs/engine/ha/cluster"
	"luavs/engine/ha/etcd"
)

func TestADirectorLogsThoseThatJoinFromItselfOn(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		c.expectLogged(lb1, "director joined", 2)
		c.expectLogged(lb2, "director joined", 1)
	})
}

func TestTwoDirectorsWithOneNameAreAProblem(t *testing.T) {
	withEither(t, func(c *testCluster) {
		c.adjust = func(o *cluster.Options) { o.Name = "lb" }

		_, second := c.joinTwo()

		c.expectProblems(second, "its own name with --director")
	})
}

func TestDifferentRulesAreAProblem(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1 := c.join(1)

		c.spec.DownIf = 1
		c.join(2)

		c.expectProblems(lb1, "lb2 has observers = 2, down_if = 1")
	})
}

func TestACrashedDirectorIsMissingUntilItIsForgotten(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		c.cut(c.join(1))
		lb2 := c.join(2)
		c.expect("missing", lb2.Status().Missing, "[lb1]")

		c.expect("forgets one that runs", lb2.ForgetDirector("lb2"), false)
		c.expect("forgets the missing one", lb2.ForgetDirector("lb1"), true)
		propagate()

		c.expect("missing afterwards", lb2.Status().Missing, "[]")
	})
}

func TestAStoppedDirectorIsExpectedUntilItReturnsOrIsForgotten(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		lb1, lb2 := c.joinTwo()

		lb1.stop()
		propagate()
		c.expect("missing", lb2.Status().Missing, "[]")
		c.expect("stopped", len(lb2.Status().Stopped), 1)

		lb1 = c.join(1)
		c.expect("stopped after its return", len(lb2.Status().Stopped), 0)

		lb1.stop()
		propagate()
		lb2.ForgetDirector("lb1")
		propagate()
		c.expect("stopped after it was forgotten", len(lb2.Status().Stopped), 0)
	})
}

func TestAStopIsReadAsVersion060WroteIt(t *testing.T) {
	withEtcd(t, func(c *testCluster) {
		store, err := c.etcd.Dialer("lb1")(c.Context(), cluster.Connection{})
		c.expect("error of the connection", err, nil)
		_, _, err = store.Write(c.Context(), []etcd.Write{
			{Key: "witnesses/lb1", Value: []byte(`true`)},
			{Key: "stopped/lb1", Value: []byte(`"1999-12-31T23:00:00Z"`)},
		})
		c.expect("error of the write", err, nil)

		lb2 := c.join(2)

		c.expect("stopped", lb2.Status().Stopped, "map[lb1:1999-12-31 23:00:00 +0000 UTC]")
	})
}
