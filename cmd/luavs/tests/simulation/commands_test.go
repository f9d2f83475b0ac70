//go:build !race

package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/control"
	"luavs/engine/model"
)

// An option changes a command. Its value is what a story adds to the line of the step.
type option string

const (
	withDeadline   option = "--deadline 20s"
	withExpiry     option = "--for 40s"
	withSessions   option = "--sessions"
	withGrace      option = "--grace 30s"
	withoutReserve option = "--keep 0"
	withFullWeight option = "--weight 10"
	withReset      option = "by a reset"
	byTag          option = "by its tag"
	withNeighbour  option = "together with the next server"
)

const commandDeadline, commandExpiry = 20 * time.Second, 40 * time.Second

// giveCommand takes a step of an operator.
func (w *world) giveCommand(s step, d *director) {
	give := func(n server, h holder, o control.Order) { w.order(d, setting{n, h}, o, s.options...) }
	switch s.action {
	case drain:
		give(s.server, s.owner, control.Order{Do: control.DoDrain})
	case maintain:
		give(s.server, s.owner, control.Order{Do: control.DoMaintenance})
	case resume:
		give(s.server, s.owner, control.Order{Do: control.DoResume})
	case zeroWeight:
		give(s.server, weight, control.Order{Do: control.DoWeight, Weight: new(0)})
	case halveWeight:
		give(s.server, weight, control.Order{Do: control.DoWeight, Percent: new(50.0)})
	case resetWeight:
		give(s.server, weight, control.Order{Do: control.DoWeight, Weight: new(defaultWeight)})
	case forceUp:
		give(s.server, force, control.Order{Do: control.DoForce, For: "24h"})
	case endForce:
		give(s.server, force, control.Order{Do: control.DoResume})
	case addSpare:
		give(spare, absence, control.Order{Do: control.DoAdd, Name: fmt.Sprint(spare)})
	case removeSpare:
		give(spare, absence, control.Order{Do: control.DoRemove})
	case drainNeighbour:
		// The rules only require that this changes nothing in the first virtual server.
		client{d}.Order(w.ctx, control.Order{Do: control.DoDrain, Server: "192.168.2.1:81", For: "1h"})
	case runRoll:
		w.startRoll(d)
	case runJob:
		w.startJob(d, s.job)
	}
}

// complete fills in an order, and returns the servers that it is for.
func (w *world) complete(o *control.Order, s setting, options []option) []server {
	o.Server, o.Service, o.By = w.site.addr(s.server).String(), w.site.key().String(), "operator"
	o.Why = fmt.Sprintf("ticket %d.", w.edits)
	w.edits++
	if s.holder == deployTool {
		o.Owner = "deploy"
	}
	o.OwnOnly = s.holder == operator && o.Do == control.DoResume

	targets := []server{s.server}
	for _, option := range options {
		switch option {
		case withDeadline:
			o.Deadline = commandDeadline.String()
		case withExpiry:
			o.For = commandExpiry.String()
		case withSessions:
			o.Sessions = true
		case withGrace:
			o.Grace = "30s"
		case withoutReserve:
			o.Keep = "0"
		case withFullWeight:
			o.Weight = new(defaultWeight)
		case withReset:
			o.Weight, o.Reset = nil, true
		case byTag:
			o.Server, o.Tags = "", &map[string]string{"canary": "true"}
		case withNeighbour:
			targets = append(targets, s.server+1)
			o.Server, o.Servers = "", &[]string{targets[0].String(), targets[1].String()}
		}
	}
	return targets
}

// order sends a command to a director, and records it if that acknowledges it.
func (w *world) order(d *director, s setting, o control.Order, options ...option) {
	targets := w.complete(&o, s, options)
	var steady []server
	w.locked(func() {
		steady = those(d.serving(), func(n server) bool { return !w.isTouched[n] })
		w.isOrdering, w.isForcing = true, o.Do == control.DoForce
		for _, n := range targets {
			w.isTouched[n] = true
		}
	})
	before, given := d.serving(), time.Now()
	_, err := client{d}.Order(w.ctx, o)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.isOrdering, w.isForcing = false, false
	if errors.Is(err, model.ErrKeep) && len(steady)-len(common(steady, targets)) >= w.site.reserveFor(o) {
		w.violate(obeyed, "%v refuses a command that leaves enough servers: %v", d, err)
	}
	if err != nil {
		w.tell("    That is refused: %v", err)
		return
	}
	w.judgeReserve(d, o, before, targets)
	w.outcome.reached.addOptions(o)
	for _, n := range targets {
		c := &command{Order: o, given: given}
		w.commands.record(d, setting{n, s.holder}, c)
		w.noteCommand(n, c)
		// If the server has entered before the reply, the rules did not know the command then.
		if d.rotation()[n] > 0 && !slices.Contains(before, n) && o.Do == control.DoResume {
			w.judgeEntry(d, n)
		}
	}
}

// orderVIP begins or ends a yield.
func (d *director) orderVIP(verb string) {
	w := d.world
	_, err := client{d}.Order(w.ctx, control.Order{Do: verb, Server: "vip"})
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.tell("    That is refused: %v", err)
		return
	}
	w.outcome.reached.add(commandVerb, verb)
	d.hasYielded = verb == control.DoYield
}

func (s site) reserveFor(o control.Order) int {
	if s.has(keepTwo) && o.Keep == "" && isMark(o) {
		return reserve
	}
	return 0
}

func isMark(o control.Order) bool { return o.Do == control.DoDrain || o.Do == control.DoMaintenance }

// judgeReserve applies the rule Harmless to keep: an accepted command leaves enough servers, if it takes out a good one.
func (w *world) judgeReserve(d *director, o control.Order, before, targets []server) {
	counted := those(common(before, targets), func(n server) bool {
		return w.hasBeen(n, healthy) && !w.seemsFailed(n) && d.lists(n) && w.commands.leavesIn(d, n)
	})
	left := len(before) - len(common(before, targets))
	if len(counted) > 0 && left < w.site.reserveFor(o) && d.isSteady() {
		w.violate(harmless, "%v accepts a command that leaves %d of %v in rotation, in spite of keep", d, left, before)
	}
}
