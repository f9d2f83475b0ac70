package control

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// A clusterMember is one director of a cluster. Each has the same single server, and its own results for it.
type clusterMember struct {
	engine *Engine
	log    servertest.LogText

	// response says how the server responds to this director's checks.
	response atomic.Pointer[checkResponse]
}

// Check implements [check.Check].
func (m *clusterMember) Check(ctx context.Context, _ check.Target) check.Result {
	return m.response.Load().await(ctx)
}

// newClusterMember starts a director whose checks pass at first.
func newClusterMember(t *testing.T, name string, etcd *etcdtest.Memory, observers int) *clusterMember {
	m := &clusterMember{}
	m.response.Store(&healthy)
	log := slog.New(slog.NewTextHandler(&m.log, nil))
	m.engine = New(Options{Kernel: ipvs.NewMemory(), Log: log})
	startEngine(t, m.engine)

	config := farmWith(func(c *model.Check) {
		c.Probe = m
		c.Shared = true
		c.Schedule = schedule.Every(time.Second)
		c.Limits.Fall = 2
	})
	config.Services[0].Servers = config.Services[0].Servers[:1]
	mustLoad(t, m.engine, config)

	joinCluster(t, m.engine, name, etcd, cluster.Spec{Observers: observers, DownIf: min(observers, 2)})
	return m
}

// joinCluster makes an engine a member of a cluster until the test ends. In the spec, Observers is how many directors
// check each server, and DownIf is how many of them must vote against it.
func joinCluster(t *testing.T, e *Engine, name string, etcd *etcdtest.Memory, spec cluster.Spec) {
	t.Helper()
	group := cluster.New(cluster.Options{
		Name:    name,
		Log:     discardLog,
		History: e.History(),
		Saver:   savedRecords(nil),
		Dial:    etcd.Dialer(name),
	})
	var running sync.WaitGroup
	running.Go(func() { group.Run(t.Context()) })
	t.Cleanup(running.Wait)

	spec.Connection = cluster.Connection{Lease: 5 * time.Second}
	group.Declare(t.Context(), &spec)
	must(t, e.UseGroup(t.Context(), group))
}

// A server may die during its maintenance. When it is resumed, etcd can still hold the other directors' votes from the
// time when it was healthy, and those must not put it back in rotation.
func TestOldVotesDoNotBringUpAResumedServer(t *testing.T) {
	refusesLate := checkResponse{cause: check.Refused, delay: 900 * time.Millisecond}
	tests := []struct {
		name      string
		observers int

		// These are the server's responses after the resume, to the director that resumes it and to the two others.
		toFirst, toOthers checkResponse

		wait   time.Duration
		wantUp bool
	}{
		{"it is dead, and all directors check it", 3, refuses, refusesLate, 20 * time.Second, false},
		{"it is dead, and one director checks it", 1, refuses, refusesLate, 20 * time.Second, false},
		{"it is alive, and all directors check it", 3, healthy, healthy, time.Second, true},
		{"it is alive, and one director checks it", 1, healthy, healthy, time.Second, true},
		{"the first director is outvoted", 3, refuses, healthy, 8 * time.Second, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				etcd := etcdtest.NewMemory()
				var members []*clusterMember
				for i := range 3 {
					members = append(members, newClusterMember(t, fmt.Sprint("d", i), etcd, tt.observers))
				}
				first, others := members[0], members[1:]
				time.Sleep(30 * time.Second)
				mustCommand(t, first.engine, request.Command{Do: request.DoMaintenance, Server: "a"})
				time.Sleep(5 * time.Second)

				first.response.Store(&tt.toFirst)
				for _, m := range others {
					m.response.Store(&tt.toOthers)
				}
				mustCommand(t, first.engine, request.Command{Do: request.DoResume, Server: "a"})
				time.Sleep(tt.wait)

				// The log also shows a server that was up only for a moment. Its first such line is from the start.
				for i, m := range members {
					log := m.log.String()
					cameUp := strings.Count(log, `msg="server up"`) > 1
					if cameUp != tt.wantUp {
						t.Errorf("director %d: the server came up: got %v, want %v\n%s", i, cameUp, tt.wantUp, log)
					}
				}
			})
		})
	}
}

func TestAllDirectorsObeyAForceUntilOneResumesTheServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		etcd := etcdtest.NewMemory()
		first, second := newClusterMember(t, "d0", etcd, 2), newClusterMember(t, "d1", etcd, 2)
		expectServing := func(when string, want bool) {
			t.Helper()
			advance(30 * time.Second)
			for i, m := range []*clusterMember{first, second} {
				if srv := firstServiceStatus(t, m.engine).Servers[0]; srv.Serving != want {
					t.Errorf("%s: director %d: serving is %v, want %v: %s", when, i, srv.Serving, want, srv.Reason)
				}
			}
		}
		first.response.Store(&refuses)
		second.response.Store(&refuses)
		expectServing("at first", false)
		mustCommand(t, first.engine, request.Command{Do: request.DoDrain, Server: "a"})
		expectServing("in a drain", false)

		// The other director gets these two commands together.
		mustCommand(t, first.engine, request.Command{Do: request.DoResume, Server: "a"})
		mustCommand(t, first.engine, request.Command{Do: request.DoForce, Server: "a", For: "1h"})
		expectServing("after the force", true)

		mustCommand(t, second.engine, request.Command{Do: request.DoResume, Server: "a"})
		expectServing("after the resume", false)
	})
}
