package daemon

import (
	"context"
	"fmt"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/status/phrase"
)

// pause sets or ends pauses, and waits until they are saved and the other directors have them. The reply warns if not.
func (p *process) pause(ctx context.Context, r request.Pause) (api.PauseReply, error) {
	if r.Resolve != nil {
		return p.resolvePauses(ctx, r)
	}

	verb := "pause"
	if r.Resume {
		verb = request.DoResume
	}

	pauses, err := p.engine.Pause(ctx, r)
	// A request can fail after it has changed some pauses, and those changes must be saved too.
	if len(pauses) > 0 {
		p.unsaved.save(ctx, p.store, request.Command{Do: verb, Servers: r.Names})
	}
	if err != nil {
		return api.PauseReply{}, fmt.Errorf("%s: %w", verb, err)
	}

	notShared := p.replicationHint(ctx, p.group.Values)
	return api.PauseReply{Pauses: pauses, Warning: phrase.JoinNonEmpty("\n", p.unsavedWarning(), notShared)}, nil
}

// resolvePauses returns the pauses that a resume stands for. A VIP that has yielded comes before a pause with its name.
func (p *process) resolvePauses(ctx context.Context, r request.Pause) (api.PauseReply, error) {
	if p.endsYield(*r.Resolve) {
		return api.PauseReply{}, nil
	}
	pauses, err := p.engine.Pause(ctx, r)
	return api.PauseReply{Pauses: pauses}, err
}
