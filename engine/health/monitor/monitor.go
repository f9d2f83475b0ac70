package monitor

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/cluster"
	"luavs/engine/health/evidence"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/internal/clock/schedule"
)

// Monitor is one check of one address, with its history. Only the goroutine that owns its [Set] may use it.
//
// A policy may have 100,000 monitors. Fields that most of them do not need are therefore pointers, and the small
// fields are at the end, where they need no padding.
type Monitor struct {
	// check is immutable. A reload replaces the pointer.
	check *model.Check

	// servers lists the servers that use the monitor. There is at least one, unless [FromResult] made the monitor.
	servers []Server

	// generation identifies the last version of the policy that declared the check.
	generation *generation

	// last is the latest result, or nil if there is none. It is immutable and has no durations, because monitors with
	// equal results share it through a resultCache.
	last *check.Result

	// failures is nil until a run has failed.
	failures *failureHistory

	// lastRun says when the latest finished run began and ended.
	lastRun runTimes

	// scheduledAt is the next time of the regular schedule, which ignores jitter and the check's Fast and Slow
	// intervals. It is zero before the first result.
	scheduledAt time.Time

	// runs counts all results, and errors those with an unknown outcome. At one run per second, 32 bits last for more
	// than a century.
	runs   uint32
	errors uint32
	recent model.Outcomes

	// advice is the weight that the check currently suggests for its servers, or nil.
	advice *check.Advice

	// voting is nil unless the directors of a cluster vote on this check.
	voting *voting

	// outage is nil unless the server has stopped replying.
	outage *outage

	// health is the state that the results of this director support. [Monitor.State] differs if a cluster outvotes it.
	health model.Health

	// worsening measures how close a database replica, whose check is down only because of its role, is to counting as
	// failed. See [evidence.Memory].
	worsening int32

	// phase is the position of the runs within their interval. See [schedule.Runs].
	phase uint32

	queuePlace schedule.Place

	// setIndex is the position in Set.all, which lets the set remove the monitor in constant time.
	setIndex int32

	// ignoredFailures counts the consecutive failures that were ignored because the process had stalled.
	ignoredFailures uint8

	// retries counts the results since a cron check began to retry. It is zero while the check follows its schedule.
	retries uint8

	// hasResult is true once a result or a verdict of the cluster has arrived. An assumed or restored state is neither,
	// but a restored report is a result.
	hasResult bool

	// hasResponse is true if the latest probe that has ended got a response for the check's evaluator.
	hasResponse bool

	// triedTwice is true if the first run got no reply and was discarded. See [evidence.AsSecondTry].
	triedTwice bool

	// rerunRequested is true if [Monitor.RunNow] was called during the current run.
	rerunRequested bool

	// awaitsNewCode is true from [Monitor.RunNewCode] until the next result.
	awaitsNewCode bool

	// isAskedForRole is true from a change of role on another server until a run that began afterwards has ended.
	isAskedForRole bool

	// isBeforeThirdRun is true while scheduledAt is the time of the second run. The third run is shifted to spread the
	// checks over their whole interval; see [schedule.Runs.Third].
	isBeforeThirdRun bool

	// stopped is true once no server declares the check any more. A late result is then ignored.
	stopped bool

	// hasGoroutine is true while a goroutine runs the check, even if a reload has cancelled that run.
	hasGoroutine bool

	// hasLastingRun is true during a run that a reload does not cancel. See [lastingRuns].
	hasLastingRun bool

	// usesPoller is true if the [poller.Poller] runs the check, which then needs no goroutine.
	usesPoller bool

	// local is true if the check says nothing about the network. See [Monitor.isLocal].
	local bool

	// resultIgnored is true if the latest failure does not count, because the director is isolated.
	resultIgnored bool
}

// FromResult returns a monitor that has one result and never runs. Previews of a policy use it.
func FromResult(check *model.Check, result check.Result, at time.Time) *Monitor {
	m := &Monitor{check: check, runs: 1}
	m.storeResult(result, at, resultCache{})
	m.health = m.healthAfter(result)
	m.applyAdvice(result)
	return m
}

// State returns whether the check is up or down. The verdict of a cluster has priority over the results of this
// director.
func (m *Monitor) State() model.State { return cmp.Or(m.verdict().State(), m.health.State) }

// IsFalling reports whether the check is up and has failed, but not often enough to go down.
func (m *Monitor) IsFalling() bool {
	return m.health.State == model.StateUp && m.health.Deciding()
}

// TimeToFall returns how long the check may take to go down after its last pass, or 0 if it has no fixed interval.
func (m *Monitor) TimeToFall() time.Duration {
	interval, hasInterval := m.check.Schedule.(schedule.Every)
	if !hasInterval {
		return 0
	}
	return time.Duration(m.View().Fall) * max(time.Duration(interval), m.check.Fast)
}

// IsRising reports whether the check is down and has passed, but not often enough to come up.
func (m *Monitor) IsRising() bool {
	return m.health.State == model.StateDown && m.health.Deciding()
}

// Answered reports whether the check has had a result, as opposed to an assumed or restored state.
func (m *Monitor) Answered() bool { return m.hasResult }

// At returns when the last run ended.
func (m *Monitor) At() time.Time { return m.lastRun.endedAt }

// Recent returns the outcomes of the latest runs.
func (m *Monitor) Recent() model.Outcomes { return m.recent }

// ResultIgnored reports whether the last result does not count, because the director has lost its network. It is false
// while a cluster's verdict takes the place of that result.
func (m *Monitor) ResultIgnored() bool { return m.resultIgnored && m.verdict() == nil }

// WhyNotDown returns the rule that has kept the last result, which must be a failure, from taking the check down.
func (m *Monitor) WhyNotDown() reason.Reason {
	return evidence.Explain(evidence.Run{Check: m.check, Result: m.Result(), IsIgnored: m.ResultIgnored()})
}

// AgreesSince reports whether a run that began at t or later has confirmed the state of the check. A passive check
// cannot be run on request, so it always agrees. In a cluster, a check does not agree between [Monitor.RunNow] and the
// new verdict, because the votes may be older than t.
func (m *Monitor) AgreesSince(t time.Time) bool {
	awaitsVerdict := m.voting != nil && m.voting.verdictRequest != nil
	hasRun := m.hasResult && !m.lastRun.startedAt().Before(t) && !awaitsVerdict

	// An ignored failure confirms nothing, so only a verdict of the other directors can confirm the state.
	if m.resultIgnored {
		return hasRun && m.verdict() != nil
	}
	if m.isPassive() {
		return true
	}
	return hasRun && !m.isContradicted()
}

// Servers returns the servers that share the monitor.
func (m *Monitor) Servers() []Server { return m.servers }

// Passive reports whether the check waits for results that others report to it, and returns the name that they use.
func (m *Monitor) Passive() (name string, ok bool) {
	passive, ok := m.check.Probe.(model.PassiveCheck)
	if !ok {
		return "", false
	}
	name, _ = passive.Awaits()
	return name, true
}

// Result returns the result of the last run, or the zero Result. If that result does not explain the verdict of a
// cluster, it returns the result that the other directors voted with.
func (m *Monitor) Result() check.Result {
	own := m.ownResult()
	verdict := m.verdict()
	if verdict == nil {
		return own
	}
	explainsVerdict := m.health.State == verdict.State() && !m.resultIgnored && own.Outcome != check.Unknown
	if explainsVerdict {
		return own
	}
	return resultOf(verdict)
}

// Explanation is like [Monitor.Result], but for a check that is down it returns the latest failure, even if a later run
// has passed or was cancelled.
func (m *Monitor) Explanation() check.Result {
	last := m.Result()
	needsEarlierFailure := m.State() == model.StateDown && last.Outcome != check.Fail
	if needsEarlierFailure && m.earlierFailure() != nil {
		return *m.earlierFailure()
	}
	return last
}

// Advice returns the weight that the check currently suggests for its servers.
func (m *Monitor) Advice() check.Advice {
	if verdict := m.verdict(); verdict != nil {
		return verdict.Advice
	}
	return m.ownAdvice()
}

// View returns a snapshot of the check for the status and for policy functions.
func (m *Monitor) View() model.CheckView {
	return model.CheckView{
		ID:       m.check.ID,
		Label:    cmp.Or(m.check.Label, m.check.ID),
		State:    m.State(),
		Role:     m.check.Role,
		Port:     m.check.Port,
		Streak:   int(m.health.Streak),
		Fall:     m.check.Limits.Fall,
		Advice:   m.Advice(),
		Last:     m.Result(),
		At:       m.lastRun.endedAt,
		LastWell: m.lastWell(),
		Runs:     uint64(m.runs),
		Errors:   uint64(m.errors),
		Failures: m.failures.total(),
		Recent:   m.recent,
		Votes:    m.votes(),
		Next:     m.nextCronRun(),
		Retrying: m.retries > 0,

		AwaitsReport: !m.hasResult && m.check.ReportTimeout() > 0,
	}
}

// ownResult returns the last result of this director, whatever a cluster has voted.
func (m *Monitor) ownResult() check.Result {
	if m.last == nil {
		return check.Result{}
	}
	result := *m.last
	result.Took = m.lastRun.took
	return result
}

// ownAdvice returns the weight that the results of this director suggest, whatever a cluster has voted.
func (m *Monitor) ownAdvice() check.Advice {
	if m.advice == nil {
		return check.Advice{}
	}
	return *m.advice
}

// verdict returns the vote that the directors of a cluster have agreed on, or nil if there is none.
func (m *Monitor) verdict() *cluster.Vote {
	if m.voting == nil {
		return nil
	}
	return m.voting.verdict
}

// healthAfter returns the health that the monitor would have after a result, without changing it.
func (m *Monitor) healthAfter(result check.Result) model.Health {
	return evidence.HealthAfter(m.check, m.health, result)
}

// isPassive reports whether the check never runs, but waits for results that others report to it.
func (m *Monitor) isPassive() bool { return m.check.ReportTimeout() > 0 }

// isQueued reports whether the monitor is waiting for its next run. A monitor leaves the queue while it runs.
func (m *Monitor) isQueued() bool { return m.queuePlace.Taken() }

func (m *Monitor) hasReadyServer() bool { return slices.ContainsFunc(m.servers, Server.Ready) }

func (m *Monitor) owningSet() *Set { return m.generation.set }

// addr returns the address of the first server that shares the monitor.
func (m *Monitor) addr() netip.AddrPort { return m.servers[0].Declared().Destination.Addr }
