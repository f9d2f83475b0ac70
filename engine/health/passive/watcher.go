package passive

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"sync"
	"time"

	"luavs/engine/model"
	"luavs/ipvs"
	"luavs/ipvs/plan"
)

// One watcher observes the traffic of all policies. It leaves each signal in the subscription of the policy that has the
// service, and never waits for a policy.

// A Watcher watches the client traffic of all policies, and sends each [Signal] to the [Subscription] that has its
// service. It does no work while no service is observed.
type Watcher struct {
	subscriptionsChanged chan struct{}

	// Only the goroutine of Run uses the sampler and the listeners.
	sampler   sampler
	listeners *refusalListeners

	// mu guards the fields below it.
	mu          sync.Mutex
	subscribers map[ipvs.ServiceKey]*Subscription
	status      watcherStatus
}

// A watcherStatus says how well the watcher worked at its last reading.
type watcherStatus struct {
	// readErr is why the connection counts could not be read.
	readErr error

	// listenErr is why refused connections cannot be seen.
	listenErr error

	// gap is the time between the last two readings, or zero if no service has traffic.
	gap time.Duration
}

// NewWatcher returns a watcher without subscriptions.
func NewWatcher(kernel plan.Kernel) *Watcher {
	return &Watcher{
		subscriptionsChanged: make(chan struct{}, 1),
		sampler:              sampler{kernel: kernel},
		subscribers:          map[ipvs.ServiceKey]*Subscription{},
	}
}

// Run sends signals until ctx is cancelled.
func (w *Watcher) Run(ctx context.Context) {
	w.listeners = newRefusalListeners()
	defer w.listeners.close()

	var readingDue <-chan time.Time // It is nil while no service is observed.
	for {
		select {
		case <-ctx.Done():
			return
		case servers := <-w.listeners.refusers:
			w.signalRefusals(servers)
		case <-w.subscriptionsChanged:
			w.followSubscriptions()
			// The next reading of a dormant sampler may be too far away for a new service.
			if readingDue == nil || len(w.sampler.busy) == 0 {
				readingDue = w.read()
			}
		case <-readingDue:
			readingDue = w.read()
		}
	}
}

func (w *Watcher) followSubscriptions() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sampler.setServices(maps.Keys(w.subscribers))
	w.sampler.isRequested = false
	for key, subscription := range w.subscribers {
		settings := subscription.services[key]
		w.sampler.services[key].wantsHandshakes = settings.Handshake != nil
		w.sampler.isRequested = w.sampler.isRequested || settings.IsRequested()
	}
}

// read takes a reading of the connection counts and sends its signals. It returns a channel that fires when the next
// reading is due, or nil if no service is observed.
func (w *Watcher) read() <-chan time.Time {
	r := w.sampler.read()
	for _, signal := range r.signals {
		w.send(signal)
	}

	listenErr := w.listeners.listenFor(w.sampler.natFamilies)
	w.setStatus(watcherStatus{readErr: r.err, listenErr: listenErr, gap: r.gap})

	if len(w.sampler.services) == 0 {
		return nil
	}
	return time.After(r.untilNext)
}

func (w *Watcher) setStatus(status watcherStatus) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status = status
}

func (w *Watcher) currentStatus() watcherStatus {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status
}

// signalRefusals sends a signal for each service in which one of the servers gets clients. A refusal does not show
// which service the client had connected to.
func (w *Watcher) signalRefusals(servers map[netip.AddrPort]bool) {
	for key, service := range w.sampler.services {
		for _, load := range service.loads {
			if load.Weight > 0 && servers[load.Addr] {
				w.send(Signal{Service: key, Server: load.Addr, Sign: Refusal})
			}
		}
	}
}

func (w *Watcher) send(signal Signal) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if subscription := w.subscribers[signal.Service]; subscription != nil {
		subscription.signals[signal] = true
		wake(subscription.ready)
	}
}

// wake wakes the receiver of a channel with a buffer of one, and never blocks.
func wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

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

// A Signal is a message that the traffic of a real server calls for a test. Its Sign says what was observed.
type Signal struct {
	Service ipvs.ServiceKey
	Server  netip.AddrPort
	Sign    Sign
}

// A Sign is a kind of observation about a server. Greater values are stronger signs of a fault.
type Sign uint8

const (
	// HandshakeDue means only that the server has so many connections that a fault would not show in their count.
	HandshakeDue Sign = iota

	// Doubt means that the server's connection count has jumped, or that it failed as the peer of another server.
	Doubt

	// Pileup means that the count has jumped again without falling in between, which chance rarely causes.
	Pileup

	// FailedHandshake means that the server has stopped answering handshake probes.
	FailedHandshake

	// FailedCheck means that the server has failed a scheduled check.
	FailedCheck

	// Refusal means that the server has refused a connection.
	Refusal
)
