package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"luavs/engine/model/problem"
	"luavs/engine/status"
)

// This file has the part of the rule Truthful that forbids silence.

// A failure is something that has been wrong in the world for long enough to be reported.
type failure struct {
	// names are the problems that may report it.
	names []problem.Name

	// server is the zero value unless the failure is that of one server.
	server status.ServerStatus
}

func (f failure) String() string {
	return strings.TrimSpace(fmt.Sprint(f.names[0], " ", f.server.Name))
}

// lastingFailures returns the failures of a calm site.
func (w *world) lastingFailures(displays map[*director]display) (all []failure) {
	running := w.running()
	if len(running) == 0 || !w.site.hasAlerts() {
		return nil
	}
	addIf := func(isWrong bool, names ...problem.Name) {
		if isWrong {
			all = append(all, failure{names: names})
		}
	}
	isApart := slices.ContainsFunc(running, func(d *director) bool { return !d.isInTouch() })
	addIf(w.site.hasRegistry && w.registry.isAway, problem.SourceFailed)
	addIf(w.site.topology == inCluster && isApart, problem.ClusterUnreachable)
	addIf(w.site.topology == pair && isApart && len(running) > 1, problem.PeerUnreachable, problem.PeerGone)
	if w.mishap != nil && w.mishap.problem != "" {
		all = append(all, failure{names: []problem.Name{w.mishap.problem}})
	}

	for _, n := range allServers {
		mustNotice := func(d *director) bool {
			return w.isWanted(d, n, displays[d]) && !w.mayBeStarting(displays[d].servers[n])
		}
		if w.is(n, healthy) || len(those(running, mustNotice)) < len(running) {
			continue
		}
		names := []problem.Name{problem.ServerDown, problem.ServerFlapping}
		if w.is(n, hasBrokenPage) {
			names = append(names, problem.ServerForced)
		}
		if w.is(n, full) {
			names = append(names, problem.ServerFull, problem.ServerDegraded)
		}
		all = append(all, failure{names: names, server: displays[running[0]].servers[n]})
	}
	return all
}

func (f failure) isReportedBy(a *alert) bool {
	isSameServer := f.server.Name == "" || a.Server == f.server.Name
	return isSameServer && slices.Contains(f.names, a.Name)
}

// isFiredAs accepts the alert of an outage for everything, because alerts.yml lets one fault fire one rule.
func (f failure) isFiredAs(s series) bool {
	name := problem.Name(s.labels["problem"])
	if server, isOfServer := s.labels["server"]; isOfServer {
		isSameServer := f.server.Addr == "" || server == f.server.Addr
		return isSameServer && slices.Contains(f.names, problem.ServerDown)
	}
	return slices.Contains(f.names, name) || name == problem.ServiceAffected
}

// judgeSilence requires that each lasting failure has an alert, both from the notifier and by the rules of alerts.yml.
// That includes a dead server that a guard keeps in rotation.
func (w *world) judgeSilence(displays map[*director]display) {
	var firing []series
	for _, d := range w.running() {
		firing = append(firing, displays[d].firing...)
	}
	for _, f := range w.lastingFailures(displays) {
		w.outcome.reached.add(promise, "alert")
		isFired := slices.ContainsFunc(firing, f.isFiredAs)
		switch {
		case !isFired:
			w.violate(truthful, "no rule of alerts.yml fires for %v", f)
		case !slices.ContainsFunc(w.receiver.allAlerts(), f.isReportedBy) && !w.mayBackOff():
			w.violate(truthful, "no alert is open for %v", f)
		}
	}
}

// mayBackOff reports whether a message that is not critical may still wait for the next retry.
func (w *world) mayBackOff() bool {
	return w.excuses(receiverAway, slices.ContainsFunc(w.running(), func(d *director) bool {
		return d.isMute || time.Since(d.refusedAt) < longestBackoff+noticeTime
	}))
}

// judgeOutage requires a critical alert while most clients fail.
func (w *world) judgeOutage() {
	running := w.running()
	if !w.site.hasAlerts() || len(running) == 0 || slices.ContainsFunc(w.receiver.alerts(), (*alert).isCritical) {
		return
	}
	speakers := those(running, func(d *director) bool { return !d.isMute })
	canTell := len(speakers) == len(running) || slices.ContainsFunc(speakers, (*director).isInTouch)
	entrances := those(running, (*director).getsClients)
	switch {
	case w.excuses(receiverAway, !canTell):
	case len(entrances) == 0:
		w.violate(truthful, "no director holds the VIP, but no critical alert is open")
	case len(those(entrances, w.isOutage)) == len(entrances):
		w.violate(truthful, "no client is served and %v can reach the receiver, but no critical alert is open", speakers)
	case w.site.policy.keepsDead != nil && len(those(entrances, w.failsHalf)) == len(entrances):
		w.violate(truthful, "a guard gives dead servers half of the weight or more, but no critical alert is open")
	}
}

func (w *world) failsHalf(d *director) bool {
	rotation := d.rotation()
	return 2*totalWeight(rotation, those(allServers, w.canServe)) <= totalWeight(rotation, allServers)
}

// judgeAllClear requires that the alerts of lasting failures are resolved at the end, when nothing is wrong.
func (w *world) judgeAllClear() {
	over := []problem.Name{
		problem.SourceFailed, problem.ClusterUnreachable, problem.PeerUnreachable, problem.PeerGone,
		problem.KernelRejected, problem.RemovalsDelayed, w.receiver.provoked,
	}
	for _, a := range w.receiver.allAlerts() {
		if slices.Contains(over, a.Name) && !w.excuses(senderAway, len(a.senders) == 0) && !w.mayBackOff() {
			w.violate(truthful, "an alert is never resolved: %s", a.Summary)
		}
	}
}
