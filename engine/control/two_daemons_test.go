package control

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/config"
	"luavs/engine/control/mirror"
	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// A testDaemon is one of two daemons that manage the same kernel.
type testDaemon struct {
	engine *Engine
	log    servertest.LogText
	stop   func()
}

// newTestDaemon starts a daemon with two services: service 1, which all daemons declare, and the service with its own
// number. The only server of both has that number too, so the daemons disagree about service 1.
func newTestDaemon(t *testing.T, kernel plan.Kernel, number int) *testDaemon {
	d := &testDaemon{}
	d.engine = New(Options{Kernel: kernel, Log: slog.New(slog.NewTextHandler(&d.log, nil))})
	d.stop = startEngine(t, d.engine)

	srv := model.Server{Name: fmt.Sprint(number), Destination: ipvs.Destination{Addr: ipvstest.RIP(number), Weight: 1}}
	config := config.Config{Name: fmt.Sprint("daemon", number)}
	for _, n := range []int{1, number} {
		config.Services = append(config.Services, model.Service{
			Name:    fmt.Sprint("s", n),
			Spec:    ipvs.Service{ServiceKey: ipvstest.VIP(n), Scheduler: "rr"},
			Servers: []model.Server{srv},
		})
	}
	mustLoad(t, d.engine, config)
	return d
}

// problems returns what the daemon's status says is wrong with service 1, and with the service of its own.
func (d *testDaemon) problems(t *testing.T) (ofContested, ofOwn string) {
	services := mustStatus(t, d.engine).Policies[0].Services
	return services[0].Problem, services[1].Problem
}

// expectConflict checks that the daemon reports the contested service and no other, and has not flooded its log.
func (d *testDaemon) expectConflict(t *testing.T) {
	t.Helper()
	ofContested, ofOwn := d.problems(t)
	if !strings.Contains(ofContested, "look for another program that manages IPVS") {
		t.Errorf("the contested service has the problem %q, want a hint at another program", ofContested)
	}
	if ofOwn != "" {
		t.Errorf("the other service has the problem %q, want none", ofOwn)
	}

	// The first changes by the other daemon are warnings. One error then says that they recur, and the rest is omitted.
	log := d.log.String()
	if got, want := strings.Count(log, "level=WARN"), plan.RecurringCount-1; got != want {
		t.Errorf("got %d warnings, want %d", got, want)
	}
	if got := strings.Count(log, "level=ERROR"); got != 1 {
		t.Errorf("got %d errors, want 1", got)
	}
}

func TestTwoDaemonsWithOneServiceReportTheConflictUntilOneStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := &faultyKernel{Memory: ipvs.NewMemory()}
		first := newTestDaemon(t, kernel, 2)
		time.Sleep(2 * time.Second) // This keeps the daemons from reading the kernel at the same moment.
		second := newTestDaemon(t, kernel, 3)
		time.Sleep(10 * time.Second)
		kernel.takeChanges()

		// Each daemon restores the service at each of its resyncs, and no more often.
		const span = 10 * time.Minute
		const resyncs = 2 * int(span/plan.ResyncEvery)
		advance(span)
		changes := kernel.takeChanges()
		if changes < resyncs || changes > 3*resyncs {
			t.Errorf("got %d changes in %v, want 1 to 3 for each of %d resyncs", changes, span, resyncs)
		}
		first.expectConflict(t)
		second.expectConflict(t)

		// The remaining daemon gets the contested service, and leaves the other daemon's own service alone.
		second.stop()
		advance(mirror.DeletionGap + 2*plan.ResyncEvery)
		expectTable(t, kernel.Memory, "1 rr: 2=1\n2 rr: 2=1\n3 rr: 3=1")
		if got, _ := first.problems(t); got != "" {
			t.Errorf("after the other daemon has stopped: got the problem %q, want none", got)
		}
	})
}
