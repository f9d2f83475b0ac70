package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/engine"
	"luavs/engine/model"
	"luavs/engine/state"
)

// ownProblems returns the problems that the parts of the daemon report, apart from the engine.
func (p *process) ownProblems(now time.Time) []model.Problem {
	return slices.Concat(
		p.set.OpenProblems(now),
		model.ProblemIf(model.ProblemStateLost, p.store.Loss()),
		model.ProblemIf(model.ProblemStateUnwritable, p.store.Problem()),
		p.unsaved.problems(p.store),
		p.api.problems(now),
		p.keys.Problems(now),
		p.dashboard.problems,
		p.watcher.Problems(),
	)
}

// saveWithin is how long a command waits for a disk that has not yet confirmed it.
const saveWithin = 2 * time.Second

// unsavedCommands are the commands that have taken effect since the state was last written.
type unsavedCommands struct {
	mu     sync.Mutex
	writes uint64 // of the store, before the last of them
	last   string
	count  int
}

// save waits until a command is on the disk. If that fails, it notes the command and returns a warning.
func (u *unsavedCommands) save(ctx context.Context, store *state.Store, o engine.Order) (warning string) {
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), saveWithin, fmt.Errorf("the disk has not confirmed it within %v", saveWithin))
	defer cancel()
	writes := store.Writes()
	err := store.Sync(ctx)
	if err == nil {
		return ""
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if writes != u.writes {
		u.count = 0
	}
	u.writes, u.last = writes, commandText(o)
	u.count++
	return fmt.Sprintf("the command is in effect but not saved, so a restart would undo it: %v", err)
}

func commandText(o engine.Order) string {
	words := []string{o.Do, o.Server}
	if o.Servers != nil {
		words = append(words, *o.Servers...)
	}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
}

func (u *unsavedCommands) problems(store *state.Store) []model.Problem {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.count == 0 || store.Writes() != u.writes {
		return nil
	}
	evidence := fmt.Sprintf("%q is in effect but not saved", u.last)
	if u.count > 1 {
		evidence = fmt.Sprintf("%d commands are in effect but not saved; the last is %q", u.count, u.last)
	}
	return []model.Problem{model.NewProblem(model.ProblemCommandUnsaved, evidence)}
}
