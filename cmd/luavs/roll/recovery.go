package roll

import (
	"cmp"
	"context"
	"slices"

	"luavs/cmd/luavs/await"
	"luavs/engine/model"
	"luavs/engine/status"
)

// A recovery is the wait for some updated servers.
type recovery struct {
	*roll
	updated    []Server
	mustReturn map[status.ServerKey]bool

	// hasRestoredDrains is true once restoreDrains has succeeded. From then on, the roll itself ends the drains.
	hasRestoredDrains bool
}

// recover resumes updated servers, and waits until they and their replicas are healthy.
func (r *roll) recover(ctx context.Context, updated []target) (unhealthy await.Failures, replicas []status.ServerKey) {
	if len(updated) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	rec := recovery{roll: r, updated: serversOf(updated), mustReturn: map[status.ServerKey]bool{}}
	expected, expectedReplicas := r.rules.EndUpdate(ctx)
	for _, s := range expected {
		rec.mustReturn[status.KeyOf(s)] = true
	}
	for _, s := range expectedReplicas {
		replicas = append(replicas, status.KeyOf(s))
	}
	awaited := slices.DeleteFunc(keysOf(rec.updated), func(k status.ServerKey) bool { return !rec.mustReturn[k] })
	wait := await.Wait{Read: rec.resumeAndRead, Goal: rec.goal, Daemon: r.reconnector()}
	return wait.For(ctx, append(awaited, replicas...)), replicas
}

// resumeAndRead resumes the servers that their source lists as active. The others keep their drains, which outlast
// their absence: if they never return, the next roll still learns of them.
func (r *recovery) resumeAndRead(ctx context.Context) (await.Reading, error) {
	if !r.hasRestoredDrains {
		if err := r.restoreDrains(ctx); err != nil {
			return await.Reading{}, err
		}
		r.hasRestoredDrains = true
	}
	snap, err := r.observe(ctx)
	if err != nil {
		return await.Reading{}, err
	}
	var due []Server
	for _, s := range r.updated {
		now := Server{snap.reading.Servers[s.Key()]}
		isActive := now.IsListed() && !slices.Contains(now.owners(), model.OwnerSource)
		if isActive || !r.mustReturn[s.Key()] {
			due = append(due, s)
		}
	}
	for _, owner := range []string{Stopped, r.owner} {
		if err := r.resume(ctx, snap, owner, due); err != nil {
			return await.Reading{}, err
		}
	}
	return snap.reading, nil
}

// restoreDrains drains the servers again that were resumed or declared anew during their update. Their checks may have
// passed before the release arrived, and only a resume discards those results.
func (r *recovery) restoreDrains(ctx context.Context) error {
	snap, err := r.read(ctx)
	if err != nil {
		return err
	}
	var undrained []Server
	for _, s := range r.updated {
		now := snap.reading.Servers[s.Key()]
		if now.IsListed() && now.AdminState == nil {
			undrained = append(undrained, s)
		}
	}
	command := r.drainCommand()
	command.Keep = "0"
	_, err = r.drain(ctx, command, undrained)
	return err
}

// goal says why a server has not recovered yet. It fails if anybody but its source has taken the server out.
func (r *recovery) goal(s await.Server) (pending string, err error) {
	if !s.IsListed() {
		return "its source does not list it", nil
	}
	if r.rules.HasRecovered(s.Subject()) {
		return "", nil
	}
	isOthers := func(o model.Owner) bool {
		return o != model.OwnerSource && o != ownerNamed(Stopped) && o != ownerNamed(r.owner)
	}
	if s.AdminState != nil && !slices.ContainsFunc(Server{s.IndexedServer}.owners(), isOthers) {
		return "it is kept out by " + await.DescribeOwners(*s.ServerStatus), nil
	}
	pending, err = await.InRotation(s)
	return cmp.Or(pending, "the policy has yet to decide on it"), err
}
