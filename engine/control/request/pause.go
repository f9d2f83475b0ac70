package request

import (
	"errors"
	"fmt"
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/internal/textfmt"
)

// A Pause pauses jobs, remedies, windows or notifiers, or ends their pauses. Its JSON form is what the admin
// socket accepts.
type Pause struct {
	// Names are those that the status lists. A name may have its kind in front, as in "window backup".
	Names []string `json:"names"`
	// Policy is the path or file name of the policy. If it is empty, all policies are searched.
	Policy string `json:"policy,omitempty"`
	// For is a duration such as "1h". Resume replaces it, and ends the pauses instead.
	For    string `json:"for,omitempty"`
	Resume bool   `json:"resume,omitempty"`
	// Why and By are the reason and the operator, for the status and the event history.
	Why string `json:"why,omitempty"`
	By  string `json:"-"`
}

// Wanted validates the request, and returns the pause that it sets, which is nil for a resume.
func (r Pause) Wanted(now time.Time) (*model.Pause, error) {
	lasts, err := schedule.ParseDuration(r.For)
	switch {
	case len(r.Names) == 0:
		return nil, errors.New("want one or more names")
	case r.Resume && r.For != "":
		return nil, errors.New(`want only one of "for" and "resume"`)
	case r.Resume:
		return nil, nil
	case err != nil || lasts <= 0:
		return nil, fmt.Errorf(`for %q: want a duration above zero, such as "1h"`, textfmt.OneLine(r.For))
	}
	return &model.Pause{By: r.By, Why: r.Why, Since: now, Until: now.Add(lasts)}, nil
}
