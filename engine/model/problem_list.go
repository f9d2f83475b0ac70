package model

import (
	"context"

	"luavs/engine/journal"
)

// A ProblemList is what was wrong at the last survey of the director, for those who report changes. It never changes.
type ProblemList struct {
	// Version differs between lists that call for different reports.
	Version uint64

	Director string          // its name in a cluster; may be empty
	Policies map[string]bool // that were surveyed

	// Open are the problems that are present, and have lasted too long to be a blip.
	Open []Problem

	// Undecided are problems that are neither open nor known to be over. What was reported of them stays.
	Undecided map[ProblemKey]bool

	// Startups has the [ProblemServerDown] of each server that has not been healthy since it was added or resumed.
	Startups map[ProblemKey]Startup

	// Dismissed are the problems that ended because a [Silence] covers them. They may persist.
	Dismissed map[ProblemKey]Problem

	// Starting has the names and keys of the virtual servers that wait for their first results. All their
	// problems are undecided.
	Starting map[string]bool

	// Complete is false while the daemon starts. Before that, only a problem of a [ProblemKind] that is Shared is known
	// to be over, and a finding once Diagnosed is true.
	Complete, Diagnosed bool
}

// A SurveyingController is a Controller that knows the problems of the whole director.
type SurveyingController interface {
	Problems() *ProblemList
	Subjects(ctx context.Context, policies map[string]bool) ([]journal.Subject, error)
}

// Problems returns the problems of the director, or nil unless the policy is active and was surveyed. It never waits.
func (h *Handle) Problems() *ProblemList {
	if c := h.surveying(); c != nil {
		return c.Problems()
	}
	return nil
}

// Subjects returns the virtual servers and the real servers of some policies, such as those of a [ProblemList].
func (h *Handle) Subjects(ctx context.Context, policies map[string]bool) ([]journal.Subject, error) {
	if c := h.surveying(); c != nil {
		return c.Subjects(ctx, policies)
	}
	return nil, ErrNotInForce
}

func (h *Handle) surveying() SurveyingController {
	c := h.To.Load()
	if c == nil {
		return nil
	}
	surveying, _ := (*c).(SurveyingController)
	return surveying
}
