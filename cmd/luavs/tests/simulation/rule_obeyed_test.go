package simulation

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/model"
)

// A holder is something that can keep a server out of rotation, independently of the others.
type holder string

const (
	operator   holder = "an operator"
	deployTool holder = "a deploy tool"
	weight     holder = "a weight of 0"
	absence    holder = "its removal" // It keeps the spare server out until that is added.
	force      holder = "a force"     // It keeps a server in rotation instead.
)

var holders = []holder{operator, deployTool, weight, absence, force}

type setting struct {
	server server
	holder holder
}

// A command is the last acknowledged change of a setting.
type command struct {
	request.Command
	given time.Time // It is zero for the state before any command.

	// isRepeated is true if it replaces a command with the same effect, whose deadline may then stay.
	isRepeated bool

	// knownBy has the directors that must act on it. Others may, because replication is usually quick. If it is empty,
	// the manual allows either result.
	knownBy map[*director]bool

	// hasRival is true while a command that this director had not seen may still arrive.
	hasRival bool
}

// hasExpired is true a little early, so that no rule depends on the very second.
func (c *command) hasExpired() bool { return c.For != "" && time.Since(c.given) > commandExpiry-slack }

func (c *command) takesOut() bool {
	isZero := c.Weight != nil && *c.Weight == 0
	isExcluding := isZero || isMark(c.Command) || c.Do == request.DoRemove
	return isExcluding && !c.hasExpired()
}

// A ledger is what the operators have been promised.
type ledger map[setting]*command

func newLedger(s site, directors []*director) ledger {
	l := ledger{}
	for _, n := range allServers {
		for _, h := range holders {
			c := &command{knownBy: map[*director]bool{}}
			if s.hasSpare() && n == spare && h == absence {
				c.Do = request.DoRemove
			}
			for _, d := range directors {
				c.knownBy[d] = true
			}
			l[setting{n, h}] = c
		}
	}
	return l
}

func (l ledger) record(d *director, s setting, c *command) {
	previous := l[s]
	c.hasRival = previous.hasRival || !previous.knownBy[d]
	// Of two rival commands, only a drain or maintenance is sure to leave the server out.
	winsAnyway := isMark(c.Command)
	c.isRepeated = c.hasRival || previous.takesOut() == c.takesOut()
	c.knownBy = map[*director]bool{}
	if winsAnyway || !c.hasRival {
		c.knownBy[d] = true
	}
	l[s] = c

	// The end of a force spreads together with the drain or maintenance that causes it.
	forced := setting{s.server, force}
	if isMark(c.Command) && l[forced].Do == request.DoForce {
		l[forced] = &command{given: c.given, knownBy: l[forced].knownBy}
	}
}

// isCertain reports whether the commands certainly keep a server out on a director, or certainly leave it in.
func (l ledger) isCertain(d *director, n server) bool {
	_, isHeld := l.keepsOut(d, n)
	return isHeld || l.leavesIn(d, n)
}

// soleReason returns the command that keeps a server out, if no other one can have a part in that.
func (l ledger) soleReason(d *director, n server) *command {
	involved := those(holders, func(h holder) bool { return l[setting{n, h}].takesOut() || !l[setting{n, h}].knownBy[d] })
	if len(involved) != 1 {
		return nil
	}
	if c := l[setting{n, involved[0]}]; c.takesOut() && !c.isRepeated {
		return c
	}
	return nil
}

// wasResumedSince reports whether a director has certainly ended a drain or maintenance of a server since t.
func (l ledger) wasResumedSince(d *director, n server, t time.Time) bool {
	return slices.ContainsFunc(holders, func(h holder) bool {
		c := l[setting{n, h}]
		return c.Do == request.DoResume && !c.isRepeated && c.knownBy[d] && !c.given.Before(t)
	})
}

// weightOf returns the weight that a server in rotation must have.
func (l ledger) weightOf(d *director, n server) (want int, isKnown bool) {
	if n == spare {
		c := l[setting{n, absence}]
		return *cmp.Or(c.Weight, new(1)), c.knownBy[d]
	}
	c := l[setting{n, weight}]
	if c.Percent != nil {
		return defaultWeight / 2, c.knownBy[d]
	}
	return defaultWeight, c.knownBy[d]
}

// spread notes that the directors that are in touch have had the time to exchange their commands.
func (l ledger) spread(directors []*director) {
	inTouch := those(directors, (*director).isInTouch)
	for _, c := range l {
		if !slices.ContainsFunc(inTouch, func(d *director) bool { return c.knownBy[d] }) {
			continue
		}
		for _, d := range inTouch {
			c.knownBy[d] = true
		}
		c.hasRival = c.hasRival && len(inTouch) < len(directors)
	}
}

// forget notes that a director has lost its state.
func (l ledger) forget(d *director) {
	for _, c := range l {
		if !c.given.IsZero() {
			delete(c.knownBy, d)
		}
	}
}

// doubt notes that a server has returned to a policy, which may or may not have ended its commands.
func (l ledger) doubt(n server) {
	for _, h := range holders {
		if c := l[setting{n, h}]; !c.given.IsZero() {
			clear(c.knownBy)
		}
	}
}

// keepsOut returns a holder that certainly keeps a server out of rotation on a director.
func (l ledger) keepsOut(d *director, n server) (holder, bool) {
	for _, h := range holders {
		if c := l[setting{n, h}]; c.takesOut() && c.knownBy[d] {
			return h, true
		}
	}
	return "", false
}

// forces reports whether a director must count a server as up.
func (l ledger) forces(d *director, n server) bool {
	c := l[setting{n, force}]
	return c.Do == request.DoForce && c.knownBy[d]
}

// mayForce reports whether any director may count a server as up, whatever its checks say. The end of a force takes a
// moment to reach them all.
func (l ledger) mayForce(n server) bool {
	c := l[setting{n, force}]
	return c.Do == request.DoForce || time.Since(c.given) < slack
}

// leavesIn reports whether certainly no command keeps a server out of rotation on a director.
func (l ledger) leavesIn(d *director, n server) bool {
	return !slices.ContainsFunc(holders, func(h holder) bool {
		c := l[setting{n, h}]
		return c.takesOut() || !c.knownBy[d]
	})
}

// judgeObeyed applies the rule Obeyed: a command holds until it is ended, and then every healthy server is back.
func (w *world) judgeObeyed(d *director, shown display) {
	rotation := d.rotation()
	for _, n := range allServers {
		h, isHeld := w.commands.keepsOut(d, n)
		if isHeld && rotation[n] > 0 {
			w.violate(obeyed, "%v has %v in rotation in spite of %s", d, n, h)
		}
		if rotation[n] > 0 && !d.knows(n) && !w.excuses(registryAway, w.registry.isAway) {
			w.violate(obeyed, "%v has %v in rotation, which is no longer one of its servers", d, n)
		}
		if rotation[n] > 0 && w.registry.isCalledCritical(n) && w.site.policy.keepsDead == nil {
			w.violate(obeyed, "%v has %v in rotation, which the registry calls critical", d, n)
		}
		if w.commands.forces(d, n) && rotation[n] == 0 {
			w.violate(obeyed, "%v keeps %v out of rotation in spite of a force: %s", d, n, shown.servers[n].Reason)
		}
		isDue := w.isWanted(d, n, shown) && w.is(n, healthy) && w.canServe(n) && !w.hasStaleVerdict(d, n)
		isBack := rotation[n] > 0
		if w.site.policy.isSelective {
			isBack = shown.servers[n].AdminState == nil
		}
		if isDue && !isBack && !d.maySuspect(n) {
			w.violate(obeyed, "%v keeps %v out of rotation, although it is healthy and nobody wants that: %s, %s", d, n, shown.servers[n].State, shown.servers[n].Reason)
		}
	}
}

// hasStaleVerdict reports whether the last word of a registry that has failed was against a server.
func (w *world) hasStaleVerdict(d *director, n server) bool {
	return w.excuses(registryAway, w.registry.isAway && d.wasToldCritical(n))
}

// judgeChoice applies the rule Obeyed to a built-in policy: it selects the servers that its model does.
func (w *world) judgeChoice(d *director, shown display) {
	policy, got := w.site.policy, d.serving()
	wanted := those(allServers, func(n server) bool { return w.isWanted(d, n, shown) })
	// The models know only failures of the listed servers. The other rules judge the rest.
	if w.site.example != nil || !slices.Equal(wanted, listedServers) || len(shown.servers) != len(wanted) || w.registry.isAway {
		return
	}
	up := those(wanted, func(n server) bool { return w.canServe(n) || w.commands.mayForce(n) })
	if w.site.hasSorry() && d.isOnSorry() != (len(got) == 0) {
		w.violate(obeyed, "%v has %v in rotation, and its sorry server at weight %d", d, got, d.destinations()[otherServer].Weight)
	}
	if policy.keepsDead != nil && w.isOneChangeFromCalm() {
		want := min(len(wanted), len(up)+policy.keepsDead(len(up), len(wanted)))
		if len(got) < want {
			w.violate(obeyed, "%v has only %v in rotation, although its guard must keep %d servers", d, got, want)
		}
	}
	if policy.chooses == nil || w.excuses(tie, policy.sticks && !w.isOneChangeFromCalm()) {
		return
	}
	w.outcome.reached.add(promise, "choice")
	if want := policy.chooses(up, d.calmRotation); !slices.Equal(got, want) {
		w.violate(obeyed, "%v has %v in rotation instead of %v", d, got, want)
	}
}

// isOneChangeFromCalm reports whether at most one server has failed or recovered since the site was calm.
func (w *world) isOneChangeFromCalm() bool {
	unnoticed := []action{restart, reload}
	if w.site.policy.sticks && !w.site.policy.hasQuorum {
		// The choice of a server is saved, whereas a quorum follows from health, which a reboot discards.
		unnoticed = append(unnoticed, reboot)
	}
	changes := those(w.sinceCalm, func(a action) bool { return !slices.Contains(unnoticed, a) })
	return len(changes) == 0 || slices.Equal(changes, []action{serverRefuses}) || slices.Equal(changes, []action{serverRecovers})
}

// judgeAgreement requires that directors in touch have the same commands, even where the ledger cannot say which.
func (w *world) judgeAgreement(displays map[*director]display) {
	inTouch := those(w.directors, (*director).isInTouch)
	for _, n := range listedServers {
		having := those(inTouch, func(d *director) bool { return d.lists(n) && w.isAnswerable(d) })
		maintaining := those(having, func(d *director) bool { return displays[d].servers[n].State == model.StateMaintenance })
		if len(maintaining) > 0 && len(maintaining) < len(having) {
			w.violate(obeyed, "of %v, only %v have %v in maintenance", having, maintaining, n)
		}
		using := those(having, func(d *director) bool { return d.rotation()[n] > 0 })
		isGuarded := w.site.policy.keepsDead != nil && !w.canServe(n)
		cannotKnowPrimary := func(d *director) bool { return w.isPrimaryHidden(d, d.serving()) }
		isSuspect := slices.ContainsFunc(having, func(d *director) bool { return d.maySuspect(n) })
		mayDiffer := w.excuses(registryAway, w.registry.isAway) || isGuarded || isSuspect || slices.ContainsFunc(having, cannotKnowPrimary)
		if len(using) > 0 && len(using) < len(having) && !mayDiffer {
			w.violate(obeyed, "of %v, only %v have %v in rotation", having, using, n)
		}
	}
	if w.site.topology != pair || len(inTouch) < len(w.directors) {
		return
	}
	for _, d := range inTouch {
		if peer := displays[d].share.Peers[0]; peer.State != cluster.PeerAgrees {
			w.violate(obeyed, "%v says of its peer: %s", d, peer.State)
		}
	}
}

// isReplicating reports whether a director waits for its peer to confirm a change.
func isReplicating(displays map[*director]display) bool {
	isBehind := func(p cluster.Peer) bool { return p.State == cluster.PeerBehind }
	for _, shown := range displays {
		if shown.share != nil && slices.ContainsFunc(shown.share.Peers, isBehind) {
			return true
		}
	}
	return false
}

// judgeRest requires that directors that agree have stopped writing to each other, and that a cluster votes again.
func (w *world) judgeRest() {
	if w.site.topology == single {
		return
	}
	const period = 2 * noticeTime
	if w.site.topology == pair {
		w.awaitExpiringRepairs(period)
	}
	d := w.directors[0]
	before := d.shown().share
	var told int
	w.locked(func() { told = len(w.outcome.story) })
	w.pass(period)
	after := d.shown().share
	w.mu.Lock()
	defer w.mu.Unlock()
	// A late message, such as the end of flapping, changes what the notifiers share.
	isQuiet := len(w.outcome.story) == told && !w.workshop.isBusy()
	if isQuiet && after.Writes != before.Writes {
		w.violate(obeyed, "%v still writes shared state, although nothing changes", d)
	}
	if w.site.topology == inCluster && after.Undecided > 0 && !w.excuses(policiesDiffer, !w.haveSameServers()) {
		w.violate(obeyed, "%v decides %d checks alone, although all directors are in touch", d, after.Undecided)
	}
}

func (w *world) haveSameServers() bool {
	return !slices.ContainsFunc(w.directors, func(d *director) bool { return !slices.Equal(d.declared, listedServers) })
}

// endCommands has every holder give back its servers, once all directors are in touch.
func (w *world) endCommands() {
	w.locked(func() { w.tell("All commands are ended.") })
	for _, d := range w.directors {
		w.resumeAfterRolls(d)
		for _, n := range listedServers {
			for _, h := range []holder{operator, deployTool} {
				w.endIfGiven(d, setting{n, h}, request.Command{Do: request.DoResume})
			}
			w.endIfGiven(d, setting{n, force}, request.Command{Do: request.DoResume})
			w.endIfGiven(d, setting{n, weight}, request.Command{Do: request.DoWeight, Weight: new(defaultWeight)})
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sinceCalm = append(w.sinceCalm, resume)
	fresh := newLedger(w.site, w.directors)
	maps.DeleteFunc(fresh, func(s setting, _ *command) bool { return s.server == spare })
	maps.Copy(w.commands, fresh)
}

func (w *world) endIfGiven(d *director, s setting, o request.Command) {
	var mayHold bool
	if int(s.server) > len(w.site.addrs) {
		return
	}
	w.locked(func() {
		mayHold = w.commands[s].takesOut() || w.commands[s].Percent != nil || w.commands[s].Do == request.DoForce || !w.commands[s].knownBy[d]
	})
	if mayHold {
		w.order(d, s, o)
	}
}
