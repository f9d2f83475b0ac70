package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/history"
)

// insertInvisibleStep adds a restart, a reload or a rename at a moment when the site is calm.
func (s *scenario) insertInvisibleStep(r *rand.Rand) {
	inserted := step{action: pick(r, restart, reload, rename), director: r.IntN(s.site.topology.size()), pause: settleTime, isInserted: true}
	s.steps = slices.Insert(s.steps, r.IntN(len(s.steps)), step{pause: settleTime}, inserted)
}

// canHide reports whether a step on a director should be invisible now.
func (w *world) canHide(d *director) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return d.isRunning && !w.excuses(workUnderWay, w.workshop.isBusy())
}

// noteInserted begins the time in which a step must cause no message.
func (w *world) noteInserted(s step) {
	if s.isInserted && !w.excuses(deliveredTwice, w.site.topology != single) {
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

// A view describes a calm moment.
type view struct {
	// tables is what clients see: the servers and weights on each director. It is empty if an exception applies.
	tables string

	// premises has what rolls and remedies have left of the servers. Only views with the same premises can be compared.
	premises string
}

func (w *world) view(displays map[*director]display) (v view) {
	if w.workshop.isBusy() || w.excuses(tie, w.site.policy.sticks && w.haveRecoveredTogether()) {
		return view{}
	}
	v.tables = "the tables are"
	for _, d := range w.running() {
		for _, n := range allServers {
			if w.excuses(commandOnItsWay, d.knows(n) && !w.commands.isCertain(d, n)) {
				return view{}
			}
			v.premises += fmt.Sprint(d.sees(n), w.mayHaveLeft(displays[d].servers[n]))
		}
		if w.site.example != nil && w.site.example.samples {
			v.tables += fmt.Sprint(" ", d, ": ", those(d.serving(), func(n server) bool { return n != w.site.policy.passesOver }))
		} else {
			v.tables += fmt.Sprint(" ", d, ": ", d.rotation())
		}
	}
	return v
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

// judgeSavedState applies the rule Invisible to what a mishap has left on the disk: a later crash brings back no
// problem that was over.
func (w *world) judgeSavedState() {
	if w.site.topology != single || w.receiver.provoked == "" {
		return
	}
	d := w.directors[0]
	if before := d.shown(); len(before.all.Open) > 0 || len(before.pool.Open) > 0 {
		return
	}
	crashedAt := time.Now()
	w.take(step{action: crash})
	w.pass(settleTime)
	w.judge()
	for _, entry := range d.admin.History.Find(history.Query{Since: crashedAt}).Entries {
		if entry.Kind == history.Cleared {
			w.locked(func() { w.violate(invisible, "%v reports this only because it has crashed: %s", d, entry.Text()) })
		}
	}
}

// judgeInvisible applies the rule Invisible: whenever the site is calm, it looks as it does without the inserted step.
func judgeInvisible(with, without outcome) outcome {
	for i := range min(len(with.views), len(without.views)) {
		got, want := with.views[i], without.views[i]
		isExcused := got.tables == "" || want.tables == ""
		if !isExcused && got.premises != want.premises {
			isExcused = true
			with.reached.add(excused, string(otherWork))
		}
		if isExcused {
			with.reached.add(comparison, "skipped")
			continue
		}
		with.reached.add(comparison, "made")
		if got != want {
			text := fmt.Sprintf("at calm moment %d, %s; without the inserted step, %s", i+1, got.tables, want.tables)
			with.violation = &violation{invisible, text}
			with.story = append(with.story, "The rule Invisible is violated: "+text)
			break
		}
	}
	return with
}

// noteTouched notes the servers that a step may take out of rotation.
func (w *world) noteTouched(s step) {
	concernsAll := []action{allFail, switchover, flush, renameSlowly, runRoll, runJob, registryForgets}
	switch {
	case slices.Contains(concernsAll, s.action):
		w.touchAll()
	case s.action != checksErr && strings.Contains(string(s.action), "SERVER"):
		w.isTouched[s.server] = true
	}
}

func (w *world) touchAll() {
	for _, n := range allServers {
		w.isTouched[n] = true
	}
}

// noteCalm starts afresh: a server that serves everywhere, with nothing against it, is a bystander again.
func (w *world) noteCalm() {
	w.sinceCalm = nil
	w.forgetSuffering()
	for _, d := range w.directors {
		d.calmRotation = d.serving()
	}
	for _, n := range listedServers {
		isWell := func(d *director) bool {
			return d.isInTouch() && d.lists(n) && d.rotation()[n] > 0 && w.commands.leavesIn(d, n)
		}
		hasWindow := w.site.has(backupWindow) && n == backedUp
		isSpared := !w.seemsFailed(n) && !w.registry.isAway && !hasWindow
		if isSpared && len(those(w.directors, isWell)) == len(w.directors) {
			w.isTouched[n] = false
		}
	}
}

// judgeBystanders applies the rule Invisible after each change of a table: a server that no step has concerned does not
// leave the rotation, even for an instant.
func (w *world) judgeBystanders(d *director) {
	if w.mustServe && w.isOutage(d) {
		w.violate(served, "%v takes out its last server before another has replaced it", d)
	}
	if w.site.policy.isSelective || w.workshop.hasOwnRoll {
		return
	}
	rotation := d.rotation()
	for _, n := range listedServers {
		if rotation[n] > 0 {
			d.kernel.hasServed[n] = true
		} else if d.kernel.hasServed[n] && !w.isTouched[n] && !d.maySuspect(n) {
			w.violate(invisible, "%v takes %v out of rotation, although nothing has happened to it", d, n)
		}
	}
}

// maySuspect reports whether passive health checks have a reason to keep a server in the table at weight 0. They act on
// one failure that this director has seen, without waiting for fall or for the other directors.
func (d *director) maySuspect(n server) bool {
	const longestRetest = 3 * time.Second
	_, isInTable := d.destinations()[n]
	wasMisled := time.Since(d.world.machines[n].misleadsUntil) < longestRetest
	return isInTable && (wasMisled || d.lacksRouteTo(n))
}
