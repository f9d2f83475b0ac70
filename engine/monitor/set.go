package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"time"

	"luavs/checks"
	"luavs/engine/checkpath"
	"luavs/engine/model"
	"luavs/engine/schedule"
	"luavs/engine/share"
	"luavs/engine/stall"
	"luavs/engine/status"
)

// Server is what monitors may know of a server.
type Server interface {
	Service() *model.Service // as declared
	Declared() *model.Server
	Weight() int // as it was last set

	// Ready reports whether its checks may run. They must not before the kernel was read, because
	// the server's first state depends on that.
	Ready() bool
}

// Owner handles what monitors find: the loop. Its methods are called while a result is handled.
type Owner interface {
	// Checked is called after a new result of a check, for each of its servers.
	Checked(Checked)

	// IsolationChanged is called when isolation begins or ends. Failures since the last reply do not
	// count: see [Monitor.RevertFailures].
	IsolationChanged(IsolationChange)
}

// Checked describes a new result of a check of a server.
type Checked struct {
	Server  Server
	At      time.Time
	First   bool // the check had no result before
	Counted bool // the check's health changed, or that of a standby, though perhaps not its state
}

// IsolationChange describes the beginning or the end of isolation.
type IsolationChange struct {
	Isolated  bool
	LastReply time.Time // the last one before At
	At        time.Time
}

// Env has what monitors need of their loop and the engine.
type Env struct {
	Log      *slog.Logger
	Queue    *schedule.Queue
	Paths    *checkpath.CheckPaths
	Counters *status.Counters
	Poller   *checks.Poller // nil: each run has a goroutine
	Machine  Machine        // nil: no check counts as local

	// Background runs work in a goroutine, and then the function that it returns in the loop.
	Background func(work func(ctx context.Context) (done func()))

	// WatchFiles calls FilesChanged when files change, until UnwatchFiles is called.
	WatchFiles   func(*Monitor, []string)
	UnwatchFiles func(*Monitor)

	// UntilRead returns when to look again whether a server is ready.
	UntilRead func() time.Duration
}

// Set has the monitors of one policy. It runs their checks when they are due, counts the results and
// informs its owner. Only the loop calls it. It never blocks.
type Set struct {
	Env
	owner Owner

	all        []*Monitor
	generation *generation
	services   int   // number of services in the config
	shared     index // used between BeginAssign and done
	results    resultCache
	limiter    probeLimiter
	lateness   lateness
	polling    polling
	stuck      stuckRuns
	isolation  isolationState
	addrs      map[netip.Addr]bool // of the director, at the last refresh
	lastStall  stall.Stall
	voter      *share.Voter // nil: nothing is shared with other directors
}

// generation identifies a config. Results of runs that were started for an earlier one are ignored.
type generation struct{ set *Set }

// New returns a set without monitors. Poller and Machine may be set before its first config.
func New(owner Owner, env Env) *Set {
	return &Set{Env: env, owner: owner, results: resultCache{}, limiter: newProbeLimiter(probesAtOnce)}
}

// Cancel cancels the runs under way, and ignores their results. Later runs end with ctx.
func (s *Set) Cancel(ctx context.Context) {
	s.generation = &generation{s}
	s.limiter.add(-s.polling.begin(ctx, s.Poller))
}

// Configure applies the settings of a config.
func (s *Set) Configure(c model.Config) {
	s.services = len(c.Services)
	s.setIsolation(c.Isolation)
	s.refreshLocalAddrs()
	s.limiter.reset(cmp.Or(c.ProbesAtOnce, probesAtOnce))
}

// Ready returns a channel that receives when there are results to collect.
func (s *Set) Ready() <-chan struct{} { return s.polling.ready() }

// Collect handles the results of the poller.
func (s *Set) Collect() {
	p := &s.polling
	p.answers = p.asker.Answers(p.answers)
	p.inFlight -= len(p.answers)
	for i := range p.answers {
		a := &p.answers[i]
		s.runEnded(a.For.(*Monitor), a.Result, a.At)
	}
}

// Flush has the poller start the runs that it was given, and returns when to call Flush again; the zero
// time is never.
func (s *Set) Flush() (again time.Time) {
	s.polling.flush()
	return s.polling.flushAt
}

// Refresh does periodic work. Call it every few seconds.
func (s *Set) Refresh(now time.Time) {
	s.refreshLocalAddrs()
	s.clearLateness(now)
}

// Report handles a result that was reported to a check.
func (s *Set) Report(m *Monitor, r checks.Result, now time.Time) {
	if m.stopped || s.suspend(m, now) {
		return
	}
	s.handleResult(m, r, now)
}

// Problem says what is wrong with all checks at once; empty if nothing is.
func (s *Set) Problem(now time.Time) string {
	return cmp.Or(s.isolation.problem(now), s.latenessProblem())
}

// IsIsolated reports whether no server responds, so that failures do not count.
func (s *Set) IsIsolated(now time.Time) bool { return s.isolation.problem(now) != "" }
