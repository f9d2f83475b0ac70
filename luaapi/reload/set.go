package reload

import (
	"cmp"
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"luavs/engine/control"
	"luavs/engine/model/problem"
	"luavs/engine/store"
	"luavs/luaapi/policy"
)

// Only Start, and then the goroutine of Run, changes which policies are active. A [signal] wakes it up, and a callback
// notifies the daemon of the result.

// pollInterval is how often the files are compared even if no change was reported. Network file systems and some
// containers never report one.
const pollInterval = 5 * time.Second

// A Set keeps the policies of files and directories active.
type Set struct {
	paths   []string
	engine  *control.Engine
	options policy.Options
	log     *slog.Logger

	// These settings do not change once Run has been called.
	pollInterval   time.Duration
	ignoresChanges bool
	simulated      SimulatedFiles // nil except in luavs test

	// Other goroutines pass work to Run through these fields. done is closed when Run returns.
	requests   chan func(context.Context)
	overMemory *overMemory
	inbox      *inbox
	done       chan struct{}

	// cancellingReloads counts the calls of ReloadNow that are in progress.
	cancellingReloads atomic.Int64

	// Run publishes these fields, so that a reader never waits for a reload.
	certificates certificateReport
	problems     atomic.Pointer[[]problem.Problem]
	polledFacts  atomic.Pointer[polledFacts]
	published    atomic.Pointer[map[string]*Policy]
	activations  atomic.Uint64
	rejections   atomic.Uint64

	runState
}

// runState is the part of a Set that only Start and then the goroutine of Run use, so it needs no lock. Its maps are
// indexed by path.
type runState struct {
	active map[string]*Policy

	// lastGood has the version of each file that was last active, in this run or an earlier one. If that version could
	// not be saved, saveErrors says why.
	lastGood   map[string]source
	saveErrors map[string]error

	// failed has every path that the last reload could not apply. rejected has only the files that failed to load.
	failed   map[string]failure
	rejected map[string]*rejectedFile

	// lastFingerprint describes the files as the last reload found them.
	lastFingerprint fingerprint

	// snapshot stands in for the disk unless it is nil; see [Set.IgnoreChanges].
	snapshot *scan

	// requested has the files that a test has asked for, during [Set.ReloadChanged].
	requested []string

	// isStarting is true during Start.
	isStarting bool

	// owesForgetting is true if forgetRemoved has been put off until the slow loads have finished.
	owesForgetting bool

	loads     *loads
	absences  absences
	lineage   *lineage
	watcher   *watcher
	callbacks callbacks
}

// New returns a set for the policies in paths. It does not read them yet.
func New(paths []string, e *control.Engine, o policy.Options) *Set {
	s := &Set{
		paths:        paths,
		engine:       e,
		options:      o,
		log:          o.Log,
		pollInterval: pollInterval,
		requests:     make(chan func(context.Context)),
		overMemory:   newOverMemory(),
		inbox:        newInbox(),
		done:         make(chan struct{}),
	}
	s.runState = runState{
		active:     map[string]*Policy{},
		lastGood:   map[string]source{},
		saveErrors: map[string]error{},
		rejected:   map[string]*rejectedFile{},
		loads:      newLoads(s.load),
		lineage:    newLineage(cmp.Or(o.Store, store.Volatile()), o.Log),
	}
	if o.Share != nil {
		s.certificates.ofFlags.Declare(o.Share.TLS)
	}
	return s
}

// Start loads the policies and activates those without errors, as a reload does. A file with an error continues with
// its last good version from an earlier run, if there is one. Services that only the policies of an earlier run
// declared are removed. Unusable credential files do not prevent a start.
//
// Start fails only if nothing can be activated, and then returns the errors of all files.
func (s *Set) Start(ctx context.Context) error {
	s.isStarting = true
	defer func() { s.isStarting = false }()

	s.recallLastGood()
	d := s.newDraft(unattended)
	s.update(ctx, d)
	for len(s.active) == 0 && s.loads.awaitAny(ctx) {
		d = s.newDraft(changedFiles)
		s.update(ctx, d)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if len(s.active) == 0 {
		return d.err()
	}

	s.forgetRemoved()
	s.report(d)
	s.pollFacts()
	return nil
}

// Run reloads changed files until ctx is cancelled, and then closes the policies. Call it after Start.
func (s *Set) Run(ctx context.Context) error {
	defer close(s.done)
	isSimulated := s.options.Mocks != nil
	s.watcher = newWatcher(s.log, isSimulated)
	polls := time.NewTicker(s.pollInterval)
	defer polls.Stop()

	// Nothing has watched the files since Start read them.
	s.reloadAutomatically(ctx)
	for {
		s.watcher.setPaths(s.watchedPaths())
		s.publishActive()
		s.callbacks.reportChange(s.summary())
		select {
		case <-ctx.Done():
			s.watcher.close()
			s.closeAll()
			return ctx.Err()
		case request := <-s.requests:
			request(ctx)
		case <-s.overMemory.ready:
			s.restartAll(ctx)
		case <-s.inbox.ready:
			s.reloadAutomatically(ctx)
		case <-s.loads.ready:
			s.reloadAutomatically(ctx)
		case <-s.watcher.ready:
			s.reloadAutomatically(ctx)
		case <-s.absences.delayOver:
			s.reloadAutomatically(ctx)
		case <-polls.C:
			s.poll()
		}
	}
}

// poll looks for the changes that no event announces.
func (s *Set) poll() {
	if s.owesForgetting || s.lineage.hasExpired() {
		s.forgetRemoved()
	}
	s.pollCertificates()
	s.pollFacts()
	if s.isReloadDue() {
		s.watcher.notify()
	}
}

// Loads returns how many policy files became active and how many were rejected since the start. A file counts once for
// each change.
func (s *Set) Loads() (loaded, rejected uint64) { return s.activations.Load(), s.rejections.Load() }

// A signal wakes up the goroutine of [Set.Run]. However often it is raised in the meantime, it is received once.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

// raise never blocks.
func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// callbacks lets the daemon follow reloads.
type callbacks struct {
	onChange func() // may be nil

	// lastReported is the state of the set that onChange already knows.
	lastReported changeSummary
}

// A changeSummary differs from an earlier one if the active policies or their problems have changed.
type changeSummary struct {
	activations uint64
	files       int
	problems    string
}

// OnChange sets a function that Run calls, in its goroutine, after the active policies or the problems have changed.
// Call it before Run.
func (s *Set) OnChange(f func()) {
	s.callbacks.onChange = f
	s.callbacks.lastReported = s.summary()
}

func (s *Set) summary() changeSummary {
	return changeSummary{
		activations: s.activations.Load(),
		files:       len(s.active),
		problems:    strings.Join(s.Problems(), "\n"),
	}
}

// reportChange calls onChange, unless it already knows the current state.
func (c *callbacks) reportChange(current changeSummary) {
	if c.onChange == nil || current == c.lastReported {
		return
	}
	c.lastReported = current
	c.onChange()
}
