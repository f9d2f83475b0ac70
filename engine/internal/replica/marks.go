package replica

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"luavs/engine/internal/marks"
	"luavs/engine/model"
)

// The mark of each owner is a command of its own, so concurrent commands of different owners never replace
// each other. A 0.2.0 director knows only the slot Marks. Later versions write a summary there for it to
// follow, and treat any other record in that slot as its command.

// ownedPrefix begins the setting that is the mark of one owner.
const ownedPrefix = string(Marks) + "/"

// owner returns whose mark the setting is; ok is false for all other settings.
func (k Setting) owner() (owner model.Owner, ok bool) {
	name, ok := strings.CutPrefix(string(k), ownedPrefix)
	owner = model.Owner(name)
	return owner, ok && owner != "" && !owner.IsDerived()
}

// ownedBy returns the slot for an owner's mark on the same server.
func (o slot) ownedBy(owner model.Owner) slot {
	o.setting = Setting(ownedPrefix + string(owner))
	return o
}

// commands returns the marks of the server that are replicated.
func (o slot) commands() marks.Set { return o.service.Marks(o.addr).Without(model.Owner.IsDerived) }

// isMarkedAfter reports whether the slot is that of an owner whose mark on this director began after a time.
func (o slot) isMarkedAfter(at time.Time) bool {
	owner, isOwned := o.setting.owner()
	return isOwned && o.service.Marks(o.addr).Of(owner).Since.After(at)
}

// publishMarks writes the marks that differ from before, and then the summary, whose slot o is.
func (o slot) publishMarks(to recordWriter, before marks.Set, by, why string) {
	after := o.commands()
	for _, m := range after {
		if m != before.Of(m.Owner) {
			o.ownedBy(m.Owner).publish(to, by, why)
		}
	}
	for _, m := range before {
		if !m.Owner.IsDerived() && after.Of(m.Owner).Kind == "" {
			o.ownedBy(m.Owner).publish(to, by, why)
		}
	}
	o.publish(to, by, why)
}

// awaitsServer reports whether the slot has a mark that waits for an absent server. Its command stays, so that
// directors that start meanwhile get it too.
func (o slot) awaitsServer() bool {
	isInSlot := func(a model.Absent) bool { return o.setting == Marks || o == o.ownedBy(a.Mark.Owner) }
	return !o.service.IsLeaving() && slices.ContainsFunc(o.service.Absences(o.addr), isInSlot)
}

// syncSummary keeps the summary up to date, after the commands of all owners were applied. Before has the
// marks from before that. A summary is corrected only after a change, because it may arrive ahead of the
// command that it reflects.
func (o slot) syncSummary(before marks.Set) {
	if o.awaitsServer() {
		return
	}
	if o.service.IsLeaving() || o.server() == nil {
		if o.records.SetInUse(o.key(), false) {
			o.write(o.records.Offer, command{Do: ended})
		}
		return
	}
	shared, at, known := o.shared()
	o.records.SetInUse(o.key(), shared.Do != retracted)
	switch {
	case known && !shared.Summary:
		o.adoptCommand(shared, at)
	case !known, o.commands().InEffect() != before.InEffect():
		o.publish(o.records.Offer, shared.By, "")
	}
}

// adoptCommand carries out the command of a 0.2.0 director, and replaces it with a summary.
func (o slot) adoptCommand(cmd command, at time.Time) {
	before := o.service.Marks(o.addr)
	if local := o.local(at); !local.isLike(cmd) && (cmd.isMark() || cmd.Do == retracted) {
		after := cmd.appliedTo(before, at)
		for _, m := range before {
			if o.records.IsLater(o.ownedBy(m.Owner).key(), o.key()) { // the command knew nothing of it
				after = after.With(m)
			}
		}
		o.service.SetMarks(o.addr, after)
		o.note(local, cmd)
	}
	o.publishMarks(o.records.Offer, before, cmd.By, cmd.Why)
}

// appliedTo returns the marks after the command of a 0.2.0 director.
func (a command) appliedTo(before marks.Set, at time.Time) marks.Set {
	switch owner := model.OwnerBy(a.By); {
	case a.isMark():
		return before.With(a.mark(owner, at))
	case owner == model.OwnerPolicy:
		return before.ResumedByPolicy()
	}
	return before.ResumedByOperator()
}

// Reaffirm writes an owner's mark and the summary even if they have not changed. A repeated command then
// outlasts a resume that this director has not heard of yet.
func (r *Replica) Reaffirm(addr netip.AddrPort, owner model.Owner) {
	if r == nil {
		return
	}
	summary := slot{r, addr, Marks}
	for _, o := range []slot{summary.ownedBy(owner), summary} {
		cmd := o.local(time.Now())
		cmd.Summary = o == summary
		o.write(r.records.Put, cmd)
	}
}

// PublishAbsent writes an owner's mark for a server that its source has dropped, or its end if it has no kind.
func (r *Replica) PublishAbsent(addr netip.AddrPort, m model.Mark) {
	if r != nil {
		slot{r, addr, Marks}.ownedBy(m.Owner).write(r.records.Put, commandOf(m, time.Now()))
	}
}

// Retract ends the command for a mark that has waited in vain for its server, unless a later one has replaced it.
func (r *Replica) Retract(addr netip.AddrPort, m model.Mark) {
	if r == nil {
		return
	}
	summary := slot{r, addr, Marks}
	for _, o := range []slot{summary.ownedBy(m.Owner), summary} {
		if o.holds(m) {
			o.write(r.records.Offer, command{Why: "another server has the address now", Summary: o == summary})
		}
	}
}

// PublishExpiry writes the end of a mark that has expired, unless a later command has replaced it. Before has the
// marks that the server had.
func (r *Replica) PublishExpiry(addr netip.AddrPort, m model.Mark, before marks.Set, why string) {
	summary := slot{r, addr, Marks}
	if r != nil && summary.ownedBy(m.Owner).holds(m) {
		summary.publishMarks(r.records.Offer, before, m.By, why)
	}
}

// holds reports whether the shared command of the slot sets a mark.
func (o slot) holds(m model.Mark) bool {
	shared, at, _ := o.shared()
	return shared.isLike(commandOf(m, at))
}
