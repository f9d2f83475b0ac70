package passive

import (
	"context"
	"maps"
	"net/netip"
	"sync"
	"time"

	"luavs/ipvs"
	"luavs/ipvs/plan"
)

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
