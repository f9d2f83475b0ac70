package simulate

import (
	"strings"
	"time"

	"luavs/cmd/luavs/simulate/faults"
	"luavs/engine/model"
)

// lookInterval is how often a story looks where the policy waits. A shorter sleep may go unnoticed.
const lookInterval = 100 * time.Millisecond

// maxWatched is longer than any wait of a story that the search disturbs. It plays longer ones only for their calls and
// effects, so they need just one look a minute.
const maxWatched = 4 * time.Hour

// watch lets time pass as [pass] does, and records where the policy waits meanwhile.
func (o *observer) watch(t *test, d time.Duration) {
	if t.pair != nil {
		o.watchPair(t, d)
		return
	}
	o.record(func(*faults.Outcome) { clear(o.visits) })
	clear(o.waitVisits)
	clear(o.paused)
	interval := lookInterval
	if d > maxWatched {
		interval = time.Minute
	}
	for end := time.Now().Add(d); time.Now().Before(end); {
		select {
		case <-time.After(min(interval, time.Until(end))):
		case <-o.called:
		}
		pass(0)
		o.look(t)
	}
	o.noteServers(t)
}

// look records the new waits of the policy, and the servers that it keeps out during them and during its new calls.
func (o *observer) look(t *test) {
	var waits []faults.Wait
	for _, w := range t.work() {
		if _, hasRun := o.firstRuns[w.Name]; w.Kind == model.WorkJob && !hasRun {
			o.firstRuns[w.Name] = w.Since
		}
		o.lookForPause(w)
		o.lookForExposure(w, t.registry().GraceOf(w.Name))
		position, since := waitOf(w)
		if position == "" || !since.After(o.lastWaits[position]) {
			continue
		}
		o.lastWaits[position] = since
		o.waitVisits[position]++
		_, isRepeat := o.firstWaits[position]
		if !isRepeat {
			o.firstWaits[position] = w
		}
		if o.waitVisits[position] <= maxVisits {
			waits = append(waits, faults.Wait{Position: position, Moment: faults.Moment{At: o.offset(since), IsRepeat: isRepeat}})
		}
	}

	hasNewCalls := false
	o.record(func(out *faults.Outcome) { hasNewCalls = len(out.Calls) > o.seenCalls })
	if len(waits) == 0 && !hasNewCalls {
		return
	}
	var absent []string
	for _, a := range t.absences() {
		absent = append(absent, a.place.String())
	}
	drained := t.drainedByPolicy()
	o.record(func(out *faults.Outcome) {
		for _, w := range waits {
			w.Absent = absent
			out.Waits = append(out.Waits, w)
		}
		for ; o.seenCalls < len(out.Calls); o.seenCalls++ {
			out.Calls[o.seenCalls].Absent = absent
			out.Calls[o.seenCalls].Drained = drained
		}
	})
}

// minPause is much longer than a simulated call.
const minPause = 500 * time.Millisecond

// lookForPause records work that has been waiting for a while, and that nothing repeats if it is interrupted.
func (o *observer) lookForPause(w model.Work) {
	position, _ := waitOf(w)
	isRepeated := w.Kind == model.WorkJob || w.Kind == model.WorkRemedy
	isPausing := position != "" && time.Since(w.Since) >= minPause
	if isRepeated || !isPausing || o.paused[position] {
		return
	}
	o.paused[position] = true
	pause := faults.Pause{Position: position, Began: o.offset(w.Since), At: o.offset(time.Now())}
	o.record(func(out *faults.Outcome) { out.Pauses = append(out.Pauses, pause) })
}

// lookForExposure records a waiting run that a reload at its start would have cut off by now. Work without an origin,
// such as set-up code, is meant to be cancelled.
func (o *observer) lookForExposure(w model.Work, grace time.Duration) {
	position, _ := waitOf(w)
	isWaitingRun := position != "" && w.Origin.ID != ""
	if isWaitingRun && time.Since(w.Since) >= grace {
		o.record(func(out *faults.Outcome) {
			out.Exposed = appendNew(out.Exposed, faults.Exposure{Position: position, Grace: grace})
		})
	}
}

// waitOf returns where and since when work waits, or "" if it does not. A call of after waits for its time.
func waitOf(w model.Work) (position string, since time.Time) {
	if w.Kind == model.WorkAfter && w.Pending {
		position, _, _ = strings.Cut(w.Name, "#")
		return position, w.Since
	}
	return w.WaitsAt, w.WaitingSince
}
