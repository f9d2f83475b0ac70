package monitor

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/checks/check"
	"luavs/engine/config"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/internal/testkit/etcdtest"
)

type forgetfulSaver struct{}

func (forgetfulSaver) Save(string, any)          {}
func (forgetfulSaver) Recall() map[string][]byte { return nil }

// A director checks one server in virtual time. It is its own probe.
type director struct {
	*fakeLoop
	monitor *Monitor
	finds   check.Result
	runs    int
}

func (d *director) String() string { return "test" }

func (d *director) Check(context.Context, check.Target) check.Result {
	d.runs++
	return d.finds
}

type voters []*director

// newCluster returns a director for each result. Two of them vote, and both must agree to take the server down.
func newCluster(t *testing.T, finds ...check.Result) voters {
	return newClusterDownIf(t, 2, finds...)
}

// newClusterDownIf is like newCluster, with the number of votes that take the check down.
func newClusterDownIf(t *testing.T, votes int, finds ...check.Result) (c voters) {
	etcd := etcdtest.NewMemory()
	for i, result := range finds {
		d := &director{fakeLoop: newLoop(), finds: result}
		name := fmt.Sprint("lb", i+1)
		group := cluster.New(cluster.Options{
			Name: name, Log: d.set.Log, History: &history.Log{}, Saver: forgetfulSaver{}, Dial: etcd.Dialer(name),
		})
		var running sync.WaitGroup
		running.Go(func() { group.Run(t.Context()) })
		t.Cleanup(running.Wait)
		connection := cluster.Connection{Lease: 5 * time.Second}
		group.Declare(t.Context(), &cluster.Spec{Connection: connection, Observers: 2, DownIf: votes})

		server := newServer("192.168.0.1", sharedCheck(d))
		d.set.UseGroup(group)
		d.load(config.Config{}, server)
		d.monitor = server.monitors[0]
		c = append(c, d)
	}
	c.settle()
	return c
}

// settleSeconds is much longer than votes take.
const settleSeconds = 20

func (c voters) settle() {
	for range settleSeconds {
		c.passSecond()
	}
}

// passSecond advances the virtual clock, and then runs each loop once.
func (c voters) passSecond() {
	time.Sleep(time.Second)
	synctest.Wait()
	for _, d := range c {
		d.set.CollectVerdicts()
		d.queue.FireDue(time.Now())
		for _, deliver := range d.finishedRuns {
			deliver()
		}
		d.finishedRuns = nil
	}
}

func TestAnOutvotedDirectorShowsTheVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newCluster(t, refused, passed)[0].monitor

		expect(t, "the state", m.State(), stateUp)
		expect(t, "the outcome", m.Result().Outcome, check.Pass)
		own, _ := m.OwnRun(m.At())
		expect(t, "its own result", own, refused)
	})
}

func TestADirectorThatLeavesItsClusterContinuesFromTheVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newCluster(t, refused, passed)[0]

		d.set.UseGroup(nil)

		expect(t, "the state", d.monitor.State(), stateUp)
		expect(t, "the vote", d.monitor.votes(), nil)
	})
}

func TestADirectorThatChangesItsClusterForgetsTheOldVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, refused, passed)

		c[0].set.UseGroup(cluster.New(cluster.Options{Saver: forgetfulSaver{}}))
		c.settle()

		expect(t, "the state", c[0].monitor.State(), stateDown)
	})
}

func TestASparedDirectorFollowsTheVerdictWithoutChecking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, passed, passed, passed)
		for _, d := range c {
			d.finds = refused
			d.runs = 0
		}

		c.settle()

		spared := 0
		for _, d := range c {
			expect(t, "the health", d.monitor.health.State, stateDown)
			_, hasRun := d.monitor.OwnRun(d.monitor.At())
			expect(t, "has a run of its own", hasRun, d.runs > 0)
			if d.runs == 0 {
				spared++
			}
		}
		expect(t, "spared directors", spared, 1)
	})
}

func TestWhichChangesInTheClusterCallForARun(t *testing.T) {
	tests := []struct {
		name   string
		before voting
		latest cluster.Verdict
		want   bool
	}{
		{"still spared", voting{isResting: true}, cluster.Verdict{Spared: true}, false},
		{"no longer spared", voting{isResting: true}, cluster.Verdict{}, true},
		{"a verdict", voting{clusterHasVerdict: true}, cluster.Verdict{Vote: plainPass}, false},
		{"a lost verdict", voting{clusterHasVerdict: true}, cluster.Verdict{}, true},
		{"an observer with a vote", voting{ownVote: plainPass}, cluster.Verdict{Observer: true}, false},
		{"an observer without one", voting{}, cluster.Verdict{Observer: true}, true},
	}
	for _, tt := range tests {
		expect(t, tt.name, tt.before.needsRun(tt.latest), tt.want)
	}
}

func TestACheckSavesItsMemoryWhileTheVerdictReplacesItsResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drained := check.Result{Outcome: check.Pass, Memory: "drain"}
		c := newCluster(t, drained, drained)

		c[0].finds = check.Result{Outcome: check.Unknown, Memory: "drain"}
		c.settle()

		expect(t, "the saved memory", c[0].monitor.Saved().Memory, "drain")
	})
}

// spared returns the director that leaves the check to the others.
func (c voters) spared() *director {
	return c[slices.IndexFunc(c, func(d *director) bool { return d.monitor.isResting() })]
}

func TestASparedDirectorRunsACheckForANewServerThatSharesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, passed, passed, passed)
		d := c.spared()
		added := time.Now()

		done := d.set.BeginAssign(false)
		d.set.Assign(newServer("192.168.0.1", sharedCheck(d)), nil, model.StateUnknown, added)
		done()
		c.settle()

		expect(t, "has confirmed its state", d.monitor.AgreesSince(added), true)
		expect(t, "rests again", d.monitor.isResting(), true)
	})
}

func TestNoDirectorLeavesAnAgentToTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newCluster(t, passed, passed, passed).spared()
		d.monitor.check.Probe = checks.Agent{}

		skipsRun := d.set.leaveToOtherDirectors(d.monitor, time.Now())

		expect(t, "skips the run", skipsRun, false)
	})
}

func TestACheckKeepsItsMemoryWhenItAdoptsAVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		drained := check.Result{Outcome: check.Pass, Memory: "drain"}
		m := monitorAfter(tcpCheck(), drained)

		m.owningSet().adoptVerdict(m, plainPass)

		expect(t, "the memory of the next run", m.target().Memory, "drain")
	})
}

func TestASparedDirectorLearnsThatACheckConnectsAfterAVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		verdict := check.Result{Outcome: check.Fail, Cause: check.Verdict}
		c := newCluster(t, verdict, verdict, verdict)
		for _, d := range c {
			d.finds = check.Result{Outcome: check.Fail, Cause: check.Timeout, Contact: check.Accepted}
		}

		c.settle()

		result := c.spared().monitor.Result()
		expect(t, "that it is only late for fail_open", result.IsLate(), false)
		expect(t, "that the run was only late", result.Observed().IsLate(), true)
	})
}
