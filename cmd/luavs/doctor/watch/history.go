package watch

import (
	"encoding/json"
	"log/slog"
	"slices"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/history"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/engine/status/assess"
)

const (
	savedKey       = "open"
	maxSavedFaults = 100
)

// saved is what survives a restart.
type saved struct {
	Problems []doctor.Name  `json:"problems"` // recorded, and not yet cleared
	Faults   []doctor.Fault `json:"faults"`
}

// problemLog writes the beginning and the end of each kind of problem to the log.
type problemLog struct {
	log   *slog.Logger
	saver history.Saver
	saved saved
	last  []doctor.Finding // of the previous round
}

func recallHistory(o Options) *problemLog {
	h := &problemLog{log: o.Log, saver: o.Saver}
	json.Unmarshal(o.Saver.Recall()[savedKey], &h.saved) // without it, open problems are recorded again
	return h
}

func (h *problemLog) record(d status.Diagnosis, faults []doctor.Fault, site doctor.Site) {
	present := problemNames(d.Findings)
	var open []doctor.Name
	for _, name := range h.saved.Problems {
		if !d.Complete || slices.Contains(present, name) {
			open = append(open, name)
			continue
		}
		if h.wasSilenced(name, site) {
			h.log.Info("problem was silenced", "finding", name)
			continue
		}
		h.log.Info("problem is no longer found", "finding", name)
	}
	h.last = d.Findings
	for _, f := range d.Findings {
		if !f.IsProblem() || slices.Contains(open, f.Name) {
			continue
		}
		open = append(open, f.Name)
		h.log.Warn("clients are affected; see luavs doctor", "finding", f.Name, "evidence", f.Evidence)
	}
	if !slices.Equal(open, h.saved.Problems) || len(faults) > 0 || len(h.saved.Faults) > 0 {
		h.saved = saved{Problems: open, Faults: faults[:min(len(faults), maxSavedFaults)]}
		h.saver.Save(savedKey, h.saved)
	}
}

// wasSilenced reports whether a virtual server that had a problem in the previous round now silences it.
func (h *problemLog) wasSilenced(name doctor.Name, site doctor.Site) bool {
	silences := problem.Silences{}
	for _, s := range site.Services {
		silences.Add(s.Name, s.ServiceKey, s.Silence)
	}
	return slices.ContainsFunc(assess.FindingProblems(h.last), func(p problem.Problem) bool {
		return p.Name == problem.Name(name) && silences.Covers(p)
	})
}
