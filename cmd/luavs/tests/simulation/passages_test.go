package simulation

import (
	"cmp"
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model"
)

// This file has the parts of the rules that concern how a server leaves the rotation and returns. A calm site shows
// nothing of that, so they look at the table every second.

// A cause says why a server is out of rotation.
type cause int

const (
	unclear cause = iota // Several things have happened to it, so no single promise applies.
	byFailure
	byCommand
	byRemoval
	byChoice
)

// A passage is what the world has seen of one server in the table of one director.
type passage struct {
	weight int
	since  time.Time // It has entered or left the rotation then.

	cause   cause
	command *command

	failures  int       // It counts the times that the server has gone down, and that are not forgotten.
	brokenAt  time.Time // It was last out of rotation and broken then.
	heldUntil time.Time

	// isCold is true if the server is owed a slow start, or is in one.
	isCold bool

	// clients are those that it had when the world last looked.
	clients
}

const (
	// slack covers the second between two looks of the world, and that between two looks of LuaVS.
	slack = 3 * time.Second

	deselectedFor = 30 * time.Second
	never         = 24 * time.Hour
)

// followPassages looks at the table of a director.
func (w *world) followPassages(d *director, shown display) {
	table := d.destinations()
	// A server that has entered makes room under max_change, whichever of the two the world looks at first.
	if slices.ContainsFunc(d.serving(), func(n server) bool { return d.passages[n].weight == 0 }) {
		d.reshuffledAt = time.Now()
	}
	for _, n := range allServers {
		p := &d.passages[n]
		entry, isInTable := table[n]
		wasIn, isIn := p.weight > 0, entry.Weight > 0
		p.weight = entry.Weight
		if !w.canFollow(d, n) {
			d.forgetPassage(n)
			continue
		}
		switch {
		case wasIn && !isIn:
			w.noteDeparture(d, n, shown)
		case isIn && !wasIn:
			w.judgeReturn(d, n)
		}
		if isIn {
			w.judgeSlowStart(d, n)
			w.judgeDetection(d, n)
			continue
		}
		d.dropOutdatedCause(n)
		w.judgeRecovery(d, n)
		w.judgeConnections(d, n, isInTable)
		w.judgeExpiry(d, n)
	}
}

// canFollow reports whether the world knows everything that moves a server.
func (w *world) canFollow(d *director, n server) bool {
	hasWindow := w.site.has(backupWindow) && n == backedUp
	return w.site.example == nil && w.workshop.rolls == 0 && !hasWindow && !w.excuses(tableDisturbed, d.isDisturbed())
}

func (d *director) forgetPassage(n server) {
	d.passages[n] = passage{weight: d.passages[n].weight, since: time.Now()}
	d.reshuffledAt = time.Now()
}

// noteBoot forgets all but the hold-downs, which are the only part of a server's health that outlasts a reboot.
func (d *director) noteBoot() {
	for _, n := range allServers {
		d.passages[n].weight, d.passages[n].clients = 0, clients{}
		if time.Until(d.passages[n].heldUntil) < slack {
			d.forgetPassage(n)
		}
	}
}

// noteKill forgets what may not have reached the disk.
func (d *director) noteKill() {
	clear(d.shownDownAt[:])
	for _, n := range allServers {
		if d.world.excuses(unsaved, time.Since(d.passages[n].since) < slack) {
			d.forgetPassage(n)
		}
	}
}

// noteCommand notes a command for a server. If that is out already, it is now so for more than one cause.
func (w *world) noteCommand(n server, c *command) {
	for _, d := range w.directors {
		p := &d.passages[n]
		p.cause = unclear
		p.isCold = p.isCold && c.Do == request.DoResume
		hasCompany := slices.ContainsFunc(d.serving(), func(other server) bool { return !w.isTouched[other] })
		if c.Do == request.DoAdd && c.knownBy[d] && !c.isRepeated {
			p.isCold = p.weight == 0 && hasCompany && d.isSteady()
		}
		if n == spare {
			p.failures, p.heldUntil = 0, time.Time{}
		}
		d.reshuffledAt = time.Now()
	}
}

func (w *world) noteDeparture(d *director, n server, shown display) {
	p := &d.passages[n]
	s, isShown := shown.servers[n]
	p.since, p.cause, p.isCold = time.Now(), unclear, false
	p.command = w.commands.soleReason(d, n)
	switch {
	case p.command != nil && w.excuses(commandOnItsWay, !p.command.knownBy[d] && w.seemsFailed(n) && !w.commands.mayForce(n)):
		return
	case p.command != nil && time.Since(p.command.given) < slack:
		p.cause, p.isCold = byCommand, p.command.Do == request.DoMaintenance
		return
	case !w.commands.leavesIn(d, n), s.AdminState != nil:
		return
	case !isShown:
		p.cause = byRemoval
	case s.Failed && w.is(n, refuses, hangs, dead):
		p.cause = byFailure
		w.noteFailure(p, n, s.Since)
	case s.State == model.StateUp && w.site.policy.letsFinish:
		p.cause = byChoice
	}
	w.judgeMaxChange(d, n)
}

func (w *world) noteFailure(p *passage, n server, downSince time.Time) {
	if w.site.policy.keepsDead != nil {
		// The guard can put it back while it is down.
		return
	}
	p.isCold = true
	p.failures = max(0, p.failures-int(time.Since(p.brokenAt)/forgetAfter))
	if p.failures > 0 {
		p.heldUntil = downSince.Add(min(w.site.timesOf(n).holdDown<<(p.failures-1), longestHoldDown))
	}
	p.failures++
}

// dropOutdatedCause notes that a server was removed or listed again while it was out.
func (d *director) dropOutdatedCause(n server) {
	p := &d.passages[n]
	wasKnown := p.cause != byRemoval
	if p.cause != unclear && d.knows(n) != wasKnown {
		d.forgetPassage(n)
	}
	if !d.knows(n) {
		p.failures, p.heldUntil, p.isCold = 0, time.Time{}, false
	}
}

// judgeMaxChange applies the rule Obeyed to max_change: no two servers leave within one step.
func (w *world) judgeMaxChange(d *director, n server) {
	sinceLast := time.Since(d.removedAt)
	// A server that enters, or gets a command, changes what counts.
	beganStep := d.removedAt.Sub(d.reshuffledAt) > changeStep
	if w.site.has(maxChange) && beganStep && sinceLast < changeStep-slack {
		w.violate(obeyed, "%v takes %v out %v after another server, in spite of max_change", d, n, sinceLast)
	}
	d.removedAt = time.Now()
}

// judgeReturn applies the rule Obeyed to hold_down.
func (w *world) judgeReturn(d *director, n server) {
	p := &d.passages[n]
	if left := time.Until(p.heldUntil); left > 0 {
		w.violate(obeyed, "%v returns %v with %v of its hold-down left", d, n, left)
	}
	p.since, p.cause = time.Now(), unclear
}

// judgeRecovery applies the rule Obeyed to the time that a server stays out after a failure: it returns as soon as its
// checks and the longest hold-down allow.
func (w *world) judgeRecovery(d *director, n server) {
	p := &d.passages[n]
	if p.cause != byFailure {
		return
	}
	if _, since := w.conditionOf(n); w.is(n, refuses, hangs, dead) && since.Before(p.since) {
		p.brokenAt = time.Now()
	}
	usesEveryServer := !w.site.policy.isSelective && !w.site.isDatabase
	followsChecks := usesEveryServer && w.site.topology != inCluster && !w.site.hasRegistry
	mayBeHeld := w.site.timesOf(n).holdDown > 0 && !w.hasLasted(n, longestHoldDown+failTakes)
	isDue := w.hasBeen(n, healthy) && !w.seemsFailed(n) && w.commands.leavesIn(d, n) && !mayBeHeld
	if followsChecks && isDue && d.isSteady() && d.flaw == noFlaw {
		w.violate(obeyed, "%v still keeps %v out, which its checks must have found healthy", d, n)
	}
}

// judgeSlowStart applies the rule Harmless to a cold server: its weight rises as fast as its slow start says.
func (w *world) judgeSlowStart(d *director, n server) {
	p, length, policy := &d.passages[n], w.site.timesOf(n).slowStart, w.site.policy
	// Other policies can select a server long after it has come up, or give it a weight of their own.
	followsHealth := !policy.isSelective && policy.weighs == nil && !w.site.mayKeepFailed() && !w.site.isDatabase
	if !p.isCold || length == 0 || !followsHealth {
		return
	}
	w.outcome.reached.add(promise, "slow start")
	elapsed := time.Since(p.since)
	target, isKnown := w.commands.weightOf(d, n)
	isAhead := p.weight > 1+int(defaultWeight*(elapsed+slack)/length)
	isBehind := isKnown && d.isSteady() && !w.seemsFailed(n) && p.weight < int(time.Duration(target)*min(elapsed-slack, length)/length)
	if isAhead || isBehind {
		w.violate(harmless, "%v gives %v the weight %d after %v of its slow start", d, n, p.weight, elapsed)
	}
	p.isCold = elapsed < length
}

// judgeDetection applies the rule Served to the time that a dead server stays in rotation, unless the policy delays that.
func (w *world) judgeDetection(d *director, n server) {
	if w.site.mayKeepFailed() || w.site.has(maxChange) || w.commands.mayForce(n) || !w.hasBeen(n, refuses, hangs, dead) {
		return
	}
	// A cluster may have to wait for the lease of a voter, so only its calm moments are judged.
	if w.site.topology != inCluster && d.isSteady() && d.knows(n) && time.Since(d.passages[n].since) > noticeTime {
		w.violate(served, "%v still has %v in rotation, which its checks must have found dead", d, n)
	}
}

// deadlineOf returns until when a server that has left the rotation keeps its connections, if that is promised.
func (w *world) deadlineOf(p *passage, n server) (deadline time.Time, isPromised bool) {
	limit := w.site.timesOf(n).drain
	switch p.cause {
	case byRemoval:
		return p.since.Add(limit), w.hasBeen(n, healthy) && !w.seemsFailed(n)
	case byChoice:
		return p.since.Add(cmp.Or(limit, deselectedFor)), w.hasBeen(n, healthy) && !w.seemsFailed(n)
	case byCommand:
		c := p.command
		if c.Deadline != "" {
			limit = commandDeadline
		}
		if c.Do == request.DoDrain || c.Sessions {
			limit = cmp.Or(limit, never)
		}
		if w.excuses(stickyClients, w.site.has(persistent) && w.seemsFailed(n) && !w.is(n, hasBrokenPage)) {
			return time.Time{}, false
		}
		// A database that has lost its role loses its connections.
		hasRole := !w.site.isDatabase || w.canServe(n)
		return c.given.Add(limit), isMark(c.Command) && !c.hasExpired() && hasRole
	}
	return time.Time{}, false
}

// judgeConnections applies the rule Harmless to a drain: it cuts no connection before its deadline. By the rule Obeyed,
// it ends at that deadline, or with the last connection.
func (w *world) judgeConnections(d *director, n server, isInTable bool) {
	p := &d.passages[n]
	neededUntil := p.connectedUntil
	if p.cause == byCommand && p.command.Sessions && w.is(n, healthy) {
		neededUntil = slices.MaxFunc([]time.Time{neededUntil, p.stickyUntil}, time.Time.Compare)
	}
	if !isInTable {
		p.clients = clients{}
	}
	deadline, isPromised := w.deadlineOf(p, n)
	if !isPromised {
		return
	}

	if time.Until(neededUntil) > slack && time.Until(deadline) > slack {
		w.outcome.reached.add(promise, "drain")
		if !isInTable {
			w.violate(harmless, "%v cuts the connections of %v after %v, before the deadline", d, n, time.Since(p.since))
		}
	}
	isOver := time.Since(deadline) > slack || time.Since(w.clientsUntil) > slack
	hasHadTime := time.Since(p.since) > slack && time.Since(d.startedAt) > slack
	// Some policies keep a server that they do not select at weight 0.
	if isInTable && isOver && hasHadTime && p.cause != byChoice {
		w.violate(obeyed, "%v still has %v in its table, although the drain is over", d, n)
	}
}

// judgeExpiry applies the rule Obeyed to a command that expires: its server returns then.
func (w *world) judgeExpiry(d *director, n server) {
	p := &d.passages[n]
	if p.cause != byCommand || p.command.For == "" {
		return
	}
	w.outcome.reached.add(promise, "expiry")
	overdue := time.Since(p.command.given) - commandExpiry
	if overdue > riseTakes && w.hasBeen(n, healthy) && d.isSteady() {
		w.violate(obeyed, "%v still keeps %v out %v after the command has expired", d, n, overdue)
	}
}

// judgeEntry applies the rules to the instant at which a server enters the rotation.
func (w *world) judgeEntry(d *director, n server) {
	h, isHeld := w.commands.keepsOut(d, n)
	if isHeld && !w.isOrdering {
		w.violate(obeyed, "%v puts %v in rotation in spite of %s", d, n, h)
	}
	mayBeForced := w.commands.mayForce(n) || w.isForcing
	if w.site.mayKeepFailed() || mayBeForced || !w.canFollow(d, n) || !w.is(n, refuses, hangs, dead) {
		return
	}
	_, failedAt := w.conditionOf(n)
	hasHadTime := w.hasBeen(n, refuses, hangs, dead) && d.isSteady()
	// After a boot or a resume, only new results of the checks count.
	needsNewPass := failedAt.Before(d.kernel.bootedAt) || w.commands.wasResumedSince(d, n, failedAt)
	mustKnow := hasHadTime || needsNewPass
	if mustKnow && d.sees(n) != healthy {
		w.violate(served, "%v puts %v in rotation, which failed %v ago", d, n, time.Since(failedAt))
	}
}
