package daemon

import (
	"context"
	"fmt"

	"luavs/engine"
	"luavs/engine/admin"
)

// pause sets or ends pauses, and waits until they are saved and the other directors have them. The reply warns if not.
func (p *process) pause(ctx context.Context, r engine.PauseRequest) (admin.PauseReply, error) {
	if r.Resolve != nil {
		return p.resolvePauses(ctx, r)
	}

	verb := "pause"
	if r.Resume {
		verb = engine.DoResume
	}

	pauses, err := p.engine.Pause(ctx, r)
	// A request can fail after it has changed some pauses, and those changes must be saved too.
	if len(pauses) > 0 {
		p.unsaved.save(ctx, p.store, engine.Order{Do: verb, Servers: &r.Names})
	}
	if err != nil {
		return admin.PauseReply{}, fmt.Errorf("%s: %w", verb, err)
	}

	notShared := p.replicationHint(ctx, p.group.Values)
	return admin.PauseReply{Pauses: pauses, Warning: joinNonEmpty("\n", p.unsavedWarning(), notShared)}, nil
}

// resolvePauses returns the pauses that a resume stands for. A VIP that has yielded comes before a pause with its name.
func (p *process) resolvePauses(ctx context.Context, r engine.PauseRequest) (admin.PauseReply, error) {
	if p.endsYield(*r.Resolve) {
		return admin.PauseReply{}, nil
	}
	pauses, err := p.engine.Pause(ctx, r)
	return admin.PauseReply{Pauses: pauses}, err
}
