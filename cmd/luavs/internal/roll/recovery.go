package roll

import (
	"context"
	"slices"
	"time"

	"luavs/cmd/luavs/internal/await"
	"luavs/engine"
	"luavs/engine/model"
)

// standbyAfter is how long a healthy server must stay without clients until a roll accepts it as a standby.
// Any server looks like one until the policy function has decided.
const standbyAfter = 3 * time.Second

// A recovery is the wait for some updated servers.
type recovery struct {
	*roll
	updated   []target
	idleSince map[await.Key]time.Time
}

// recover resumes updated servers, and waits until they and some replicas are healthy.
func (r *roll) recover(ctx context.Context, updated []target, replicas []await.Key) await.Failures {
	if len(updated) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	var awaited []await.Key
	for _, t := range updated {
		awaited = append(awaited, keysOf(t.mustReturn())...)
	}
	rec := recovery{roll: r, updated: updated, idleSince: map[await.Key]time.Time{}}
	reached := func(s await.Server) {
		if !slices.Contains(replicas, s.Key()) {
			r.proofs.add(Server{s})
		}
	}
	wait := await.Wait{Read: rec.resumeAndRead, Goal: rec.goal, Reached: reached, Daemon: r.reconnector()}
	return wait.For(ctx, append(awaited, replicas...))
}

// resumeAndRead resumes the servers that their source lists as active. The others keep their drains, which outlast
// their absence: if they never return, the next roll still learns of them.
func (r recovery) resumeAndRead(ctx context.Context) (await.Reading, error) {
	at, err := r.read(ctx)
	if err != nil {
		return nil, err
	}
	var due []Server
	for _, t := range r.updated {
		required := t.mustReturn()
		for _, s := range t.servers() {
			now := Server{at.reading[s.Key()]}
			isActive := now.IsListed() && !slices.Contains(now.owners(), model.OwnerSource)
			if isActive || !slices.ContainsFunc(required, s.is) {
				due = append(due, s)
			}
		}
	}
	for _, owner := range []string{Stopped, r.owner} {
		if err := r.resume(ctx, at, owner, due); err != nil {
			return nil, err
		}
	}
	return at.reading, nil
}

// goal is [await.InRotation], but it waits for a source, and accepts a standby.
func (r recovery) goal(s await.Server) (pending string, err error) {
	if !s.IsListed() {
		return "its source does not list it", nil
	}
	isIdle := s.Standby && !s.Starting || s.State == engine.StateUp && s.Suspect == nil && s.Serves == 0
	switch {
	case !isIdle:
		delete(r.idleSince, s.Key())
	case r.idleSince[s.Key()].IsZero():
		r.idleSince[s.Key()] = time.Now()
	case time.Since(r.idleSince[s.Key()]) >= standbyAfter:
		return "", nil
	}
	isOthers := func(o model.Owner) bool {
		return o != model.OwnerSource && o != ownerNamed(Stopped) && o != ownerNamed(r.owner)
	}
	if s.Mark != nil && !slices.ContainsFunc(Server{s}.owners(), isOthers) {
		return "it is kept out by " + await.DescribeOwners(*s.ServerStatus), nil
	}
	return await.InRotation(s)
}
