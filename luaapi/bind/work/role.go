package work

import (
	"context"

	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
)

// A role is a time as the master or the backup of a VIP. It outlasts a reload.
type role struct {
	event  model.EventKind
	lasts  context.Context
	finish context.CancelFunc
}

// NoteRole records an event master or backup, which ends the other role.
func (r *Registry) NoteRole(vip string, event model.EventKind) {
	o := r.lock()
	defer o.unlock()
	before, isKnown := o.roles[vip]
	if before.event == event {
		return
	}
	if isKnown {
		before.finish()
	}
	if o.roles == nil {
		o.roles = map[string]role{}
	}
	lasts, finish := context.WithCancel(context.Background())
	o.roles[vip] = role{event: event, lasts: lasts, finish: finish}
}

// RoleOf returns a context that ends with the role for which the handler of a context was called. For the handler of any
// other event, it never ends.
func RoleOf(ctx context.Context) context.Context {
	item, isListed := ctx.Value(itemKey{}).(*Item)
	if !isListed || !IsRole(item.caller.Event) {
		return context.Background()
	}
	o := item.registry.lock()
	defer o.unlock()
	if present := o.roles[item.caller.VIP]; present.event == item.caller.Event {
		return present.lasts
	}
	ended, finish := context.WithCancel(context.Background())
	finish()
	return ended
}

// IsRole reports whether an event begins a role.
func IsRole(event model.EventKind) bool { return event == vrrp.Master || event == vrrp.Backup }
