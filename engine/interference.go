package engine

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/engine/plan"
)

// A deletion breaks connections, so deletions are a problem at a much lower rate than other drift: if there are
// recurringDeletions of them, each within deletionGap of the last. The gap covers the rounds of kube-proxy (30 seconds)
// and kube-router (5 minutes).
const (
	recurringDeletions = 3
	deletionGap        = 10 * time.Minute
)

// interference is what other programs have done to a service lately. It is nil if they have done nothing.
type interference struct {
	changes      plan.DriftHistory
	deletions    int // of the service or its destinations
	lastDeletion time.Time
}

// after returns the interference after a reading that has found some drift, or none. It logs the drift.
func (i *interference) after(drift []plan.Difference, log *slog.Logger, service string, now time.Time) *interference {
	var next interference
	if i != nil {
		next = *i
	}
	next.changes = next.changes.Record(log, service, drift, now)
	if now.Sub(next.lastDeletion) > deletionGap {
		next.deletions = 0
	}
	isDeletion := func(d plan.Difference) bool { return d.New == "" }
	if slices.ContainsFunc(drift, isDeletion) {
		next.deletions++
		next.lastDeletion = now
	}
	if len(next.changes) == 0 && next.deletions == 0 {
		return nil
	}
	return &next
}

// problem says what to do about interference that recurs; empty if it does not.
func (i *interference) problem() string {
	if i == nil {
		return ""
	}
	if i.deletions < recurringDeletions {
		return i.changes.Problem()
	}
	return fmt.Sprintf("the service or its servers were deleted outside LuaVS %d times, at most %s apart, which breaks their connections; "+
		"look for another program that manages IPVS, such as kube-proxy without the VIP in its excludeCIDRs, keepalived or a second LuaVS",
		i.deletions, check.ShortDuration(deletionGap))
}
