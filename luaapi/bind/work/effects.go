package work

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"luavs/engine/model"
)

// Some effects of work outlast its cancellation. It notes them here, so that the report does not mislead.

// itemKey is the context key of the item that a task belongs to.
type itemKey struct{}

// NoteProgram notes the program of exec.start for which the work of a context waits, or "" for none.
func NoteProgram(ctx context.Context, program string) {
	note(ctx, func(w *model.Work) { w.Program = program })
}

// A CommandKey is equal for all runs of a program with the same arguments.
type CommandKey struct {
	program string
	hash    [sha256.Size]byte
}

// CommandKeyOf returns the key of a program and its arguments.
func CommandKeyOf(command []string) CommandKey {
	return CommandKey{program: command[0], hash: sha256.Sum256([]byte(strings.Join(command, "\x00")))}
}

// String names the command in a warning, which is saved under that name.
func (k CommandKey) String() string {
	// The arguments tell commands apart, but may be secret. This prefix of the hash is too short to reveal them.
	const shownSize = 2
	return fmt.Sprintf("%s (%x)", k.program, k.hash[:shownSize])
}

// NoteProgramEnd reports the failure of a program for which a call, such as exec.start, no longer waits. It ends that
// warning for nil. The program may have outlived this version.
func (r *Registry) NoteProgramEnd(call string, command CommandKey, err error) {
	origin := model.WorkOrigin{ID: call + " of " + command.String()}
	defer r.lock().unlock()
	switch {
	case r.supervisor == nil:
	case err == nil:
		r.supervisor.Succeeded(origin)
	default:
		r.supervisor.Failed(origin, "a program of "+call+" failed: "+err.Error())
	}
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

// NoteRoll notes that the work of a context runs a roll, until end is called. If it is a remedy, that roll must not wait
// for it.
func NoteRoll(ctx context.Context) (end func()) {
	note(ctx, func(w *model.Work) { w.Repairs = netip.Addr{} })
	run := runOf(ctx)
	if run == nil {
		return func() {}
	}
	count := func(difference int) {
		defer run.first.registry.lock().unlock()
		run.rolls += difference
	}
	count(+1)
	return func() { count(-1) }
}

// maxKeptOut is how many servers are noted for one item.
const maxKeptOut = 100

func note(ctx context.Context, change func(*model.Work)) {
	if i, isListed := ctx.Value(itemKey{}).(*Item); isListed {
		defer i.registry.lock().unlock()
		change(&i.work)
	}
}
