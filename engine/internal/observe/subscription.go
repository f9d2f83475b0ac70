package observe

import "luavs/ipvs"

// A Subscription has the signals for one policy. The watcher never waits for its reader.
type Subscription struct {
	watcher *Watcher
	ready   chan struct{}
	keys    []ipvs.ServiceKey
	signals map[Signal]bool // guarded by the watcher's lock
}

// Subscribe returns a subscription without services.
func (w *Watcher) Subscribe() *Subscription {
	return &Subscription{watcher: w, ready: make(chan struct{}, 1), signals: map[Signal]bool{}}
}

// Watch replaces the services of the subscription.
func (s *Subscription) Watch(keys []ipvs.ServiceKey) {
	if len(keys)+len(s.keys) == 0 {
		return
	}
	w := s.watcher
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, key := range s.keys {
		if w.subscribed[key] == s { // it may have moved to another policy
			delete(w.subscribed, key)
		}
	}
	s.keys = keys
	for _, key := range keys {
		w.subscribed[key] = s
	}
	poke(w.changed)
}

// Ready returns a channel that receives when there are signals to take.
func (s *Subscription) Ready() <-chan struct{} { return s.ready }

// Take returns the signals since the last call.
func (s *Subscription) Take() map[Signal]bool {
	s.watcher.mu.Lock()
	defer s.watcher.mu.Unlock()
	all := s.signals
	s.signals = map[Signal]bool{}
	return all
}

// Lateness is [Watcher.Lateness], if the subscription has services.
func (s *Subscription) Lateness() string {
	if len(s.keys) == 0 {
		return ""
	}
	return s.watcher.Lateness()
}

// Problem is [Watcher.Problem].
func (s *Subscription) Problem() string { return s.watcher.Problem() }
