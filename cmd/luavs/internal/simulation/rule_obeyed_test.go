//go:build !race

package simulation

import (
	"fmt"
	"maps"
	"slices"

	"luavs/engine"
	"luavs/engine/health"
	"luavs/engine/share"
)

// A holder is something that can keep a server out of rotation, independently of the others.
type holder string

const (
	operator   holder = "an operator"
	deployTool holder = "a deploy tool"
	weight     holder = "a weight of 0"
	absence    holder = "its removal" // It keeps the spare server out until that is added.
)

var holders = []holder{operator, deployTool, weight, absence}

type setting struct {
	server server
	holder holder
}

// A command is the last acknowledged change of a setting.
type command struct {
	takesOut bool
	why      string

	// knownBy has the directors that must act on it. Others may, because replication is usually quick. If it is empty,
	// the manual allows either result.
	knownBy map[*director]bool

	// hasRival is true while a command that this director had not seen may still arrive.
	hasRival bool
}

// A ledger is what the operators have been promised.
type ledger map[setting]*command

func newLedger(s site, directors []*director) ledger {
	l := ledger{}
	for _, n := range allServers {
		for _, h := range holders {
			c := &command{takesOut: s.hasSpare() && n == spare && h == absence, knownBy: map[*director]bool{}}
			for _, d := range directors {
				c.knownBy[d] = true
			}
			l[setting{n, h}] = c
		}
	}
	return l
}

// order sends a command to a director, and records it if that acknowledges it.
func (w *world) order(d *director, s setting, o engine.Order) {
	o.Server, o.Service, o.By = w.site.addr(s.server).String(), w.site.key().String(), "operator"
	o.Why = fmt.Sprintf("ticket %d.", w.edits)
	w.edits++
	if s.holder == deployTool {
		o.Owner = "deploy"
	}
	o.OwnOnly = s.holder == operator && o.Do == engine.DoResume
	_, err := client{d}.Order(w.ctx, o)

	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.log.Info("STORY: the command is refused", "err", err)
		return
	}
	isZero := o.Weight != nil && *o.Weight == 0
	takesOut := isZero || slices.Contains([]string{engine.DoDrain, engine.DoMaintenance, engine.DoRemove}, o.Do)
	w.commands.record(d, s, &command{takesOut: takesOut, why: o.Why})
}

func (l ledger) record(d *director, s setting, c *command) {
	previous := l[s]
	c.hasRival = previous.hasRival || !previous.knownBy[d]
	// Of two rival commands, only a drain or maintenance is sure to leave the server out.
	isMark := s.holder == operator || s.holder == deployTool
	winsAnyway := isMark && c.takesOut
	c.knownBy = map[*director]bool{}
	if winsAnyway || !c.hasRival {
		c.knownBy[d] = true
	}
	l[s] = c
}

// hasOpenRace reports whether a setting was last changed on two directors at once, so that either change may have won.
func (l ledger) hasOpenRace() bool {
	for _, c := range l {
		if c.hasRival && len(c.knownBy) == 0 {
			return true
		}
	}
	return false
}

// mayBeBehind reports whether another director has a command that a short contact may or may not have passed to d.
func (l ledger) mayBeBehind(d *director) bool {
	for _, c := range l {
		if len(c.knownBy) > 0 && !c.knownBy[d] {
			return true
		}
	}
	return false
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
		if wasGiven := c.why != ""; wasGiven {
			delete(c.knownBy, d)
		}
	}
}

// doubt notes that a server has returned to a policy, which may or may not have ended its commands.
func (l ledger) doubt(n server) {
	for _, h := range holders {
		l[setting{n, h}].doubt()
	}
}

func (c *command) doubt() {
	if wasGiven := c.why != ""; wasGiven {
		clear(c.knownBy)
	}
}

// keepsOut returns a holder that certainly keeps a server out of rotation on a director.
func (l ledger) keepsOut(d *director, n server) (holder, bool) {
	for _, h := range holders {
		if c := l[setting{n, h}]; c.takesOut && c.knownBy[d] {
			return h, true
		}
	}
	return "", false
}

// leavesIn reports whether certainly no command keeps a server out of rotation on a director.
func (l ledger) leavesIn(d *director, n server) bool {
	return !slices.ContainsFunc(holders, func(h holder) bool {
		c := l[setting{n, h}]
		return c.takesOut || !c.knownBy[d]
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
		// While the registry is away, its last word on a server holds as long as others serve.
		isDue := w.isWanted(d, n, shown) && w.is(n, healthy) && w.canServe(n) && !w.registry.isAway
		isBack := rotation[n] > 0
		if w.site.policy.isSelective {
			isBack = shown.servers[n].Mark == nil
		}
		if isDue && !isBack {
			w.violate(obeyed, "%v keeps %v out of rotation, although it is healthy and nobody wants that: %s, %s", d, n, shown.servers[n].State, shown.servers[n].Reason)
		}
	}
}

// judgeAgreement requires that directors in touch have the same commands, even where the ledger cannot say which.
func (w *world) judgeAgreement(displays map[*director]display) {
	inTouch := those(w.directors, (*director).isInTouch)
	for _, n := range listedServers {
		having := those(inTouch, func(d *director) bool { return d.lists(n) })
		maintaining := those(having, func(d *director) bool { return displays[d].servers[n].State == health.StateMaintenance })
		if len(maintaining) > 0 && len(maintaining) < len(having) {
			w.violate(obeyed, "of %v, only %v have %v in maintenance", having, maintaining, n)
		}
		using := those(having, func(d *director) bool { return d.rotation()[n] > 0 })
		isGuarded := w.site.policy.keepsDead != nil && !w.canServe(n)
		cannotKnowPrimary := func(d *director) bool { return w.isPrimaryHidden(d, slices.Collect(maps.Keys(d.rotation()))) }
		mayDiffer := w.registry.isAway || isGuarded || slices.ContainsFunc(having, cannotKnowPrimary)
		if len(using) > 0 && len(using) < len(having) && !mayDiffer {
			w.violate(obeyed, "of %v, only %v have %v in rotation", having, using, n)
		}
	}
	if w.site.topology != pair || len(inTouch) < len(w.directors) {
		return
	}
	for _, d := range inTouch {
		if peer := displays[d].share.Peers[0]; peer.State != share.PeerAgrees {
			w.violate(obeyed, "%v says of its peer: %s", d, peer.State)
		}
	}
}

// judgeRest requires that directors that agree have stopped writing to each other, and that a cluster votes again.
func (w *world) judgeRest() {
	if w.site.topology == single {
		return
	}
	d := w.directors[0]
	before := d.shown().share
	var told int
	w.locked(func() { told = len(w.outcome.story) })
	w.pass(2 * noticeTime)
	after := d.shown().share
	w.mu.Lock()
	defer w.mu.Unlock()
	// A late message, such as the end of flapping, changes what the notifiers share.
	isQuiet := len(w.outcome.story) == told && !w.workshop.isBusy()
	if isQuiet && after.Writes != before.Writes {
		w.violate(obeyed, "%v still writes shared state, although nothing changes", d)
	}
	if w.site.topology == cluster && after.Undecided > 0 && w.haveSameServers() {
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
				w.endIfGiven(d, setting{n, h}, engine.Order{Do: engine.DoResume})
			}
			w.endIfGiven(d, setting{n, weight}, engine.Order{Do: engine.DoWeight, Weight: new(defaultWeight)})
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	fresh := newLedger(w.site, w.directors)
	maps.DeleteFunc(fresh, func(s setting, _ *command) bool { return s.server == spare })
	maps.Copy(w.commands, fresh)
}

func (w *world) endIfGiven(d *director, s setting, o engine.Order) {
	var mayHold bool
	if int(s.server) > len(w.site.addrs) {
		return
	}
	w.locked(func() { mayHold = w.commands[s].takesOut || !w.commands[s].knownBy[d] })
	if mayHold {
		w.order(d, s, o)
	}
}
