package notify

import (
	"slices"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// While an operator has paused a notifier, its reports leave out whatever would be news to the receiver, but still
// refresh and resolve what the receiver has. Nothing is queued: a problem that was left out is not recorded as reported,
// so the first report after the pause finds it if it is still open, on whichever director is then in charge.
//
// This is unrelated to the Lua field pause, which is [Settings.MinInterval].

// isPaused reports whether an operator's pause is in effect.
func (n *Notifier) isPaused() bool { return n.Pause != nil && n.Pause.Get() != nil }

// pause is the stage that decides whether the reports of this round hold back news. They continue to do so for about
// one gather period after a pause, because one command may end both the pause and the outage, and the list of problems
// follows later.
func (n *Notifier) pause() {
	isPaused := n.isPaused()
	if isPaused {
		n.lastSeenPaused = time.Now()
	}
	holdsNews := isPaused || time.Since(n.lastSeenPaused) < n.settings.GatherPeriod
	if holdsNews != n.holdsNews {
		// At the start, a report withdraws the requests to relay news. At the end, it sends what is still open.
		n.gathering.start()
	}
	n.holdsNews = holdsNews
}

// maxResultWait limits how long an alert waits for its function after a pause, because the next run may be a day away.
const maxResultWait = 5 * time.Minute

// withoutOldResults returns a list in which an alert is undecided after a pause, until its function has run again. The
// planned work that made it fire may have ended with the pause.
func (n *Notifier) withoutOldResults(list *model.ProblemList) *model.ProblemList {
	holdEnds := n.lastSeenPaused.Add(n.settings.GatherPeriod)
	if n.isPaused() || time.Since(holdEnds) > maxResultWait {
		return list
	}
	undecided := map[problem.Key]bool{}
	for _, p := range list.Open {
		if p.Name == problem.AlertFiring && p.EvaluatedAt.Before(holdEnds) {
			undecided[p.Key()] = true
		}
	}
	return withUndecided(list, undecided)
}

// mayBeRelayedInPause reports whether a request of another director only resolves or refreshes a delivered problem.
func mayBeRelayedInPause(request sharedChange) bool {
	return request.Alert.Kind == kindResolved || request.IsRepeat
}

// withoutRelayedNews returns the changes without the news that other directors could not deliver before the pause.
func withoutRelayedNews(changes []change) []change {
	return slices.DeleteFunc(changes, func(c change) bool {
		return c.relayed != nil && !mayBeRelayedInPause(*c.relayed)
	})
}
