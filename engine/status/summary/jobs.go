package summary

import (
	"cmp"
	"slices"
	"strings"

	"luavs/engine/model"
	"luavs/engine/status"
	"luavs/engine/status/assess"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// maxJobs is how many jobs a view has. It has as much work, and as many windows.
const maxJobs = 20

// jobsToShow returns the jobs for a view, those whose last run went wrong first, and how many are left out.
func jobsToShow(s status.Status) (shown []status.JobStatus, more int) {
	var failing, others []status.JobStatus
	for _, j := range s.Jobs() {
		if j.Last.Error != "" {
			failing = append(failing, j)
		} else {
			others = append(others, j)
		}
	}
	all := slices.Concat(failing, others)
	shown = all[:min(len(all), maxJobs)]
	return shown, len(all) - len(shown)
}

// workToShow returns the work and the windows for a view, and how many of both are left out.
func workToShow(s status.Status) (work []model.Work, windows []status.WindowStatus, more int) {
	work, more = s.Work()
	windows = s.Windows()
	more += max(0, len(work)-maxJobs) + max(0, len(windows)-maxJobs)
	return work[:min(len(work), maxJobs)], windows[:min(len(windows), maxJobs)], more
}

// noteStop adds a stop to the verdict, unless it is nil. A stop is no problem, so the condition stays, and a problem
// keeps the title.
func (o *Summary) noteStop(stop *status.Stopping) {
	if stop == nil {
		return
	}
	const title = "LuaVS is stopping"
	waiting := "Waiting for " + cmp.Or(textfmt.ShortList(stop.WaitsFor, phrase.MaxReasons, ", "), "its shutdown to complete")
	if o.Condition == assess.Well || o.Condition == assess.Hand {
		o.Title, o.Text = title, waiting
		o.topic = aboutDirector
		return
	}
	o.Text = strings.TrimSpace(title + ". " + waiting + ". " + o.Text)
}
