package work

import "context"

// writes counts what the listed work of a policy has written to the store. The count is for all that work together,
// because one task may store a decision on which another acts.
type writes struct{ made, awaited uint64 }

// NoteWrite notes that the work of a context has written a stored value. It does nothing for a task that is not listed.
func NoteWrite(ctx context.Context, name string, isChange bool) {
	item, isListed := ctx.Value(itemKey{}).(*Item)
	if !isListed {
		return
	}
	if !IsOfPolicyFunction(ctx) {
		noteInTrail(ctx, func(t *trail) { t.noteWrite(name, isChange) })
	}
	o := item.registry.lock()
	defer o.unlock()
	o.writes.made++
}

// AwaitWrites calls await, unless an earlier call has finished waiting for all noted writes. It does nothing for a task
// that is not listed.
func AwaitWrites(ctx context.Context, await func()) {
	item, isListed := ctx.Value(itemKey{}).(*Item)
	if !isListed {
		return
	}
	o := item.registry.lock()
	before := o.writes
	o.unlock()
	if before.awaited == before.made {
		return
	}

	await()

	o.mu.Lock()
	defer o.unlock()
	o.writes.awaited = max(o.writes.awaited, before.made)
}
