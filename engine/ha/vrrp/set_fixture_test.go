package vrrp

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/history"
	"luavs/ipvs"
)

// A lone is a simulated director, and what its policy has been told.
type lone struct {
	*Set
	t      *testing.T
	kernel *ipvs.Memory
	stop   context.CancelFunc

	mu      sync.Mutex
	events  []string
	tracked []Tracked
}

// withLoneDirector runs a test in virtual time. The director reports nothing before the test first waits.
func withLoneDirector(t *testing.T, test func(*testing.T, *lone)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		l := &lone{t: t, kernel: ipvs.NewMemory(), stop: stop}
		l.kernel.SetInterfaces("eth1")
		l.Set = NewSet(Options{
			Log:     slog.New(slog.DiscardHandler),
			History: &history.Log{},
			Saver:   forgetful{},
			Kernel:  l.kernel,
			Health:  func(context.Context, string) (Health, error) { return Health{}, nil },
		})
		var running sync.WaitGroup
		running.Go(func() {
			time.Sleep(time.Millisecond)
			l.Run(ctx)
		})
		defer running.Wait()
		defer stop()
		test(t, l)
	})
}

// spec returns a spec without addresses, whose events are recorded, and which tracks what setTracked has set.
func (l *lone) spec(name string, id uint8) Spec {
	notify := func(event, _ string) {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.events = append(l.events, name+" "+event)
	}
	track := func() []Tracked {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.tracked
	}
	return Spec{Name: name, ID: id, Interface: "eth0", Version: 3, Every: time.Second, Notify: notify, Track: track}
}

func (l *lone) setTracked(all ...Tracked) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tracked = all
}

func (l *lone) forgetEvents() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = nil
}

// settle lets a minute pass, and compares the events in it.
func (l *lone) settle(want ...string) {
	l.t.Helper()
	time.Sleep(time.Minute)
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Equal(l.events, want) {
		l.t.Errorf("events %q, want %q", l.events, want)
	}
	l.events = nil
}
