package passive

import (
	"fmt"
	"maps"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
)

// maxGap is the longest time between two readings of a service with traffic that still counts as keeping up.
const maxGap = 500 * time.Millisecond

// A Subscription collects the signals of a [Watcher] for one policy. Equal signals are merged until the policy takes
// them, so the watcher never waits for a policy.
type Subscription struct {
	watcher *Watcher
	ready   chan struct{}

	// The watcher's mutex guards the fields below. Only the policy writes services, so it may read that without the mutex.
	services map[ipvs.ServiceKey]*model.Observe
	signals  map[Signal]bool
}

// Subscribe returns a subscription that has no services yet.
func (w *Watcher) Subscribe() *Subscription {
	return &Subscription{watcher: w, ready: make(chan struct{}, 1), signals: map[Signal]bool{}}
}

// Watch replaces the services whose signals the subscription receives. Only those that want handshakes get
// [HandshakeDue], and share the limit on the rate of handshakes. The caller must not change the map afterwards.
func (s *Subscription) Watch(services map[ipvs.ServiceKey]*model.Observe) {
	if maps.Equal(services, s.services) {
		return
	}
	w := s.watcher
	w.mu.Lock()
	defer w.mu.Unlock()

	for key := range s.services {
		// A service that has moved to another policy belongs to that policy's subscription now.
		if w.subscribers[key] == s {
			delete(w.subscribers, key)
		}
	}
	s.services = services
	for key := range services {
		w.subscribers[key] = s
	}
	wake(w.subscriptionsChanged)
}

// Ready returns a channel that receives a value when there are signals to take.
func (s *Subscription) Ready() <-chan struct{} { return s.ready }

// Take returns the signals that have arrived since the last call.
func (s *Subscription) Take() map[Signal]bool {
	s.watcher.mu.Lock()
	defer s.watcher.mu.Unlock()
	signals := s.signals
	s.signals = map[Signal]bool{}
	return signals
}

// Lateness tells the operator that the watcher cannot keep up with the traffic. It is empty if the watcher does keep
// up, or if the policy has not asked for passive health checks.
func (s *Subscription) Lateness() string {
	gap := s.watcher.currentStatus().gap
	if gap <= maxGap || !s.isRequested() {
		return ""
	}
	return fmt.Sprintf("observe counts connections only every %v", gap.Round(minReadInterval))
}

func (s *Subscription) isRequested() bool {
	for _, settings := range s.services {
		if settings.IsRequested() {
			return true
		}
	}
	return false
}

// Problem tells the operator which signals the watcher cannot produce, and why. It is empty if all of them work.
func (s *Subscription) Problem() string {
	status := s.watcher.currentStatus()
	switch {
	case status.readErr != nil:
		return fmt.Sprintf("observe cannot count connections: %v", status.readErr)
	case status.listenErr != nil:
		return fmt.Sprintf("observe cannot see refused connections: %v; LuaVS needs CAP_NET_RAW and AF_PACKET",
			status.listenErr)
	default:
		return ""
	}
}
