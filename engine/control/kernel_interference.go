package control

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"luavs/internal/textfmt"
	"luavs/ipvs/plan"
)

// Deleting a service or a destination breaks connections, so deletions by other programs become a problem at a much
// lower rate than their other changes: after recurringDeletions of them, each within deletionGap of the previous one.
// The gap covers the sync periods of kube-proxy (30 seconds) and kube-router (5 minutes).
const (
	recurringDeletions = 3
	deletionGap        = 10 * time.Minute
)

// interference records what other programs have recently done to a service in the kernel. A nil pointer means that they
// have done nothing.
type interference struct {
	changes plan.DriftHistory
	// deletions counts the readings that found the service or some of its destinations deleted.
	deletions    int
	lastDeletion time.Time
}

// after returns the updated interference after a reading of the kernel, and logs the drift: the differences from the
// expected entry that the reading has found. It returns nil once all earlier changes have aged out.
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

// problem describes recurring interference and what to do about it. It returns "" if the interference does not recur.
func (i *interference) problem() string {
	if i == nil {
		return ""
	}
	if i.deletions < recurringDeletions {
		return i.changes.Problem()
	}
	return fmt.Sprintf("the service or its servers were deleted outside LuaVS %d times, at most %s apart, "+
		"which breaks their connections; look for another program that manages IPVS, "+
		"such as kube-proxy without the VIP in its excludeCIDRs, keepalived or a second LuaVS",
		i.deletions, textfmt.ShortDuration(deletionGap))
}
