package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"luavs/cmd/luavs/api"
	"luavs/engine/control/request"
	"luavs/engine/ha/cluster"
	"luavs/engine/ha/vrrp"
	"luavs/engine/model"
	"luavs/engine/model/history"
	"luavs/engine/status"
	"luavs/engine/status/phrase"
	"luavs/internal/textfmt"
)

// The reply to an operator's command or pause waits briefly for the change to be saved, and warns if that fails. For real
// servers and pauses, it also waits for replication to the other directors.

// goneForGood is recorded in the event history when an operator ends the wait for a missing director without giving a
// reason.
const goneForGood = "gone for good"

// runCommand executes an operator's command and saves it. A command that cannot be saved stays in effect, and opens the
// problem command-unsaved. The result for each real server then has a warning too.
func (p *process) runCommand(ctx context.Context, o request.Submission) ([]request.Result, error) {
	servers, err := p.execute(ctx, o)
	// A command can fail after it has changed some servers, and those changes must be saved too.
	if err != nil && len(servers) == 0 {
		return nil, err
	}
	p.unsaved.save(ctx, p.store, o.Command)
	warning := p.unsavedWarning()
	for i := range servers {
		servers[i].Warning = phrase.JoinNonEmpty("\n", servers[i].Warning, warning)
	}
	return servers, err
}

// unsavedWarning is empty unless a restart would undo the last command.
func (p *process) unsavedWarning() string { return cmp.Or(p.unsaved.warning(p.store), p.stateFailure) }

// execute passes a command to its target, which is a virtual IP (VIP), a missing director or real servers. It returns
// results only for real servers.
func (p *process) execute(ctx context.Context, o request.Submission) ([]request.Result, error) {
	switch {
	case isOnlyForServers(o):
		// This includes a yield with such options, which the engine refuses as it does any invalid command.
		return p.commandServers(ctx, o)
	case o.Do == request.DoYield:
		return nil, p.yieldVIP(o)
	case o.Do == request.DoResume:
		return p.resume(ctx, o)
	}
	return p.commandServers(ctx, o)
}

// isOnlyForServers reports whether a command has options that make no sense for a VIP or a director: a list of names,
// tags, the owner of a drain, or the restriction of an API key to some virtual servers.
func isOnlyForServers(o request.Submission) bool {
	return o.Servers != nil || o.Services != nil || o.Tags != nil || o.Owner != "" || o.Within != nil
}

// commandServers passes a command for real servers to the engine. The results say if other directors have not got it.
func (p *process) commandServers(ctx context.Context, o request.Submission) ([]request.Result, error) {
	servers, err := p.engine.Command(ctx, o)
	if len(servers) == 0 {
		return servers, err
	}

	hint := p.replicationHint(ctx, p.group.Overrides)
	for i := range servers {
		servers[i].Hint = phrase.JoinNonEmpty("; ", servers[i].Hint, hint)
	}
	return servers, err
}

// resume executes a resume whose name can stand for several kinds of target. It acts on the first of these that has
// something to resume: a VIP that has yielded, real servers, a missing director, a VIP with missing peers, or a VIP
// that no longer repeats master. That comes last, because its handlers may restart a service.
func (p *process) resume(ctx context.Context, o request.Submission) ([]request.Result, error) {
	vip, isVIP := vrrp.Find(p.vips.Status(), o.Server)
	if p.endsYield(o) {
		return nil, p.resumeVIP(vip, o)
	}

	servers, err := p.commandServers(ctx, o)
	hasResumedServers := err == nil || len(servers) > 0
	if hasResumedServers || wasInterrupted(ctx, err) {
		return servers, err
	}

	// The engine has found nothing to resume. It may well know the name, because a director can be a real server too.
	// Resuming a missing director, or a VIP with missing peers, tells LuaVS to stop waiting for their return.
	wasMissing := p.forgetDirector(o)
	switch {
	case wasMissing:
		return nil, nil
	case !isVIP:
		return nil, err
	case len(awaitedPeers(vip)) > 0:
		p.forgetPeers(vip, o)
		return nil, nil
	case vip.MasterNotRepeated && o.Service == "":
		return nil, p.resumeVIP(vip, o)
	}
	return nil, fmt.Errorf("%w; %v has not yielded", err, vip)
}

// endsYield reports whether a resume stands for a VIP that has yielded.
func (p *process) endsYield(o request.Submission) bool {
	vip, isVIP := vrrp.Find(p.vips.Status(), o.Server)
	hasYielded := isVIP && !vip.Yield.Since.IsZero()
	// A resume that names a virtual server is meant for a real server in it, and must not cause a failover.
	return hasYielded && o.Service == "" && !isOnlyForServers(o)
}

// wasInterrupted reports whether the engine has failed because the request was cancelled, or because the engine or a
// policy has stopped. Such an error does not tell whether the command names a real server.
func wasInterrupted(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, request.ErrStopped) || errors.Is(err, model.ErrNotInForce)
}

// yieldVIP makes this director give up the VIP that a command names, so that another director takes it over.
func (p *process) yieldVIP(o request.Submission) error {
	vip, isVIP := vrrp.Find(p.vips.Status(), o.Server)
	if isVIP {
		p.recordVIPCommand(vip, history.Yield, o)
	}

	// Yield fails only for an unknown name, for which nothing was recorded above.
	return p.vips.Yield(o.Server, vrrp.Yield{Since: time.Now(), By: o.By, Why: textfmt.OneLine(o.Why)})
}

// resumeVIP allows this director to become the master of a VIP again, and to repeat the event master.
func (p *process) resumeVIP(vip vrrp.Status, o request.Submission) error {
	p.recordVIPCommand(vip, history.Resume, o)

	var noYield vrrp.Yield
	return p.vips.Yield(o.Server, noYield)
}

// recordVIPCommand adds a command for a VIP to the event history. Call it before the command takes effect, so that the
// history has the command ahead of the failover that it causes.
func (p *process) recordVIPCommand(vip vrrp.Status, kind history.Kind, o request.Submission) {
	subject := history.Subject{Service: vip.Name, Name: vip.String()}
	p.engine.History().Add(vip.Policy, subject, kind, textfmt.OneLine(o.Why), o.By)
}

// awaitedPeers returns the VRRP peers of a VIP that have crashed or stopped.
func awaitedPeers(vip vrrp.Status) []netip.Addr {
	return slices.Concat(vip.Missing, slices.SortedFunc(maps.Keys(vip.Stopped), netip.Addr.Compare))
}

// forgetPeers ends the wait for the missing VRRP peers of a VIP.
func (p *process) forgetPeers(vip vrrp.Status, o request.Submission) {
	awaited := awaitedPeers(vip)
	peers := textfmt.ShortList(awaited, len(awaited), ", ")
	o.Why = cmp.Or(o.Why, goneForGood+": "+peers)
	p.recordVIPCommand(vip, history.Resume, o)
	p.vips.ForgetPeer(vip.Name)
}

// forgetDirector ends the wait for the director that a command names. It returns false if no such director of the
// cluster is missing.
func (p *process) forgetDirector(o request.Submission) bool {
	wasMissing := p.group.ForgetDirector(o.Server)
	if !wasMissing {
		return false
	}

	const noPolicy = ""
	director := history.Subject{Service: o.Server, Name: "director " + o.Server}
	reason := cmp.Or(textfmt.OneLine(o.Why), goneForGood)
	p.engine.History().Add(noPolicy, director, history.Resume, reason, o.By)
	return true
}

// replicationHint waits briefly until the other directors have the records with the last command. If they do not get
// them, the result explains that to the operator; otherwise it is empty.
func (p *process) replicationHint(ctx context.Context, records *cluster.Records) string {
	if !p.group.IsDeclared() {
		hasVIPs := len(p.vips.Status()) > 0
		if hasVIPs {
			return "this command applies only to this director; repeat it on the others"
		}
		return ""
	}

	isReplicated := records.Sync(ctx)
	if isReplicated {
		return ""
	}
	if p.group.Elects() {
		return "etcd is unavailable; the other directors get this command when it is back"
	}
	return "a peer is unreachable; it gets this command when it is back; see luavs status"
}

// pause sets or ends pauses, and waits until they are saved and the other directors have them. The reply warns if not.
func (p *process) pause(ctx context.Context, r request.Pause) (api.PauseReply, error) {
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

// pausesOf returns the pauses that a resume stands for. A VIP that has yielded comes before a pause with its name.
func (p *process) pausesOf(ctx context.Context, resume request.Submission) ([]status.PauseStatus, error) {
	if p.endsYield(resume) {
		return nil, nil
	}
	return p.engine.PausesOf(ctx, resume)
}
