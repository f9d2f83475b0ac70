package policy

import (
	"context"
	"crypto/x509"
	"slices"
	"sync"
	"time"

	"luavs/engine/config"
	"luavs/engine/model"
	"luavs/internal/files/regularfile"
)

// A Policy is a loaded policy file. It consists of the declarations for the engine, and the Lua VM in which the engine
// later calls the policy's functions.
type Policy struct {
	rt        *runtime
	config    config.Config
	events    *dispatcher
	followers []*follower

	// These are returned by [Policy.Files] and [Policy.Hints].
	files []regularfile.FolderFile
	hints []string

	// closeDeclarations releases what only the active version needs, such as the connections of its probes and sources.
	// Only its first call has an effect.
	closeDeclarations func()
}

// buildPolicy turns the draft of a successful load into a Policy, and releases the draft.
func (ld *loader) buildPolicy() *Policy {
	rt := ld.rt
	p := &Policy{
		rt:        rt,
		files:     rt.Folder.Files(),
		followers: ld.followers,
		events: &dispatcher{
			rt:            rt,
			handlers:      ld.handlers.byKind,
			otherHandlers: ld.handlers.others,
			notifiers:     ld.notifiers,
		},
	}
	p.config = ld.buildConfig(p)
	rt.IsSetUp = p.events.isSetUp
	rt.HandlesReload = p.events.handlesReload
	rt.Work.Handlers = p.events
	rt.Work.Wrote = (&implicitDecisions{rt: rt}).request

	closers := slices.Concat(ld.checks.closers(), rt.sources.Closers())
	stopForwarding := rt.forwardFailovers(ld.notifiers)
	stopFollowing := rt.followSharedStore()
	p.closeDeclarations = sync.OnceFunc(func() {
		stopForwarding()
		stopFollowing()
		for _, c := range closers {
			// The policy is being discarded, so nothing could be done about an error.
			c.Close()
		}
	})
	rt.jobs.ListDeclared(ld.jobs)

	rt.remedies.complete(p.config.Services, ld.handlers.byKind)
	for _, d := range ld.services {
		if d.service.Keep.Amount > 0 {
			rt.keeps[d.service.Spec.ServiceKey] = d.service.Keep
		}
	}

	remedyHints := rt.remedies.hints(p.config.Services)
	rollHints := rt.rolls.Hints(p.config.Services)
	p.hints = slices.Concat(ld.hints.lines, remedyHints, rollHints, rt.Rosters.Hints())

	ld.releaseDraft()
	return p
}

// buildConfig returns the declarations of the draft in the form that the engine takes.
func (ld *loader) buildConfig(p *Policy) config.Config {
	config := config.Config{
		Name:           ld.rt.Name,
		Services:       make([]model.Service, 0, len(ld.services)),
		Jobs:           ld.jobs,
		Tracks:         ld.tracks.declared,
		VIPs:           p.events.connectVIPs(ld.vips),
		Notifiers:      notifierPauses(ld.notifiers),
		HasNotifier:    len(ld.notifiers) > 0,
		Remedies:       ld.rt.remedies.listed(),
		Share:          ld.share,
		Group:          ld.rt.Candidate.Group,
		IsSharedByFlag: ld.sharedByFlag,
		ProbesAtOnce:   ld.maxProbes,
		Isolation:      ld.isolationRule,
		Observer:       p.events,
		Handle:         ld.rt.Handle,
		Work:           &ld.rt.Work,
		Console:        ld.newConsole(p),
		Problems:       p.problems,
		Dismiss:        ld.rt.Errors.Dismiss,
		Usage:          p.usage,
		Hints:          slices.Clip(ld.hints.forStatus),
	}
	for _, d := range ld.services {
		config.Services = append(config.Services, d.service)
	}
	for _, w := range ld.windows {
		config.Windows = append(config.Windows, &w.Window)
	}
	return config
}

// releaseDraft drops what was needed only for loading. The loader itself stays reachable through the Lua functions that
// it implements, so the garbage collector could not free this memory otherwise.
func (ld *loader) releaseDraft() {
	for _, d := range ld.services {
		for _, rs := range d.servers {
			rs.fields = nil
			rs.checks = nil
		}
	}
	ld.draft.reset(ld.loadEnv)
	ld.translation.forgetKeywords()
}

// Config returns the declarations of the policy, for the engine to apply.
func (p *Policy) Config() config.Config { return p.config }

// Hints returns warnings about things in the policy that are valid, but probably not intended.
func (p *Policy) Hints() []string { return p.hints }

// DelayReload makes a reload wait for the jobs, remedies and handlers that are running now, but not beyond deadline.
func (p *Policy) DelayReload(deadline time.Time) { p.rt.Work.DelayReload(deadline) }

// DelaysReload reports whether a reload must still wait because of [Policy.DelayReload].
func (p *Policy) DelaysReload() bool { return p.rt.Work.DelaysReload() }

// Files returns the other files that the policy read while it loaded.
func (p *Policy) Files() []regularfile.FolderFile { return p.files }

// StaleCertificates describes the TLS files that the policy has declared or used, and that are unusable now.
func (p *Policy) StaleCertificates() []string { return p.rt.TLS.Stale() }

// OwnCertificates returns the client certificates that the policy has declared or used, by their paths.
func (p *Policy) OwnCertificates() map[string]*x509.Certificate { return p.rt.TLS.OwnCertificates() }

// Stop runs the handlers for the event stop and waits for them. It interrupts them if ctx is cancelled. Call
// [Policy.Close] afterwards.
func (p *Policy) Stop(ctx context.Context) {
	p.events.runNow(ctx, model.Event{Kind: model.EventStop, At: time.Now(), Reason: "the policy ends"})
}

// Close cancels all Lua code of the policy, and waits until it has exited or ctx is cancelled. The engine must have
// stopped using the policy's Config first, because the checks of a closed policy can only return "unknown".
func (p *Policy) Close(ctx context.Context) error {
	defer p.rt.Candidate.Withdraw()
	if p.rt.Work.IsReplaced() {
		defer p.rt.Handle.Connect(nil)
	}
	p.rt.Work.Close()
	p.closeDeclarations()
	if err := p.rt.VM.Close(ctx); err != nil {
		return err
	}
	p.rt.announcements.Wait() // for two seconds at most
	return p.rt.Work.Wait(ctx)
}

// Retire is like [Policy.Close], unless the engine has replaced the policy and reload_grace lets some of its runs
// finish. It then returns immediately, and the policy is closed after them, or together with the active version.
func (p *Policy) Retire(ctx context.Context) error {
	finished, isFinishing := p.rt.Work.Finishing()
	if !isFinishing {
		return p.Close(ctx)
	}
	p.closeDeclarations()
	go func() {
		<-finished
		// Close fails only if its context is cancelled.
		_ = p.Close(context.Background())
	}()
	return nil
}
