package observe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	"luavs/engine/plan"
	"luavs/ipvs"
)

// maxGap is the longest time between two readings of a busy service that still counts as keeping up.
const maxGap = 500 * time.Millisecond

// A Signal says that the traffic of a server looks wrong.
type Signal struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Sign    Sign
}

// A Sign is what casts suspicion on a server, from the weakest to the strongest.
type Sign uint8

// The signs.
const (
	Doubt       Sign = iota // its connections have jumped, or a test for another case has failed
	Pileup                  // they have jumped again without falling in between, which chance rarely causes
	FailedCheck             // it has failed a scheduled check
	Refusal                 // it has refused a connection
)

// A Watcher watches the traffic of all policies. It does nothing while they observe no service.
type Watcher struct {
	changed chan struct{}

	mu         sync.Mutex
	subscribed map[ipvs.ServiceKey]*Subscription
	unread     string        // why connections cannot be counted
	unheard    string        // why refusals cannot be heard
	gap        time.Duration // between the last two readings of busy services

	// Only Run uses these.
	sampler   sampler
	listeners listeners
}

// NewWatcher returns a watcher without subscriptions.
func NewWatcher(kernel plan.Kernel) *Watcher {
	return &Watcher{sampler: sampler{kernel: kernel}, changed: make(chan struct{}, 1), subscribed: map[ipvs.ServiceKey]*Subscription{}}
}

// Problem says which signals are missing, and why; empty if none is.
func (w *Watcher) Problem() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return cmp.Or(w.unread, w.unheard)
}

// Lateness says how the watcher fails to keep up with the traffic; empty if it does keep up.
func (w *Watcher) Lateness() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.gap <= maxGap {
		return ""
	}
	return fmt.Sprintf("observe counts connections only every %v", w.gap.Round(readEvery))
}

// Run sends signals until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	w.listeners = newListeners()
	defer w.listeners.close()
	var due <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case addrs := <-w.listeners.heard:
			w.noteRefusals(addrs)
		case <-w.changed:
			w.followSubscriptions()
			if due == nil {
				due = w.read()
			}
		case <-due:
			due = w.read()
		}
	}
}

func (w *Watcher) followSubscriptions() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sampler.follow(maps.Keys(w.subscribed))
}

// read takes a reading, and returns when the next one is due.
func (w *Watcher) read() <-chan time.Time {
	r := w.sampler.read()
	for _, signal := range r.signals {
		w.send(signal)
	}
	unheard := w.listeners.keep(w.sampler.needed)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.unread, w.unheard, w.gap = "", unheard, r.gap
	if r.err != nil {
		w.unread = "observe cannot count connections: " + r.err.Error()
	}
	if len(w.sampler.services) == 0 {
		return nil
	}
	return time.After(r.pause)
}

func (w *Watcher) noteRefusals(addrs map[netip.AddrPort]bool) {
	for key, s := range w.sampler.services {
		for _, l := range s.loads {
			if l.Weight > 0 && addrs[l.Addr] {
				w.send(Signal{Service: key, Server: l.Addr, Sign: Refusal})
			}
		}
	}
}

func (w *Watcher) send(s Signal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if to := w.subscribed[s.Service]; to != nil {
		to.signals[s] = true
		poke(to.ready)
	}
}

func poke(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
