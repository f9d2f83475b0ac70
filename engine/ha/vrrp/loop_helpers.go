package vrrp

import (
	"context"
	"time"
)

// startHelpers starts the syncer, and the goroutine that watches the interfaces. Both run until ctx ends.
func (l *loop) startHelpers(ctx context.Context) {
	l.post = func(call func()) {
		select {
		case l.posted <- call:
		case <-ctx.Done():
		}
	}
	postLinks := func(all links, err error) {
		l.post(func() { l.noteLinks(all, err) })
	}
	postSyncProblem := func(problem string) {
		l.post(func() { l.noteSyncProblem(problem) })
	}
	l.helpers.Go(func() { l.net.watch(ctx, postLinks) })
	l.helpers.Go(func() { l.syncer.run(ctx, postSyncProblem) })
}

// noteLinks takes a reading of the interfaces. After an error, the previous reading stays in use.
func (l *loop) noteLinks(all links, err error) {
	l.rewireAt = time.Now()
	if err != nil {
		l.linkProblem = "read the interfaces: " + err.Error()
		return
	}
	for _, in := range l.instances {
		if in.Spec.isAffected(l.links, all) {
			in.repair()
		}
	}
	l.links = all
	l.hasLinks = true
	l.linkProblem = ""
}

func (l *loop) noteSyncProblem(problem string) {
	l.syncProblem = problem
	l.rewireAt = time.Now()
}

// updateSyncer passes the spec with [Spec.Sync] to the syncer. It waits for all adoptions, because which daemons may
// run depends on whether the director holds VIPs.
func (l *loop) updateSyncer() {
	var w syncWish
	for _, in := range l.instances {
		if in.hasHolder() && !in.adopted {
			return
		}
		if in.Spec.Sync != "" && in.end != removed {
			w = newSyncWish(in.Spec, l.links)
		}
	}
	if w != l.lastSyncWish {
		l.lastSyncWish = w
		replace(l.syncer.wishes, w)
	}
}

// runHolder runs the holder of an instance in a new goroutine.
func (l *loop) runHolder(in *instance, first wish) {
	h := newHolder(l.net, l.syncer)
	wishes := in.wishes
	lastPulse := l.links.lastRenewal(l.vips)
	postOutcome := func(o outcome) {
		l.post(func() { in.noteOutcome(o) })
	}
	l.helpers.Go(func() { h.run(first, lastPulse, wishes, postOutcome) })
}

// startProbes combines all waiting requests into one probe, because each probe takes [probeTimeout].
func (l *loop) startProbes() {
	if l.isProbing || len(l.probes) == 0 {
		return
	}
	requests := l.probes
	l.probes = map[*instance][]target{}
	l.isProbing = true

	var all []target
	for _, targets := range requests {
		all = append(all, targets...)
	}
	l.helpers.Go(func() {
		answers := l.net.probe(all)
		l.post(func() { l.noteAnswers(requests, answers) })
	})
}

func (l *loop) noteAnswers(requests map[*instance][]target, answers probeAnswers) {
	l.isProbing = false
	for in, targets := range requests {
		in.noteAnswers(time.Now(), targets, answers)
	}
}
