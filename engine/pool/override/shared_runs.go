package override

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"luavs/engine/ha/cluster"
	"luavs/engine/model"
	"luavs/engine/model/problem"
	"luavs/internal/textfmt"
)

// An admin state is replicated, but its run is known only to the director that has set it. If that director dies, the
// others must still warn of a server that nobody will resume. Each director therefore publishes the runs of its admin
// states.

const (
	// runsTopic is followed by the virtual server. The name of a value is DIRECTOR/SERVER/OWNER.
	runsTopic = "luavs runs/"

	// runTTL removes the values of a director or a virtual server that is gone for good.
	runTTL = 400 * 24 * time.Hour
)

// A sharedRun says that the run of an admin state has not finished. Other versions read it, so fields are never
// renamed.
type sharedRun struct {
	// Stamp is that of the admin state, so that the value says nothing about a later one.
	Stamp int64 `json:"stamp"`

	// Title and Warning are as in [model.RunRecord].
	Title   string `json:"title,omitempty"`
	Warning string `json:"warning,omitempty"`

	// IsDismissed is set by another director, on which an operator has dismissed the warning.
	IsDismissed bool `json:"dismissed,omitempty"`
}

// SharedRuns are the runs of all directors that are responsible for the admin states of one virtual server.
type SharedRuns struct {
	Commands *Service

	// Group is nil if this director shares nothing.
	Group *cluster.Group

	// IsBackup reports whether another director has the clients. A backup that has lost contact with that director must
	// not take it for dead.
	IsBackup func() bool
}

func (s SharedRuns) isShared() bool { return s.Commands != nil && s.Group != nil }

func (s SharedRuns) board() cluster.Board[sharedRun] {
	return cluster.Board[sharedRun]{Group: s.Group, Topic: runsTopic + s.Commands.service, TTL: runTTL}
}

// directorOf returns the director whose policy has set an admin state, or "" for any other record.
func directorOf(r *Record) string {
	director, isPolicy := strings.CutPrefix(r.By, model.ByPolicyOn)
	if !isPolicy || !isActive(r) || KeyOf(r).Setting != AdminStates {
		return ""
	}
	return director
}

func sharedRunName(r *Record) string {
	return directorOf(r) + "/" + r.Server.String() + "/" + string(r.Owner)
}

// read returns the published run of an admin state, and false if there is none.
func (s SharedRuns) read(r *Record) (run sharedRun, exists bool) {
	if directorOf(r) == "" {
		return sharedRun{}, false
	}
	entry, exists := s.board().Get(sharedRunName(r))
	if !exists || entry.Value.Stamp != r.Stamp {
		return sharedRun{}, false
	}
	return entry.Value, true
}

// Publish tells the other directors which runs of this one have not finished. It leaves out rolls, whose drains
// [SharedRuns.OverdueRolls] finds without that.
func (s SharedRuns) Publish() {
	if !s.isShared() {
		return
	}
	unfinished := map[string]bool{}
	for _, r := range s.Commands.records {
		isUnfinished := hasRun(r) || hasWarning(r)
		if !isUnfinished || r.Run.Kind == model.RunRoll || directorOf(r) != s.Group.Name {
			continue
		}
		unfinished[sharedRunName(r)] = true
		before, _ := s.read(r)
		now := sharedRun{Stamp: r.Stamp, Title: r.Run.Title, Warning: r.Run.Warning, IsDismissed: before.IsDismissed}
		if now != before {
			s.board().Put(sharedRunName(r), now)
		}
	}
	s.board().DeleteFunc(func(name string) bool { return strings.HasPrefix(name, s.Group.Name+"/") && !unfinished[name] })
}

// Warnings is like [Service.Warnings], but also has the admin states that other directors have left behind, and lacks
// those that were dismissed there.
func (s SharedRuns) Warnings() []problem.Problem {
	all := s.Commands.Warnings()
	if !s.isShared() {
		return all
	}
	for _, r := range s.Commands.records {
		run, exists := s.read(r)
		if !exists {
			continue
		}
		p := leftOut(r, s.evidence(r, run))
		if run.IsDismissed {
			all = slices.DeleteFunc(all, func(own problem.Problem) bool { return own.Key() == p.Key() })
		} else if p.Evidence != "" {
			all = append(all, p)
		}
	}
	for _, r := range s.abandonedRolls() {
		p := problem.New(problem.RollStopped, "the roll stopped at this server, because "+directorOf(r)+" cannot be reached")
		p.Addr = r.Server.String()
		p.Advice = "Check its update. Its drain expires after the roll's timeout, unless that director returns."
		all = append(all, p)
	}
	return all
}

// evidence says why an admin state of another director needs a warning. It is empty if it needs none.
func (s SharedRuns) evidence(r *Record, run sharedRun) string {
	director := directorOf(r)
	switch {
	case director == s.Group.Name, run.IsDismissed:
		return ""
	case run.Warning != "":
		return "on " + director + ", " + textfmt.OneLine(run.Warning)
	case s.isGone(director):
		return textfmt.OneLine(run.Title) + " has not finished on " + director + ", which cannot be reached"
	}
	return ""
}

// OverdueRolls returns the drains of the roll jobs whose director has been gone at each call for the roll's timeout. They
// must stay unchanged until then, because a director that is only cut off for a while goes on with its update.
func (s SharedRuns) OverdueRolls(now time.Time) (overdue []*Record) {
	if !s.isShared() {
		return nil
	}
	before := s.Commands.abandonedSince
	s.Commands.abandonedSince = map[Key]time.Time{}
	for _, r := range s.abandonedRolls() {
		since := cmp.Or(before[KeyOf(r)], now)
		s.Commands.abandonedSince[KeyOf(r)] = since
		if now.Sub(since) >= r.Grace {
			overdue = append(overdue, r)
		}
	}
	return overdue
}

// abandonedRolls returns the drains of the roll jobs that were running on a director that is gone.
func (s SharedRuns) abandonedRolls() (all []*Record) {
	for _, r := range s.Commands.records {
		isOfRunningJob := IsRollJob(r.Owner) && IsOfRoll(adminStateOf(r)) && r.RollStopped == ""
		if isOfRunningJob && directorOf(r) != "" && s.isGone(directorOf(r)) {
			all = append(all, r)
		}
	}
	return all
}

// isGone reports whether a director is missing, unless it is this one that may have lost contact.
func (s SharedRuns) isGone(director string) bool {
	status := s.Group.Status()
	if status == nil || s.IsBackup() {
		return false
	}
	isPresent := func(name string) bool {
		return slices.ContainsFunc(status.Directors, func(d cluster.Director) bool { return d.Name == name })
	}
	return isPresent(s.Group.Name) && !isPresent(director)
}

// Dismiss is like [Service.Dismiss], but ends the warnings on all directors.
func (s SharedRuns) Dismiss() []string {
	dismissed := s.Commands.Dismiss()
	if !s.isShared() {
		return dismissed
	}
	for _, r := range s.Commands.records {
		run, exists := s.read(r)
		if !exists {
			continue
		}
		if evidence := s.evidence(r, run); evidence != "" {
			dismissed = append(dismissed, dismissalOf(leftOut(r, evidence)))
			run.IsDismissed = true
			s.board().Put(sharedRunName(r), run)
		}
	}
	return dismissed
}
