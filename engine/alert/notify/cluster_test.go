package notify

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/store"
	"luavs/internal/testkit/etcdtest"
)

// joinCluster returns a rig whose director is a member of the cluster in a simulated etcd, and a function with which
// it leaves. Directors that get the same store behave as if it were replicated between them.
func joinCluster(t *testing.T, director string, etcd *etcdtest.Memory, saved *store.Store) (r *rig, leave func()) {
	r = newRig(t)
	r.editList(func(list *model.ProblemList) { list.Director = director })
	group := cluster.New(cluster.Options{
		Name:    director,
		Log:     r.bench.Host.Log(),
		History: &history.Log{},
		Saver:   store.Volatile().Records("share"),
		Dial:    etcd.Dialer(director),
	})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { group.Run(ctx) })
	leave = func() {
		cancel()
		running.Wait()
	}
	t.Cleanup(leave)

	connection := cluster.Connection{Endpoints: []string{"etcd"}, Prefix: "luavs/", Lease: time.Minute}
	group.Declare(ctx, &cluster.Spec{Connection: connection, Observers: 1, DownIf: 1})
	// Declare returns before the director is a member, which takes some more requests to etcd.
	time.Sleep(time.Second)

	r.bench.Host.Candidate.Group = group
	r.bench.Host.Store = saved
	r.load("")
	return r, leave
}

func TestEqualNotesOfSeveralDirectorsAreSentOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		etcd := etcdtest.NewMemory()
		store := store.Volatile()
		first, _ := joinCluster(t, "lb1", etcd, store)
		second, _ := joinCluster(t, "lb2", etcd, store)

		first.bench.Must(t, `note "backup failed"`)
		second.bench.Must(t, `note "backup failed"`)
		first.runUntil(30 * time.Second)
		second.runUntil(time.Minute)

		first.mustHaveAccepted(1)
		second.mustHaveAccepted(0)
	})
}

func TestANewLeaderContinuesWhereTheLastOneStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		etcd := etcdtest.NewMemory()
		store := store.Volatile()
		first, leave := joinCluster(t, "lb1", etcd, store)
		second, _ := joinCluster(t, "lb2", etcd, store)

		// The director whose notifier runs first becomes the leader.
		first.setOpen(serverDown("shop", 1))
		second.setOpen(serverDown("shop", 1))
		first.runUntil(5 * time.Second)
		second.runUntil(30 * time.Second)
		first.runUntil(time.Minute)

		leave()
		second.runUntil(2 * time.Minute)
		second.endProblems()
		second.runUntil(3 * time.Minute)

		want := first.mustHaveAccepted(1)[0].Alerts[0].resolvedAs("web1 in shop up again")
		if got := second.mustHaveAccepted(1)[0].Alerts[0]; got != want {
			t.Errorf("got %+v from the new leader, want %+v", got, want)
		}
	})
}

func TestAClusterDeliversWhatItsLeaderCannot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		etcd, store := etcdtest.NewMemory(), store.Volatile()
		leader, _ := joinCluster(t, "lb1", etcd, store)
		leader.runUntil(5 * time.Second)
		other, _ := joinCluster(t, "lb2", etcd, store)
		s := &site{t: t, lb: []*rig{leader, other}, running: []*rig{leader, other}}

		leader.failWith(errUnreachable)
		s.setOpen(serviceDown("shop"))
		s.expect(promptly, "lb2 problem service-affected")
		s.setOpen()
		s.expect(atLength, "lb2 resolved service-affected")
		leader.acceptAll()
		s.expect(atLength)
		wantError(t, leader.runErr, "unreachable")

		// Every director of a cluster has clients, and this one has a virtual server that the leader lacks.
		leader.subjects = nil
		other.setOpen(serviceDown("blog"))
		s.expect(promptly, "lb1 problem service-affected")
		s.expect(atLength)
		other.endProblems()
		resolution := s.expect(promptly, "lb1 resolved service-affected")[0]
		wantContains(t, resolution.Summary, "no longer reported by any director")
	})
}
