package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// countingSaver is a [model.Saver] that saves nothing, and counts how often it is given the state of a service.
type countingSaver struct{ records int }

func (k *countingSaver) Recall() map[ipvs.ServiceKey]*model.SavedService { return nil }
func (k *countingSaver) Save(ipvs.ServiceKey, *model.SavedService)       { k.records++ }
func (k *countingSaver) Sync(context.Context) error                      { return nil }

func TestUnchangedStateIsNotSavedAgain(t *testing.T) {
	saver := &countingSaver{}
	l := idleLoop(t.Context())
	l.shared.saver = saver

	l.activate(farm(passes))
	l.runCycle()
	if saver.records != 1 {
		t.Errorf("after the start: the service was saved %d times, want 1", saver.records)
	}

	l.rereadKernel()
	if saver.records != 1 {
		t.Errorf("after a resync without a change: the service was saved %d times, want still 1", saver.records)
	}

	web := l.services.declared[ipvstest.VIP(1)]
	web.roster.Listed()[0].SetWeight(7, time.Now())
	l.changes.add(web, progressChanged)
	l.runCycle()
	if saver.records != 2 {
		t.Errorf("after a new weight: the service was saved %d times, want 2", saver.records)
	}
}

// BenchmarkSaveState measures how long it takes to find that the saved state of a service is still up to date.
func BenchmarkSaveState(b *testing.B) {
	l := idleLoop(b.Context())
	l.shared.saver = &countingSaver{}
	l.activate(farm(passes))
	l.runCycle()
	web := l.services.declared[ipvstest.VIP(1)]

	b.ReportAllocs()
	for b.Loop() {
		l.changes.add(web, progressChanged)
		l.saveState()
	}

	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(web.roster.Listed())), "ns/server")
}

// stuckSaver simulates a disk that never completes a write.
type stuckSaver struct{ countingSaver }

func (k *stuckSaver) Sync(ctx context.Context) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// withStuckDisk runs a test in virtual time, with an engine whose disk hangs. The engine saves a new service before it
// creates it in the kernel, so that a crash cannot leave it without an owner, but it waits at most for syncTimeout.
func withStuckDisk(t *testing.T, test func(t *testing.T, e *Engine, kernel *ipvs.Memory)) {
	synctest.Test(t, func(t *testing.T) {
		kernel := ipvs.NewMemory()
		e := New(Options{Kernel: kernel, Log: discardLog, Services: &stuckSaver{}})
		startEngine(t, e)
		test(t, e, kernel)
	})
}

func TestOnlyTheCreationOfAServiceWaitsForTheDisk(t *testing.T) {
	withStuckDisk(t, func(t *testing.T, e *Engine, kernel *ipvs.Memory) {
		second := farms(2)
		second.Name = "second"
		start := time.Now()

		mustLoad(t, e, farms(1))
		mustLoad(t, e, second)
		time.Sleep(syncTimeout / 2)
		mustStatus(t, e)

		if blocked := time.Since(start) - syncTimeout/2; blocked > 0 {
			t.Errorf("Load and Status blocked for %v, want them not to wait for the disk", blocked)
		}
		expectTable(t, kernel, "")

		time.Sleep(syncTimeout)
		expectTable(t, kernel, "1 wrr: 1=1 2=3\n2 wrr: 1=1 2=3")
	})
}

func TestAServiceMayBeMovedOrRemovedWhileItWaitsForTheDisk(t *testing.T) {
	withStuckDisk(t, func(t *testing.T, e *Engine, kernel *ipvs.Memory) {
		mustLoad(t, e, farms(1, 2, 3))
		time.Sleep(syncTimeout / 2)

		// Service 2 moves to another policy, where its wait begins again. Service 3 is no longer declared.
		other := farms(2)
		other.Name = "other"
		mustLoad(t, e, farms(1), other)

		time.Sleep(syncTimeout * 3 / 4)
		expectTable(t, kernel, "1 wrr: 1=1 2=3")

		time.Sleep(syncTimeout)
		expectTable(t, kernel, "1 wrr: 1=1 2=3\n2 wrr: 1=1 2=3")
	})
}
