package watch

import (
	"context"
	"log/slog"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/control"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
)

const (
	// interval is the time between two rounds.
	interval = 5 * time.Second

	// shortInterval applies while virtual servers start, and to confirm a new problem of the host.
	shortInterval = time.Second

	// After a start, VIPs and servers need some time to return. The diagnosis is complete after minStartup if
	// all virtual servers have settled, and after maxStartup in any case.
	minStartup = 10 * time.Second
	maxStartup = 2 * time.Minute
)

// Options connect a watcher to the daemon.
type Options struct {
	Director string
	Silenced []doctor.Name

	Services func(context.Context) ([]control.Forwarding, error)
	VIPs     func() []vrrp.Status
	Table    doctor.ConnectionTable
	Host     Host

	Log   *slog.Logger
	Saver history.Saver
}

// A Watcher keeps the diagnosis of a director up to date.
type Watcher struct {
	options Options
	latest  atomic.Pointer[status.Diagnosis]
	failure atomic.Pointer[error] // of the last sample of the traffic; nil: there is none
	doubts  atomic.Pointer[[]problem.Problem]
	changed chan struct{}
	past    *past

	// Only Run uses these.
	clock    func() time.Time
	started  time.Time
	host     hostFindings
	meters   loadMeters
	traffic  doctor.Traffic
	sampling samplePace
	history  *problemLog
}

// New returns a watcher without findings. Call it before the saver's store runs.
func New(o Options) *Watcher {
	w := &Watcher{options: o, changed: make(chan struct{}, 1), history: recallHistory(o), past: recallPast(o.Saver)}
	w.clock = time.Now
	w.traffic.Restore(slices.Clone(w.history.saved.Faults))
	w.latest.Store(&status.Diagnosis{Director: o.Director})
	w.doubts.Store(new([]problem.Problem))
	return w
}

// Diagnosis returns the latest result. It does not block.
func (w *Watcher) Diagnosis() status.Diagnosis { return *w.latest.Load() }

// Precedents returns what the diagnosis has seen work. It does not block.
func (w *Watcher) Precedents() []status.Precedent { return *w.past.latest.Load() }

// Problems returns the outages that are not certain enough for a finding, and why the diagnosis is incomplete. It does
// not block.
func (w *Watcher) Problems() []problem.Problem {
	all := slices.Clone(*w.doubts.Load())
	if err := w.failure.Load(); err != nil {
		all = append(all, problem.New(problem.DiagnosisFailed, "cannot diagnose the traffic: "+(*err).Error()))
	}
	return all
}

// PoliciesChanged requests a round now. It does not block.
func (w *Watcher) PoliciesChanged() {
	select {
	case w.changed <- struct{}{}:
	default:
	}
}

// Run examines the director until ctx ends. Call it once the policies are active.
func (w *Watcher) Run(ctx context.Context) {
	w.started = w.clock()
	for {
		wait := w.round(ctx)
		select {
		case <-ctx.Done():
			return
		case <-w.changed:
			w.host.pace = pace{}
		case <-time.After(wait):
		}
	}
}

// round updates the diagnosis, and returns the time until the next round.
func (w *Watcher) round(ctx context.Context) time.Duration {
	now := w.clock()
	services, err := w.options.Services(ctx)
	if err != nil || ctx.Err() != nil {
		return interval // the daemon is stopping
	}
	replaceAmbiguousNames(services)
	w.meters = w.meters.forServices(services)
	site := siteOf(services, w.options.VIPs(), w.meters)
	site.Past = w.past.memory.Past()
	running := now.Sub(w.started)
	starting := running < maxStartup && slices.ContainsFunc(services, func(s control.Forwarding) bool { return !s.Settled })

	w.host.update(ctx, w.options.Host, site, now)
	if ctx.Err() != nil {
		return interval // nothing may be learnt from an examination that was cut short
	}
	w.past.learn(w.options.Host.Observations(), now)
	w.traffic.Count(readingsOf(services, w.host.found), now)
	// The examination can take seconds, and an error in the time of a sample would look like retransmissions.
	w.sample(ctx, site, w.clock())
	w.doubts.Store(new(w.traffic.Doubts()))

	found := slices.Concat(bounded(doctor.Merge(w.traffic.Findings())), w.host.confirmed) // only the latter have hints
	hasSettled := running >= minStartup && !starting && !w.host.isUnconfirmed()
	d := status.Diagnosis{
		Director: w.options.Director,
		Findings: doctor.Silence(found, w.options.Silenced),
		Complete: w.Diagnosis().Complete || hasSettled,
		Clients:  w.traffic.Clients(),
	}
	w.history.record(d, w.traffic.Faults(), site)
	w.latest.Store(&d)

	if starting || w.host.isUnconfirmed() {
		w.host.pace = pace{}
	}
	hasJustStarted := starting && running < minStartup
	if hasJustStarted || w.host.isUnconfirmed() {
		return shortInterval
	}
	return interval
}

// sample reads the connection table if the counters call for it.
func (w *Watcher) sample(ctx context.Context, site doctor.Site, now time.Time) {
	if !w.traffic.NeedsSample() {
		w.failure.Store(nil)
		return
	}
	if !w.sampling.isDue(now, w.traffic.ShowsFailures()) {
		return
	}
	err := w.judgeTraffic(ctx, site, now)
	if err == nil || ctx.Err() != nil {
		w.failure.Store(nil)
		return
	}
	previous := w.failure.Swap(&err)
	if previous == nil {
		w.options.Log.Warn("cannot diagnose the traffic; will retry", "err", err)
	}
}

func (w *Watcher) judgeTraffic(ctx context.Context, site doctor.Site, now time.Time) error {
	own, err := w.options.Host.Addresses()
	if err != nil {
		return err
	}
	sample, err := doctor.ReadSample(ctx, w.options.Table, own, now)
	if err != nil {
		return err
	}
	w.sampling = samplePace{readAt: now, cost: sample.Cost}
	w.traffic.Judge(sample, site)
	return nil
}

// readingsOf returns the counters of the virtual servers. A problem of the host explains their failures.
func readingsOf(services []control.Forwarding, ofHost []doctor.Finding) []doctor.Reading {
	hostWide := slices.ContainsFunc(ofHost, func(f doctor.Finding) bool { return f.IsProblem() && len(f.Services) == 0 })
	affected := map[string]bool{}
	for _, f := range ofHost {
		for _, name := range f.Services {
			affected[name] = affected[name] || f.IsProblem()
		}
	}
	all := make([]doctor.Reading, 0, len(services))
	for _, s := range services {
		if s.Kernel == nil {
			continue
		}
		byHost, failing := hostWide || affected[s.Name], s.Failing
		explained := func(server netip.AddrPort) bool { return byHost || slices.Contains(failing, server) }
		all = append(all, doctor.Reading{Name: s.Name, Entry: s.Kernel, At: s.ReadAt, Explained: explained, Silence: s.Silence})
	}
	return all
}
