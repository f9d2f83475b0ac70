package work

import (
	"context"
	"net/netip"
	"slices"

	"luavs/engine/model"
)

// Some effects of work outlast its cancellation. It notes them here, so that the report does not mislead.

// itemKey is the context key of the item that a task belongs to.
type itemKey struct{}

// NoteProgram notes the program of exec.start for which the work of a context waits, or "" for none.
func NoteProgram(ctx context.Context, program string) {
	note(ctx, func(w *model.Work) { w.Program = program })
}

// IsListed reports whether a context belongs to work that operators can see and cancel, and that may therefore wait
// without a limit. Checks, sources and policy functions are no such work.
func IsListed(ctx context.Context) bool { return ctx.Value(itemKey{}) != nil }

// NoteServer notes whether the work of a context keeps a server out of rotation until somebody resumes it.
func NoteServer(ctx context.Context, server string, isOut bool) {
	note(ctx, func(w *model.Work) {
		// Earlier results of List share the slice.
		w.KeepsOut = slices.DeleteFunc(slices.Clone(w.KeepsOut), func(s string) bool { return s == server })
		if isOut && len(w.KeepsOut) < maxKeptOut {
			w.KeepsOut = append(w.KeepsOut, server)
		}
	})
}

// NoteRoll notes that the work of a context runs a roll. If it is a remedy, that roll must not wait for it.
func NoteRoll(ctx context.Context) {
	note(ctx, func(w *model.Work) { w.Repairs = netip.Addr{} })
}

// maxKeptOut is how many servers are noted for one item.
const maxKeptOut = 100

func note(ctx context.Context, change func(*model.Work)) {
	if i, isListed := ctx.Value(itemKey{}).(*Item); isListed {
		defer i.registry.lock().unlock()
		change(&i.work)
	}
}
