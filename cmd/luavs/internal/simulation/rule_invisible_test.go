//go:build !race

package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// insertInvisibleStep adds a restart, a reload or a rename at a moment when the site is calm.
func (s *scenario) insertInvisibleStep(r *rand.Rand) {
	inserted := step{action: pick(r, restart, reload, rename), director: r.IntN(s.site.topology.size()), pause: settleTime, isInserted: true}
	s.steps = slices.Insert(s.steps, r.IntN(len(s.steps)), step{pause: settleTime}, inserted)
}

// canHide reports whether a step on a director should be invisible now. The manual says that it interrupts a roll.
func (w *world) canHide(d *director) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return d.isRunning && !w.workshop.isBusy()
}

// noteInserted begins the time in which a step must cause no message. The manual says that several directors can repeat one.
func (w *world) noteInserted(s step) {
	if s.isInserted && w.site.topology == single {
		w.receiver.quietUntil = time.Now().Add(s.pause)
	}
}

// judgeRepetition applies the rule Invisible to a message: a restart or reload neither repeats nor ends an alert.
func (w *world) judgeRepetition(a *alert) {
	if w.receiver.open[a.Key] == nil || !time.Now().Before(w.receiver.quietUntil) {
		return
	}
	n, isDown := a.downServer()
	if a.Kind == "problem" {
		w.violate(invisible, "an alert is repeated: %s", a.Summary)
	} else if isDown && !w.is(n, healthy) && w.directors[0].lists(n) {
		w.violate(invisible, "an alert is resolved early: %s", a.Summary)
	}
}

// view describes what clients see: the servers and weights on each director.
// It is empty while that depends on the timing of a roll, a remedy, another job, commands or simultaneous recoveries.
func (w *world) view() string {
	samples := w.site.example != nil && w.site.example.samples
	areCommandsInDoubt := w.commands.hasOpenRace() || slices.ContainsFunc(w.running(), w.commands.mayBeBehind)
	hasTie := w.site.policy.sticks && w.haveRecoveredTogether()
	if w.workshop.hasWorked || samples || areCommandsInDoubt || hasTie {
		return ""
	}
	var parts []string
	for _, d := range w.running() {
		parts = append(parts, fmt.Sprint(d, " has ", d.rotation()))
	}
	return strings.Join(parts, ", ")
}

// haveRecoveredTogether reports whether two servers have recovered at one moment, so that the phases of their checks
// have decided which came up first.
func (w *world) haveRecoveredTogether() bool {
	var recoveries []time.Time
	for _, n := range listedServers {
		c, since := w.conditionOf(n)
		if c != healthy || !since.After(w.began) {
			continue
		}
		if slices.ContainsFunc(recoveries, since.Equal) {
			return true
		}
		recoveries = append(recoveries, since)
	}
	return false
}

// withoutInserted returns the scenario in which only time passes instead of the inserted step, if there is one.
func (s scenario) withoutInserted() (scenario, bool) {
	i := slices.IndexFunc(s.steps, func(s step) bool { return s.isInserted })
	if i < 0 {
		return s, false
	}
	s.steps = slices.Clone(s.steps)
	s.steps[i].action = nothing
	return s, true
}

// judgeInvisible applies the rule Invisible: whenever the site is calm, it looks as it does without the inserted step.
func judgeInvisible(with, without outcome) outcome {
	for i := range min(len(with.views), len(without.views)) {
		got, want := with.views[i], without.views[i]
		if got != want && got != "" && want != "" {
			text := fmt.Sprintf("at calm moment %d, %s; without the inserted step, %s", i+1, got, want)
			with.violation = &violation{invisible, text}
			with.story = append(with.story, "The rule Invisible is violated: "+text)
			break
		}
	}
	return with
}

// noteTouched notes the servers that a step may take out of rotation.
func (w *world) noteTouched(s step) {
	concernsAll := slices.Contains([]action{allFail, switchover, flush, renameSlowly, runRoll, runJob}, s.action)
	for _, n := range listedServers {
		isNamed := n == s.server && strings.Contains(string(s.action), "SERVER")
		w.isTouched[n] = w.isTouched[n] || concernsAll || isNamed
	}
}

// judgeBystanders applies the rule Invisible after each change of a table: a server that no step has concerned does not
// leave the rotation, even for an instant.
func (w *world) judgeBystanders(d *director) {
	if w.site.policy.isSelective || w.workshop.hasOwnRoll {
		return
	}
	rotation := d.rotation()
	for _, n := range listedServers {
		if rotation[n] > 0 {
			d.kernel.hasServed[n] = true
		} else if d.kernel.hasServed[n] && !w.isTouched[n] {
			w.violate(invisible, "%v takes %v out of rotation, although nothing has happened to it", d, n)
		}
	}
}
