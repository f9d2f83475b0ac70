package daemon

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
	"luavs/engine/status/phrase"
	"luavs/engine/store"
)

// ownProblems returns the problems of all parts of the daemon other than the engine.
func (p *process) ownProblems(now time.Time) []problem.Problem {
	return slices.Concat(
		p.policies.OpenProblems(now),
		problem.If(problem.StateLost, p.store.Loss()),
		problem.If(problem.StateUnwritable, cmp.Or(p.stateFailure, p.store.Problem())),
		p.lastCrash.problems(now),
		p.unsaved.problems(p.store),
		p.api.problems(now),
		p.keys.Problems(now),
		p.ports.problems(),
		p.prerequisites.problems(),
		p.diagnoser.Problems(),
	)
}

// saveTimeout is how long the reply to a command waits for the command to reach the disk.
const saveTimeout = 2 * time.Second

var errSaveTimeout = fmt.Errorf("the disk has not confirmed it within %v", saveTimeout)

// unsavedCommands tracks the operator commands that are in effect but could not be saved. They are a problem until the
// next successful write, which includes all of them.
type unsavedCommands struct {
	mu    sync.Mutex
	count int

	// last is the text of the latest command, and failure says why it was not saved.
	last    string
	failure error

	// writes is the number of successful writes of the store before the latest command. Each write includes all earlier
	// changes, so the commands are saved once [store.Store.Writes] returns a different number.
	writes uint64
}

// save waits until a command is on the disk. If that fails, it counts the command.
func (u *unsavedCommands) save(ctx context.Context, store *store.Store, o request.Command) {
	// The command is in effect even if its client has gone, so the cancellation of the request is ignored.
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), saveTimeout, errSaveTimeout)
	defer cancel()
	writes := store.Writes()
	err := store.Sync(ctx)
	if err == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	// A write has succeeded since the previous unsaved command, so the earlier commands no longer count.
	if writes != u.writes {
		u.count = 0
	}
	u.writes = writes
	u.last, u.failure = commandText(o), err
	u.count++
}

// areSaved reports whether all commands have reached the disk by now. The caller holds mu.
func (u *unsavedCommands) areSaved(store *store.Store) bool {
	return u.count == 0 || store.Writes() != u.writes
}

func (u *unsavedCommands) warning(store *store.Store) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.areSaved(store) {
		return ""
	}
	return fmt.Sprintf("the command is in effect but not saved, so a restart would undo it: %v", u.failure)
}

// commandText returns the verb and the servers of a command, such as "drain web1".
func commandText(o request.Command) string {
	words := []string{o.Do, o.Server}
	if o.Do == request.DoClose || o.Do == request.DoReopen {
		words = append(words, o.Service)
	}
	words = append(words, o.Services...)
	words = append(words, o.Servers...)
	return phrase.JoinNonEmpty(" ", words...)
}

func (u *unsavedCommands) problems(store *store.Store) []problem.Problem {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.areSaved(store) {
		return nil
	}
	evidence := fmt.Sprintf("%q is in effect but not saved", u.last)
	if u.count > 1 {
		evidence = fmt.Sprintf("%d commands are in effect but not saved; the last is %q", u.count, u.last)
	}
	return []problem.Problem{problem.New(problem.CommandUnsaved, evidence)}
}
