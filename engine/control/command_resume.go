package control

import (
	"context"

	"luavs/engine/jobs"
	"luavs/engine/status"
)

// resolvePauses answers [request.Pause.Resolve].
func (e *Engine) resolvePauses(ctx context.Context, c command) (meant []status.PauseStatus, err error) {
	err = e.do(ctx, func(loops loopSet) (err error) {
		meant, err = c.pausesOf(ctx, loops)
		return err
	})
	return meant, err
}

// pausesOf returns the pauses that the names of a resume stand for, each under the name that the resume has for it.
// A server with something to resume comes before a pause with the same name.
func (c command) pausesOf(ctx context.Context, loops loopSet) (meant []status.PauseStatus, err error) {
	all, err := collectPauseTargets(ctx, loops, anyPolicy)
	if err != nil {
		return nil, err
	}
	for _, name := range c.ServerNames() {
		paused := jobs.PauseStatuses(jobs.NamedTargets(all, name))
		if len(paused) == 0 || c.resumesServer(ctx, loops, name) {
			continue
		}
		for _, p := range paused {
			p.Name = name
			meant = append(meant, p)
		}
	}
	return meant, ctx.Err()
}

// resumesServer reports whether a name stands for a server to which the resume applies.
func (c command) resumesServer(ctx context.Context, loops loopSet, name string) bool {
	c.Server = name
	// The error only explains why there is none.
	targets, _ := c.namedTargets(ctx, loops)
	return len(targets) > 0
}
