package watch

import (
	"encoding/json"
	"log/slog"
	"slices"

	"luavs/cmd/luavs/internal/diagnosis"
	"luavs/engine/journal"
	"luavs/engine/model"
	"luavs/engine/outlook"
	"luavs/engine/status"
)

const (
	savedKey       = "open"
	maxSavedFaults = 100
)

// saved is what survives a restart.
type saved struct {
	Problems []diagnosis.Name  `json:"problems"` // recorded, and not yet cleared
	Faults   []diagnosis.Fault `json:"faults"`
}

// history writes the beginning and the end of each kind of problem to the log.
type history struct {
	log    *slog.Logger
	keeper journal.Keeper
	saved  saved
	last   []diagnosis.Finding // of the previous round
}

func recallHistory(o Options) *history {
	h := &history{log: o.Log, keeper: o.Keeper}
	json.Unmarshal(o.Keeper.Recall()[savedKey], &h.saved) // without it, open problems are recorded again
	return h
}

func (h *history) record(d status.Diagnosis, faults []diagnosis.Fault, site diagnosis.Site) {
	present := problemNames(d.Findings)
	var open []diagnosis.Name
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
		h.keeper.Keep(savedKey, h.saved)
	}
}

// wasSilenced reports whether a virtual server that had a problem in the previous round now silences it.
func (h *history) wasSilenced(name diagnosis.Name, site diagnosis.Site) bool {
	silences := model.Silences{}
	for _, s := range site.Services {
		silences.Add(s.Name, s.ServiceKey, s.Silence)
	}
	return slices.ContainsFunc(outlook.FindingProblems(h.last), func(p model.Problem) bool {
		return p.Name == model.ProblemName(name) && silences.Covers(p)
	})
}
