package engine

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/engine/tabletest"
	"luavs/ipvs"
)

// countingKeeper counts the records that it gets, and drops them.
type countingKeeper struct{ records int }

func (k *countingKeeper) Recall() map[ipvs.ServiceKey]*model.Kept { return nil }

func (k *countingKeeper) Keep(ipvs.ServiceKey, *model.Kept) { k.records++ }

func (k *countingKeeper) Sync(context.Context) error { return nil }

func TestUnchangedStateIsNotSavedAgain(t *testing.T) {
	l := idleLoop(t.Context())
	k := &countingKeeper{}
	l.registry.keeper = k
	l.activate(farm(passes))
	l.runCycle()
	services, first := len(l.services.declared), k.records
	if first != services {
		t.Errorf("%d records of %d services", first, services)
	}
	l.reader.allRequested = true
	l.runCycle()
	if k.records != first {
		t.Errorf("%d records more, though nothing changed", k.records-first)
	}
	s := l.services.declared[tabletest.VIP(1)]
	s.servers[0].SetWeight(s.servers[0].Weight()+1, time.Now())
	l.changes.add(s, progressChanged)
	l.runCycle()
	if k.records != first+1 {
		t.Errorf("%d records more for one change", k.records-first)
	}
}

// BenchmarkSaveState measures saving a service that has not changed.
func BenchmarkSaveState(b *testing.B) {
	l := idleLoop(b.Context())
	l.registry.keeper = &countingKeeper{}
	l.activate(farm(passes))
	l.runCycle()
	b.ReportAllocs()
	for b.Loop() {
		for _, s := range l.services.declared {
			l.changes.add(s, progressChanged)
		}
		l.saveState()
	}
	servers := 0
	for _, s := range l.services.declared {
		servers += len(s.servers)
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(servers), "ns/server")
}

// stuckKeeper is a disk that hangs.
type stuckKeeper struct{ countingKeeper }

func (k *stuckKeeper) Sync(ctx context.Context) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// TestOnlyNewServicesWaitForTheDisk loads services that must be on disk before they are created.
func TestOnlyNewServicesWaitForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		e := New(kernel, slog.New(slog.DiscardHandler))
		e.UseKeeper(&stuckKeeper{})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- e.Run(ctx) }()
		defer func() { stop(); <-ended }()
		start := time.Now()
		first, second := farms(1), farms(2)
		second.Name = "second"
		if err := errors.Join(e.Load(ctx, first), e.Load(ctx, second)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(syncTimeout / 2)
		if _, err := e.Status(ctx); err != nil {
			t.Fatal(err)
		}
		if waited := time.Since(start) - syncTimeout/2; waited > 0 {
			t.Errorf("the loops hung for %v", waited)
		}
		if table, _ := kernel.Table(); len(table) > 0 {
			t.Errorf("the kernel has %d services that are not on disk", len(table))
		}
		time.Sleep(syncTimeout)
		if table, _ := kernel.Table(); len(table) != 2 {
			t.Errorf("the kernel has %d services after the timeout of the disk, want 2", len(table))
		}
	})
}

// TestAServiceMayBeRemovedWhileItWaitsForTheDisk has another policy take over a waiting service, and one
// that is not declared any more.
func TestAServiceMayBeRemovedWhileItWaitsForTheDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		e := New(kernel, slog.New(slog.DiscardHandler))
		e.UseKeeper(&stuckKeeper{})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- e.Run(ctx) }()
		defer func() { stop(); <-ended }()
		load := func(configs ...model.Config) {
			t.Helper()
			for _, c := range configs {
				for i := range c.Services {
					// The server has no check, so it is up immediately.
					c.Services[i].Servers = []model.Server{{Name: "a", Destination: tabletest.Dest("1=1")}}
				}
			}
			if err := e.Load(ctx, configs...); err != nil {
				t.Fatal(err)
			}
		}
		load(farms(1, 2, 3))
		time.Sleep(syncTimeout / 2)
		other := farms(2)
		other.Name = "other"
		load(farms(1), other)
		time.Sleep(syncTimeout * 3 / 4) // then the services of the first config wait no more
		if table, _ := kernel.Table(); len(table) != 1 || table[0].ServiceKey != tabletest.VIP(1) {
			t.Errorf("the kernel has %v, want only the service that is still declared", table)
		}
		time.Sleep(syncTimeout)
		if table, _ := kernel.Table(); len(table) != 2 {
			t.Errorf("the kernel has %d services, want 2", len(table))
		}
	})
}
