package evidence

import (
	"cmp"
	"net/netip"
	"time"

	"luavs/checks/check"
	"luavs/engine/model"
	"luavs/engine/model/reason"
	"luavs/internal/clock/schedule"
	"luavs/internal/files/filewatch"
	"luavs/ipvs"
)

// These are the functions of runRules, stage by stage: those that discard a result, those that correct it, and those that
// count it. Each changes only the [Run] that it is given.

// A stall is a time in which the process did not run, for example because its virtual machine was paused. Checks that
// were in progress then time out through no fault of their servers.
const (
	// stallGrace is how long after a stall failures still do not count, because the network may take longer to come
	// back than the process.
	stallGrace = time.Second

	// maxIgnoredFailures is how many consecutive failures of a check are ignored. Without a limit, no server could go
	// down on a machine that stalls repeatedly.
	maxIgnoredFailures = 5
)

// discardAfterStall discards a failure whose run began before the last stall ended, or soon afterwards.
func discardAfterStall(r *Run) {
	overlapsStall := r.LastStall.Number > 0 && r.StartedAt.Before(r.LastStall.Ended.Add(stallGrace))
	isUnreliable := r.Result.Outcome == check.Fail && overlapsStall
	if !isUnreliable || r.Memory.IgnoredFailures == maxIgnoredFailures {
		r.Memory.IgnoredFailures = 0
		return
	}
	r.Memory.IgnoredFailures++
	r.Repeat = AsAtStartup
}

// discardSpoiled discards a run that has waited so long for its policy that a healthy server may have hung up.
func discardSpoiled(r *Run) {
	if model.IsSpoiled(r.Result.Cause, r.Result.Waited) {
		r.Repeat = AsAtStartup
	}
}

// discardEarlyFailure discards a first run that was ahead of its time, unless it has passed. The network, or a server
// that starts together with the director, may need that time.
func discardEarlyFailure(r *Run) {
	if !r.UsualStart.IsZero() && !IsPassing(r.Result.Outcome) {
		r.Repeat = AtUsualTime
		r.RepeatAt = r.UsualStart
	}
}

// askForSecondTry discards the first result of a check if it got no reply, and would take the check down by itself. One
// lost packet, or one slow response on a busy machine, is too little evidence for that.
func askForSecondTry(r *Run) {
	isFirstRun := !r.HasResult && !r.TriedTwice
	if !isFirstRun || ReplyOf(r.Result) != NoReply {
		return
	}
	if r.Health.State != model.StateDown && HealthAfter(r.Check, r.Health, r.Result).State == model.StateDown {
		r.Repeat = AsSecondTry
	}
}

const (
	// writerGrace is how long a file may be unusable before that counts. A shell empties a file before it starts the
	// command that fills it.
	writerGrace = 5 * time.Second

	// writerPollInterval is how often the file is read meanwhile, because some file systems report no changes.
	writerPollInterval = time.Second
)

// A WriterWait keeps the last result of a check in effect while its files seem to be unfinished.
type WriterWait struct {
	// Quiet ends when the files have not changed for a moment. The caller extends it at each change.
	Quiet filewatch.Debounce

	// graceEnd is when an unusable file begins to count. It is zero while the files are usable.
	graceEnd time.Time
}

// observe records the outcome of a run, and returns when to repeat that run. It returns zero if the outcome counts.
func (w *WriterWait) observe(outcome check.Outcome, now time.Time) (retryAt time.Time) {
	if now.Before(w.Quiet.End()) {
		return w.Quiet.End()
	}
	w.Quiet.Reset()

	if outcome != check.Unknown {
		w.graceEnd = time.Time{}
		return time.Time{}
	}
	w.graceEnd = cmp.Or(w.graceEnd, now.Add(writerGrace))
	if !now.Before(w.graceEnd) {
		return time.Time{}
	}
	return schedule.Earliest(now.Add(writerPollInterval), w.graceEnd)
}

// awaitWriter discards a run that may have read an unfinished file. A first result always counts, because no other
// could stay in effect.
func awaitWriter(r *Run) {
	if r.Writer == nil {
		return
	}
	retryAt := r.Writer.observe(r.Result.Outcome, r.EndedAt)
	if !retryAt.IsZero() && r.HasResult {
		r.Repeat = AfterWriter
		r.RepeatAt = retryAt
	}
}

// keepReasonOfFirstTry lets a second try that has timed out like the first name the declared timeout, and not its own
// shorter one.
func keepReasonOfFirstTry(r *Run) {
	if r.HasResult || r.FirstTry == nil {
		return
	}
	bothTimedOut := r.FirstTry.Cause == check.Timeout && r.Result.Cause == check.Timeout
	if bothTimedOut && r.FirstTry.Contact == r.Result.Contact {
		r.Result.Reason = r.FirstTry.Reason
	}
}

// Machine describes the network configuration of the director.
type Machine interface {
	// Unheard returns why the director's kernel drops incoming packets from an address, or "" if it accepts them.
	Unheard(from netip.Addr) (reason string)
}

// ignoreBlockedReply turns a timeout into an unknown outcome if the director itself would have dropped the reply.
//
// This concerns checks that go through IPVS with direct routing or a tunnel. The server then replies from the virtual
// IP, and by default Linux drops packets whose source is one of its own addresses.
func ignoreBlockedReply(r *Run) {
	timedOutThroughIPVS := r.Check.ViaService && r.Result.Cause == check.Timeout
	if !timedOutThroughIPVS || r.Machine == nil {
		return
	}

	// A check through IPVS is never shared, so the first server is the only one.
	destination := r.Server.Destination
	repliesFromVIP := destination.Forward == ipvs.Direct || destination.Forward == ipvs.Tunnel
	if !repliesFromVIP {
		return
	}

	vip := r.Service.Spec.Addr.Addr()
	if r.Service.Spec.FWMark != 0 {
		// A firewall mark has no address, so the check names the virtual IP that it connects to.
		vip = r.Check.Target(destination.Addr).Addr()
	}
	if reason := r.Machine.Unheard(vip); reason != "" {
		r.Result.Outcome = check.Unknown
		r.Result.Cause = check.Local
		r.Result.Reason = reason
	}
}

func failTracked(r *Run) {
	if r.Check.Tracked {
		r.Result = AsTracked(r.Result)
	}
}

// AsTracked returns a result as it counts for a tracked check. A check that could not run says nothing about a real
// server, but it does show that something is wrong with the director, so an unknown outcome becomes a failure.
func AsTracked(result check.Result) check.Result {
	if result.Outcome == check.Unknown {
		result.Outcome = check.Fail
	}
	return result
}

// Isolation says when the director has been cut off from its servers, as far as package monitor has detected that. It
// is zero for a check that does not depend on the network.
type Isolation struct {
	// IsHolding is true while the director is isolated, for at most [model.Isolation.Hold].
	IsHolding bool

	// RestoredAt is when a reply last ended a hold, or zero if none has.
	RestoredAt time.Time
}

// ignoreInIsolation ignores a failure without a reply during the hold, and also if its run began before the reply that
// ended the hold. It says nothing about the server, which should still be in rotation when the network returns.
func ignoreInIsolation(r *Run) {
	wasCutOff := r.Isolation.IsHolding || r.StartedAt.Before(r.Isolation.RestoredAt)
	r.IsIgnored = wasCutOff && r.Result.Outcome == check.Fail && ReplyOf(r.Result) != Replied
}

func explainIsolation(r Run) reason.Reason {
	if r.IsIgnored {
		return reason.Isolated
	}
	return reason.None
}

// A Reply is what a result says about the network between the director and a server.
type Reply uint8

const (
	// Inconclusive covers errors on the director, and checks that do not reveal whether the server replied, such as
	// external programs.
	Inconclusive Reply = iota

	// NoReply means that the check needed a reply, and failed for lack of one.
	NoReply

	// Replied covers any reply. Even a refused connection proves that the network works.
	Replied

	// SilentAfterReply means that the server has responded, and that the check's evaluator has then waited in vain.
	// That is no sign of a lost network, but may be the effect of one. A result alone does not show it.
	SilentAfterReply
)

// ReplyOf classifies a result. A cause that it does not know is inconclusive, and so cannot end isolation.
func ReplyOf(result check.Result) Reply {
	// Result.NoReply marks a pass that needed no reply, as of a UDP check. Silence is normal for such a check.
	passedWithoutReply := result.NoReply
	if passedWithoutReply || result.Killed || result.Outcome == check.Unknown {
		return Inconclusive
	}
	if IsPassing(result.Outcome) {
		return Replied
	}

	switch result.Cause {
	case check.Timeout, check.Unreachable:
		return NoReply
	case check.Refused, check.TLS, check.Protocol, check.Status, check.Header, check.Body:
		return Replied
	}
	return Inconclusive
}

// A database check can be down although its server has not failed. The server may be full, a standby, or an orphan,
// which is a replica that has lost its primary. Such a reason is called an excuse.
//
// One lost packet must not turn an excused server into a failed one. The health cannot count such failures,
// because the check is down already, so [Memory.Worsening] counts them.

// A Severity orders failed results from the best excuse to none.
type Severity uint8

// These are the severities of a standby, an orphan, a full server, and any other result.
const (
	SeverityStandby Severity = iota
	SeverityOrphan
	SeverityBusy
	SeverityFailure
)

// SeverityOf returns the severity of a result, by its excuse.
func SeverityOf(result check.Result) Severity {
	switch {
	case result.Orphan:
		return SeverityOrphan
	case result.Standby:
		return SeverityStandby
	case result.Busy:
		return SeverityBusy
	}
	return SeverityFailure
}

// keepExcuse lets a failure that is more severe than the previous one keep the previous excuse, until there have been
// as many in a row as would take down a server that is up.
func keepExcuse(r *Run) {
	result := &r.Result
	if result.Outcome == check.Unknown {
		return
	}
	if result.Busy {
		// A full server cannot name its role, so it keeps the one that it had.
		result.Standby = r.last().Standby
		result.Orphan = r.last().Orphan
		r.Memory.Worsening = 0
		return
	}

	previous := r.LastFailure
	isWorse := result.Outcome == check.Fail && previous != nil && SeverityOf(*result) > SeverityOf(*previous)
	mayHaveExcuse := r.Health.State == model.StateDown || r.last().Busy
	if !mayHaveExcuse || !isWorse {
		r.Memory.Worsening = 0
		return
	}

	// Count the failure on an imaginary check that is up, so that the usual fall limits decide when the excuse ends.
	asIfUp := model.Health{State: model.StateUp, Progress: r.Memory.Worsening}
	if !r.IsIgnored {
		asIfUp = HealthAfter(r.Check, asIfUp, *result)
	}
	r.Memory.Worsening = asIfUp.Progress
	if asIfUp.State == model.StateUp {
		result.Standby = previous.Standby
		result.Orphan = previous.Orphan
		result.Busy = previous.Busy
	}
}

// For fail_open, one run is not enough to say whether a server still responds. The next two rules correct the contact of a new
// result by what the earlier runs have found.

// excuseLostHandshake lets a server that was responding keep its contact, until as many handshakes in a row have timed
// out as would take down one that is up. One lost packet must not cut its connections.
func excuseLostHandshake(r *Run) {
	if !r.HasHistory {
		return
	}
	isLost := r.Result.Cause == check.Timeout && r.Result.Contact == check.NoContact
	previous := r.last().Observed()
	if !isLost || !previous.IsLateOrWrong() {
		r.Memory.LostHandshakes = 0
		return
	}

	asIfUp := model.Health{State: model.StateUp, Progress: r.Memory.LostHandshakes}
	asIfUp = HealthAfter(r.Check, asIfUp, r.Result)
	r.Memory.LostHandshakes = asIfUp.Progress
	switch {
	case asIfUp.State != model.StateUp:
	case previous.IsLate():
		r.Result.Contact = check.Accepted
	default:
		// A wrong response must not turn into a late one, which would be a sign of overload.
		r.Result.Contact = check.Mismatched
	}
}

// upholdVerdict withdraws the contact of a server that has explicitly failed, until it passes. A database that a query
// has found read-only does not become usable by being too slow to say so again.
func upholdVerdict(r *Run) {
	switch {
	case r.Result.Outcome == check.Fail && r.Result.Cause == check.Verdict:
		r.Memory.HasVerdict = true
	case IsPassing(r.Result.Outcome):
		r.Memory.HasVerdict = false
	case r.Memory.HasVerdict:
		r.Result.WithdrawnContact = r.Result.Contact
		r.Result.Contact = check.NoContact
	}
}

// countResult moves the health towards another state, which takes as many results as the check's rise or fall says.
func countResult(r *Run) {
	if !r.IsIgnored {
		r.Health = HealthAfter(r.Check, r.Health, r.Result)
	}
}

func explainFall(r Run) reason.Reason {
	fall, isNamed := r.Check.Limits.Causes[r.Result.Cause]
	if isNamed && fall == 0 {
		return reason.CauseIgnored
	}
	return reason.Falling
}

// HealthAfter returns a health after one more result. The first timeout always counts once, so that one stuck request
// does not weigh as much as two.
func HealthAfter(c *model.Check, h model.Health, result check.Result) model.Health {
	if h.Deciding() && countsSkippedRun(c, result) {
		h = h.Observe(result.Outcome, result.Cause, c.Limits)
	}
	return h.Observe(result.Outcome, result.Cause, c.Limits)
}

// countsSkippedRun reports whether a timeout also stands for the run that it has displaced, so that a frozen server
// leaves almost as soon as one that refuses. With an interval of a second or less, a short stall would then take a
// server down.
func countsSkippedRun(c *model.Check, result check.Result) bool {
	if !c.IsPatient || result.Cause != check.Timeout {
		return false
	}
	every, _ := c.Schedule.(schedule.Every)
	interval := time.Duration(every)
	_, hasOwnLimit := c.Limits.Causes[check.Timeout]
	return interval > time.Second && result.Took >= interval && !hasOwnLimit
}

// IsPassing reports whether an outcome supports the state up.
func IsPassing(outcome check.Outcome) bool {
	return outcome == check.Pass || outcome == check.Degraded
}
