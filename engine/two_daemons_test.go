package engine

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/logtest"
	"luavs/engine/model"
	"luavs/engine/plan"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// testDaemon is one of two daemons on one kernel.
type testDaemon struct {
	engine *Engine
	log    logtest.Text
	stop   func()
}

// newTestDaemon starts a daemon that declares the service of its number, and tcp 10.0.0.1:80, which all
// daemons declare. Both have the server of its number.
func newTestDaemon(t *testing.T, kernel plan.Kernel, number int) *testDaemon {
	r := &testDaemon{}
	r.engine = New(kernel, slog.New(slog.NewTextHandler(&r.log, nil)))
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); r.engine.Run(ctx) }()
	r.stop = func() { end(); <-ended }
	c := model.Config{Name: fmt.Sprint("daemon", number)}
	for _, n := range []int{1, number} {
		srv := model.Server{Name: fmt.Sprint(number), Destination: tabletest.Dest(fmt.Sprint(number, "=1"))}
		c.Services = append(c.Services, model.Service{
			Name:    fmt.Sprint("s", n),
			Spec:    ipvs.Service{ServiceKey: tabletest.VIP(n), Scheduler: "rr"},
			Servers: []model.Server{srv},
		})
	}
	if err := r.engine.Load(ctx, c); err != nil {
		t.Fatal(err)
	}
	return r
}

// problems returns the problems of a daemon's services in its status.
func (r *testDaemon) problems(t *testing.T) (all []string) {
	status, err := r.engine.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range status.Policies[0].Services {
		all = append(all, s.Problem)
	}
	return all
}

// Two daemons that declare the same service change it at each resync, and no more often. Both report
// that, and restore the service that only they declare. When one ends, the other owns the common
// service, and the problem disappears.
func TestTwoDaemonsWithOneServiceReportTheConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := &faultyKernel{Memory: ipvs.NewMemory()}
		first := newTestDaemon(t, kernel, 2)
		time.Sleep(2 * time.Second) // so that they do not read the kernel at the same time
		second := newTestDaemon(t, kernel, 3)
		time.Sleep(10 * time.Second)
		kernel.takeChanges()
		const lasts = 10 * time.Minute
		time.Sleep(lasts)
		synctest.Wait()
		if looks, got := 2*int(lasts/plan.ResyncEvery), kernel.takeChanges(); got < looks || got > 3*looks {
			t.Errorf("%d changes in %v, want 1 to 3 for each of %d looks", got, lasts, looks)
		}
		for _, r := range []*testDaemon{first, second} {
			got := r.problems(t)
			if !strings.Contains(got[0], "look for another program that manages IPVS") {
				t.Errorf("the shared service has the problem %q, want a hint at another program", got[0])
			}
			if got[1] != "" {
				t.Errorf("the other service has the problem %q, want none", got[1])
			}
			text := r.log.Take()
			warned, wrong := strings.Count(text, "level=WARN"), strings.Count(text, "level=ERROR")
			if warned != plan.RecurringCount-1 || wrong != 1 {
				t.Errorf("logged %d warnings and %d errors, want %d and 1", warned, wrong, plan.RecurringCount-1)
			}
		}
		second.stop()
		time.Sleep(deletionGap + 2*plan.ResyncEvery)
		synctest.Wait()
		want := "-A -t 10.0.0.1:80 -s rr\n-a -t 10.0.0.1:80 -r 192.168.0.2:80 -m -w 1\n" +
			"-A -t 10.0.0.2:80 -s rr\n-a -t 10.0.0.2:80 -r 192.168.0.2:80 -m -w 1\n" +
			"-A -t 10.0.0.3:80 -s rr\n-a -t 10.0.0.3:80 -r 192.168.0.3:80 -m -w 1\n"
		if got := kernel.String(); got != want {
			t.Errorf("the table is\n%s\nwant\n%s", got, want)
		}
		if got := first.problems(t); got[0] != "" {
			t.Errorf("the status still says %q", got[0])
		}
		first.stop()
	})
}
