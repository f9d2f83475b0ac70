package engine

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/checks"
	"luavs/engine/health"
	"luavs/engine/logtest"
	"luavs/engine/model"
	"luavs/engine/share"
	"luavs/engine/share/sharetest"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// A clusterMember is a director with its own view of one server.
type clusterMember struct {
	observed
	logged logtest.Text
}

func (m *clusterMember) join(
	ctx context.Context, running *sync.WaitGroup, name string, etcd *sharetest.Memory, observers int,
) {
	log := slog.New(slog.NewTextHandler(&m.logged, nil))
	m.engine, m.health = New(ipvs.NewMemory(), log), map[netip.Addr]answer{}
	running.Go(func() { m.engine.Run(ctx) })
	check := model.Check{
		ID: "http", Probe: farmProbe{&m.observed, m.health}, Shared: true,
		Schedule: model.Every(time.Second), Timeout: time.Second, Limits: health.Limits{Rise: 1, Fall: 2},
	}
	m.config = model.Config{Name: "web", Services: []model.Service{{
		Name: "web", Spec: ipvs.Service{ServiceKey: tabletest.VIP(1), Scheduler: "rr"},
		Servers: []model.Server{{Name: "1", Destination: tabletest.Dest("1=1"), Checks: []model.Check{check}}},
	}}}
	m.load()
	g := share.New(share.Options{
		Name:    name,
		Log:     log,
		Journal: m.engine.Journal(),
		Keeper:  keepsNothing{},
		Dial:    etcd.Dialer(name),
	})
	running.Go(func() { g.Run(ctx) })
	g.Declare(ctx, &share.Spec{
		Observers:  observers,
		DownIf:     min(observers, 2),
		Connection: share.Connection{Lease: 5 * time.Second},
	})
	if err := m.engine.UseGroup(ctx, g); err != nil {
		m.Fatal(err)
	}
}

func (m *clusterMember) give(o Order) {
	if _, err := m.engine.Order(m.Context(), o); err != nil {
		m.Fatal(err)
	}
}

func TestOldVotesDoNotBringUpAResumedServer(t *testing.T) {
	refusesLate := answer{cause: checks.Refused, delay: 900 * time.Millisecond}
	for name, c := range map[string]struct {
		observers     int
		first, others answer // what the directors find after the resume
		after         time.Duration
		isUp          bool
	}{
		"dead":                        {3, refuses, refusesLate, 20 * time.Second, false},
		"dead, and some checks rest":  {1, refuses, refusesLate, 20 * time.Second, false},
		"alive":                       {3, answer{}, answer{}, time.Second, true},
		"alive, and some checks rest": {1, answer{}, answer{}, time.Second, true},
		"one director is outvoted":    {3, refuses, answer{}, 8 * time.Second, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, stop := context.WithCancel(t.Context())
				var running sync.WaitGroup
				defer running.Wait()
				defer stop()
				etcd, members := sharetest.NewMemory(), make([]*clusterMember, 3)
				for i := range members {
					members[i] = &clusterMember{observed: observed{T: t}}
					members[i].join(ctx, &running, fmt.Sprint("d", i), etcd, c.observers)
				}
				time.Sleep(30 * time.Second)
				members[0].give(Order{Do: DoMaintenance, Server: "1"})
				time.Sleep(5 * time.Second)
				for _, m := range members {
					m.set(m.health, c.others, 1)
				}
				members[0].set(members[0].health, c.first, 1)
				members[0].give(Order{Do: DoResume, Server: "1"})
				time.Sleep(c.after)
				for i, m := range members {
					const once = 1 // at the start
					if isUp := strings.Count(m.logged.String(), `msg="server up"`) > once; isUp != c.isUp {
						t.Errorf("director %d: came up: %v, want %v\n%s", i, isUp, c.isUp, m.logged.String())
					}
				}
			})
		})
	}
}
