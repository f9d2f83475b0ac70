package simulation

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/engine/control/request"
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
	give := func(n server, h holder, o request.Command) { w.order(d, setting{n, h}, o, s.options...) }
	switch s.action {
	case drain:
		give(s.server, s.owner, request.Command{Do: request.DoDrain})
	case maintain:
		give(s.server, s.owner, request.Command{Do: request.DoMaintenance})
	case resume:
		give(s.server, s.owner, request.Command{Do: request.DoResume})
	case zeroWeight:
		give(s.server, weight, request.Command{Do: request.DoWeight, Weight: new(0)})
	case halveWeight:
		give(s.server, weight, request.Command{Do: request.DoWeight, Percent: new(50.0)})
	case resetWeight:
		give(s.server, weight, request.Command{Do: request.DoWeight, Weight: new(defaultWeight)})
	case forceUp:
		give(s.server, force, request.Command{Do: request.DoForce, For: "24h"})
	case endForce:
		give(s.server, force, request.Command{Do: request.DoResume})
	case addSpare:
		give(spare, absence, request.Command{Do: request.DoAdd, Name: fmt.Sprint(spare)})
	case removeSpare:
		give(spare, absence, request.Command{Do: request.DoRemove})
	case drainNeighbour:
		// The rules only require that this changes nothing in the first virtual server.
		client{d}.Command(w.ctx, request.Command{Do: request.DoDrain, Server: "192.168.2.1:81", For: "1h"})
	case runRoll:
		w.startRoll(d)
	case runJob:
		w.startJob(d, s.job)
	}
}

// complete fills in an order, and returns the servers that it is for.
func (w *world) complete(o *request.Command, s setting, options []option) []server {
	o.Server, o.Service = w.site.addr(s.server).String(), w.site.key().String()
	o.Why = fmt.Sprintf("ticket %d.", w.edits)
	w.edits++
	if s.holder == deployTool {
		o.Owner = "deploy"
	}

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
			o.Server, o.Tags = "", map[string]string{"canary": "true"}
		case withNeighbour:
			targets = append(targets, s.server+1)
			o.Server, o.Servers = "", []string{targets[0].String(), targets[1].String()}
		}
	}
	return targets
}

// order sends a command to a director, and records it if that acknowledges it.
func (w *world) order(d *director, s setting, o request.Command, options ...option) {
	targets := w.complete(&o, s, options)
	submitted := o.From("operator")
	submitted.OwnOnly = s.holder == operator && o.Do == request.DoResume
	var steady []server
	w.locked(func() {
		steady = those(d.serving(), func(n server) bool { return !w.isTouched[n] })
		w.isOrdering, w.isForcing = true, o.Do == request.DoForce
		for _, n := range targets {
			w.isTouched[n] = true
		}
	})
	before, given := d.serving(), time.Now()
	_, err := client{d}.submit(w.ctx, submitted)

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
	w.outcome.reached.addOptions(submitted)
	for _, n := range targets {
		c := &command{Command: o, given: given}
		w.commands.record(d, setting{n, s.holder}, c)
		w.noteCommand(n, c)
		// If the server has entered before the reply, the rules did not know the command then.
		if d.rotation()[n] > 0 && !slices.Contains(before, n) && o.Do == request.DoResume {
			w.judgeEntry(d, n)
		}
	}
}

// orderVIP begins or ends a yield.
func (d *director) orderVIP(verb string) {
	w := d.world
	_, err := client{d}.Command(w.ctx, request.Command{Do: verb, Server: "vip"})
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.tell("    That is refused: %v", err)
		return
	}
	w.outcome.reached.add(commandVerb, verb)
	d.hasYielded = verb == request.DoYield
}

func (s site) reserveFor(o request.Command) int {
	if s.has(keepTwo) && o.Keep == "" && isMark(o) {
		return reserve
	}
	return 0
}

func isMark(o request.Command) bool { return o.Do == request.DoDrain || o.Do == request.DoMaintenance }

// judgeReserve applies the rule Harmless to keep: an accepted command leaves enough servers, if it takes out a good one.
func (w *world) judgeReserve(d *director, o request.Command, before, targets []server) {
	counted := those(common(before, targets), func(n server) bool {
		return w.hasBeen(n, healthy) && !w.seemsFailed(n) && d.lists(n) && w.commands.leavesIn(d, n)
	})
	left := len(before) - len(common(before, targets))
	if len(counted) > 0 && left < w.site.reserveFor(o) && d.isSteady() {
		w.violate(harmless, "%v accepts a command that leaves %d of %v in rotation, in spite of keep", d, left, before)
	}
}
