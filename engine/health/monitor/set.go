package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/checks/poller"
	"luavs/engine/config"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/datapath"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/clock/stall"
)

// Server is the part of a real server that its monitors need.
type Server interface {
	// Service and Declared return the virtual server and the real server as the policy declares them.
	Service() *model.Service
	Declared() *model.Server

	// Weight returns the weight that was last set, which may differ from the declared one.
	Weight() int

	// Ready reports whether the server's checks may run. They must wait until the kernel's table has been read, because
	// the server's initial state depends on whether it is already in that table.
	Ready() bool
}

// Owner receives the findings of a [Set]. It is the policy's event loop, and is called while a result is being handled.
type Owner interface {
	// Checked is called after each result of a check, once for each server that shares the check.
	Checked(Checked)

	// IsolationChanged is called when the director seems to have lost its network, and at the first reply after
	// that. In both cases the owner should pass LastReply to [Monitor.RevertFailures].
	IsolationChanged(IsolationChange)
}

// Checked describes a new result of a check of a server.
type Checked struct {
	Server Server
	At     time.Time

	// First is true if the check had no result before.
	First bool

	// Counted is true if the result changed the check's state, or its progress towards another state. For a standby, it
	// is also true if the result changed the progress towards being considered failed, and for a passive check
	// if the outcome has changed.
	Counted bool
}

// IsolationChange describes the beginning or the end of a time in which no server replies to the director.
type IsolationChange struct {
	Isolated bool

	// LastReply is when a server last replied before At, so later failures are blamed on the director's network. It
	// equals At if isolation ends after failures have begun to count again, because those failures stand.
	LastReply time.Time
	At        time.Time
}

// Env holds what a [Set] needs from its event loop and from the engine.
type Env struct {
	Log      *slog.Logger
	Queue    *schedule.Queue
	Paths    *datapath.CheckPaths
	Counters *model.PolicyCounters

	// Poller runs simple checks without a goroutine for each. If it is nil, every run gets a goroutine.
	Poller *poller.Poller

	// Machine describes the director's network configuration. If it is nil, the director's addresses are unknown.
	Machine Machine

	// Background calls work in a new goroutine, and then calls the returned function in the event loop.
	Background func(work func(ctx context.Context) (done func()))

	// WatchFiles has [Monitor.FilesChanged] called whenever one of the files changes, until UnwatchFiles is called.
	WatchFiles   func(*Monitor, []string)
	UnwatchFiles func(*Monitor)

	// UntilRead returns how long to wait before testing again whether a server is ready.
	UntilRead func() time.Duration

	// IsClosed reports whether a virtual server is closed, so that the silence of its servers says nothing about the
	// network. It may be nil.
	IsClosed func(*model.Service) bool
}

// Set holds the monitors of one policy. It runs their checks when they are due, counts the results and notifies its
// owner. Only the policy's event loop may call its methods, and none of them blocks.
type Set struct {
	Env
	owner Owner

	all          []*Monitor
	generation   *generation
	serviceCount int

	early earlyRuns

	// shareable is valid only during an assignment. See [Set.BeginAssign].
	shareable sharingIndex

	results   resultCache
	limiter   limiter
	lateness  lateness
	polling   polling
	lasting   lastingRuns
	stuck     stuckRuns
	isolation isolation
	lastStall stall.Stall

	// weighed is the run that [Set.weigh] returns. A local variable would be allocated for each result.
	weighed evidence.Run

	// writerWaits has an entry for each monitor whose check reads files.
	writerWaits map[*Monitor]*evidence.WriterWait

	// upBeforeStart has the saved checks that were up, while they may stand in for a result; see [Monitor.Remember].
	upBeforeStart map[*Monitor]model.SavedCheck

	// localAddrs are the addresses that the director had at the last refresh.
	localAddrs map[netip.Addr]bool

	// voter is nil unless the director is part of a cluster.
	voter *cluster.Voter
}

// A generation stands for one version of the policy. Each reload allocates a new one, and generations are compared as
// pointers. A monitor reaches its set through its generation, and so needs no second pointer.
type generation struct{ set *Set }

// New returns a set without monitors. The caller may set Poller and Machine until it first calls [Set.Cancel].
func New(owner Owner, env Env) *Set {
	return &Set{
		Env:         env,
		owner:       owner,
		results:     resultCache{},
		early:       earlyRuns{},
		limiter:     newLimiter(defaultConcurrency),
		writerWaits: map[*Monitor]*evidence.WriterWait{},

		upBeforeStart: map[*Monitor]model.SavedCheck{},
	}
}

// Cancel begins a new version of the policy, and discards the results of all runs in progress. Cancelling ctx aborts
// the runs of built-in checks that start from now on.
func (s *Set) Cancel(ctx context.Context) {
	s.Reload()
	s.lasting.restart(ctx, s.all)
	dropped := s.polling.restart(ctx, s.Poller)
	s.limiter.addRunning(-dropped)
}

// Reload is like [Set.Cancel], which must have been called before, but keeps the runs of the built-in checks that the
// new version declares again.
func (s *Set) Reload() {
	s.generation = &generation{set: s}
	s.weighed = evidence.Run{} // It would keep the replaced policy in memory.
}

// Configure applies the settings of a policy that concern all of its checks.
func (s *Set) Configure(config config.Config) {
	s.serviceCount = len(config.Services)
	s.setIsolationRule(config.Isolation)
	s.refreshLocalAddrs()
	s.limiter.reset(cmp.Or(config.ProbesAtOnce, defaultConcurrency))
}

// Refresh notices changes of the director's addresses, and ends an outdated warning of late checks. Call it every few
// seconds.
func (s *Set) Refresh(now time.Time) {
	s.refreshLocalAddrs()
	s.clearLateness(now)
}

// Report counts a result that was reported from outside, as the results of passive checks are.
func (s *Set) Report(m *Monitor, result check.Result, now time.Time) {
	if m.stopped {
		return
	}
	if m.isPassive() {
		m.outage = nil
	}
	isSuspended := s.suspendDuringWindow(m, now)
	if !isSuspended {
		s.handleResult(m, result, now)
	}
}

// Problem describes a fault that affects all checks of the policy. It returns "" if there is none.
func (s *Set) Problem(now time.Time) string {
	return cmp.Or(s.isolation.problem(now), s.latenessProblem())
}
