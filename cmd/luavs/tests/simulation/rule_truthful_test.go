package simulation

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"luavs/engine/model"
	"luavs/engine/model/problem"
)

// An alert is a part of a message, as the manual describes it.
type alert struct {
	Kind, Key, Severity, Service, Server, Summary string
	Name                                          problem.Name

	// senders has the directors that have reported it, and are expected to resolve it.
	senders map[*director]bool
}

func (a *alert) isCritical() bool { return a.Severity == "critical" }

// A receiver tracks alerts by their keys, as an incident manager does.
type receiver struct {
	open map[string]*alert

	// service is the name of the judged virtual server. Alerts about others are only tracked.
	service string

	// provoked is the problem of the mishap that has struck, if any.
	provoked problem.Name

	// quietUntil is the end of the pause after the step that must be invisible.
	quietUntil time.Time

	// These say what an alert may truthfully report. They are reset when nothing can be waiting for delivery.
	haveClientsSuffered bool
	wasOnSorry          bool
	hasFailed           [spare + 1]bool
}

func (r *receiver) isJudged(a *alert) bool { return a.Service == "" || a.Service == r.service }

func (r *receiver) alerts() []*alert { return those(r.allAlerts(), r.isJudged) }

func (r *receiver) allAlerts() (all []*alert) {
	for _, key := range slices.Sorted(maps.Keys(r.open)) {
		all = append(all, r.open[key])
	}
	return all
}

func (r *receiver) isFlapping(name string) bool {
	return slices.ContainsFunc(r.alerts(), func(a *alert) bool { return a.Name == problem.ServerFlapping && a.Server == name })
}

// orphan notes that a director cannot resolve its alerts, because it has lost its state.
func (r *receiver) orphan(d *director) {
	for _, a := range r.open {
		delete(a.senders, d)
	}
}

// isOutage reports whether no client of a director is served.
func (w *world) isOutage(d *director) bool {
	return !slices.ContainsFunc(d.serving(), w.canServe)
}

// suffers reports whether some new clients of a director are not served.
func (w *world) suffers(d *director) bool {
	isUseless := func(n server) bool { return !w.canServe(n) || w.is(n, full) }
	return w.isOutage(d) || slices.ContainsFunc(d.serving(), isUseless) || w.mayLackQuorum(d)
}

// mayLackQuorum reports whether a policy that asks for a minimum of servers may have fewer. The manual counts that as
// affecting clients, even while backups or a guard keep them served.
func (w *world) mayLackQuorum(d *director) bool {
	policy := w.site.policy
	if !policy.hasQuorum && !policy.hasBackups && policy.keepsDead == nil {
		return false
	}
	isMissing := func(n server) bool {
		isExpected := int(n) <= len(w.site.addrs) && (n != spare || !w.site.hasSpare())
		isPresent := d.lists(n) && w.commands.leavesIn(d, n) && !w.seemsFailed(n)
		return isExpected && !isPresent
	}
	return slices.ContainsFunc(allServers, isMissing) || w.workshop.isBusy() || w.workshop.hasStopped
}

// seemsFailed reports whether a director has a reason to call a server down.
func (w *world) seemsFailed(n server) bool {
	isOrphan := w.site.isDatabase && !w.canServe(w.primary)
	isMisled := slices.ContainsFunc(w.directors, func(d *director) bool { return d.wasToldCritical(n) || d.lacksRouteTo(n) })
	return !w.is(n, healthy) || isOrphan || isMisled
}

func (w *world) doClientsSuffer() bool {
	running := w.running()
	lacksVIP := len(running) > 0 && !slices.ContainsFunc(running, (*director).getsClients)
	return lacksVIP || slices.ContainsFunc(running, w.suffers)
}

func (w *world) noteSuffering() {
	r := &w.receiver
	r.haveClientsSuffered = r.haveClientsSuffered || w.doClientsSuffer()
	r.wasOnSorry = r.wasOnSorry || slices.ContainsFunc(w.running(), (*director).isOnSorry)
	for _, n := range allServers {
		r.hasFailed[n] = r.hasFailed[n] || w.seemsFailed(n)
	}
}

// serveReceiver takes a message, and applies the part of the rule Truthful that says that it is true.
func (d *director) serveReceiver(_ http.ResponseWriter, request *http.Request) {
	var message struct{ Alerts []*alert }
	must(json.NewDecoder(request.Body).Decode(&message))
	w := d.world
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteSuffering()
	r := &w.receiver
	for _, a := range message.Alerts {
		w.tell("    %v sends: %s %s (%s): %s", d, a.Kind, a.Name, a.Severity, a.Summary)
		w.judgeRepetition(a)
		if a.Kind == "resolved" {
			delete(r.open, a.Key)
		}
		if a.Kind != "problem" {
			continue
		}
		if a.Name == problem.SplitBrain && w.site.example != nil {
			// It is true, because each healthy server of an example passes every check, also that for a primary.
			continue
		}
		w.outcome.reached.add(problemKind, string(a.Name))
		if r.isJudged(a) && a.Name != r.provoked {
			w.judgeTruth(d, a)
		}
		if r.open[a.Key] == nil {
			a.senders = map[*director]bool{}
			r.open[a.Key] = a
		}
		r.open[a.Key].senders[d] = true
	}
}

func (w *world) judgeTruth(d *director, a *alert) {
	r := &w.receiver
	n, isDown := a.downServer()
	switch {
	case a.isCritical() && strings.Contains(a.Summary, "sorry") && !r.wasOnSorry:
		w.violate(truthful, "%v speaks of a sorry server, although none was in rotation", d)
	case a.isCritical() && !r.haveClientsSuffered:
		w.violate(truthful, "%v sends a critical alert, although all clients were served", d)
	case isDown && !r.hasFailed[n]:
		w.violate(truthful, "%v reports %v as down, although it was healthy", d, n)
	case a.Name == problem.StateLost:
		w.violate(truthful, "%v reports lost state, although no file was damaged", d)
	}
}

// downServer returns the server that an alert calls down.
func (a *alert) downServer() (server, bool) {
	i := slices.IndexFunc(allServers, func(n server) bool { return n.String() == a.Server })
	if i < 0 || a.Name != problem.ServerDown {
		return 0, false
	}
	return allServers[i], true
}

const longestBackoff = 5 * time.Minute

// judgeResolution requires that a critical alert ends when clients are served, and that of a server when it recovers.
func (w *world) judgeResolution(displays map[*director]display) {
	r := &w.receiver
	running := w.running()
	speakers := those(running, func(d *director) bool { return !d.isMute })
	for _, a := range r.alerts() {
		isProvoked := w.mishap != nil && a.Name == w.mishap.problem
		if isProvoked || w.excuses(senderAway, !slices.ContainsFunc(speakers, func(d *director) bool { return a.senders[d] })) {
			continue
		}
		n, isDown := a.downServer()
		// A server has not recovered while it is drained, in maintenance or flapping.
		isKeptOut := func(d *director) bool { return a.senders[d] && !w.isWanted(d, n, displays[d]) }
		isOver := isDown && !w.seemsFailed(n) && !slices.ContainsFunc(running, isKeptOut) && !r.isFlapping(a.Server)
		if a.isCritical() {
			isOver = !w.doClientsSuffer()
		}
		if isOver && !w.mayBackOff() {
			w.violate(truthful, "an alert is not resolved: %s", a.Summary)
		}
	}
}

// forgetSuffering makes later alerts need a new cause, unless a message may still be waiting for delivery.
func (w *world) forgetSuffering() {
	r := &w.receiver
	if !slices.ContainsFunc(w.directors, func(d *director) bool { return d.isMute || !d.isRunning }) {
		r.haveClientsSuffered, r.wasOnSorry, r.hasFailed = false, false, [spare + 1]bool{}
		w.noteSuffering()
	}
}

// judgeHealth requires that a server that the checks have taken down is not called up again while it is still dead.
func (w *world) judgeHealth(d *director, shown display) {
	for _, n := range allServers {
		s, isShown := shown.servers[n]
		_, since := w.conditionOf(n)
		wasFoundDead := w.is(n, refuses, hangs, dead) && d.shownDownAt[n].Sub(since) >= failTakes
		switch {
		case !isShown || w.site.example != nil:
		case s.Health == model.StateDown:
			d.shownDownAt[n] = time.Now()
		case s.Health == model.StateUp && wasFoundDead && !w.excuses(tableDisturbed, d.isDisturbed()):
			w.violate(truthful, "%v calls %v up again, although it has not recovered: %s", d, n, s.Reason)
		}
	}
}

// judgeReasons requires that each server has a reason unless it is simply up at its declared weight, and that the status
// gives the reason of a command that alone keeps a server out of rotation.
func (w *world) judgeReasons(d *director, shown display) {
	for _, s := range shown.pool.Servers {
		hasDeclaredWeight := s.Serves == s.Weight && s.DeclaredWeight == nil
		isSimplyUp := s.State == model.StateUp && s.Serving && !s.Degraded && hasDeclaredWeight
		if !isSimplyUp && len(s.Why) == 0 {
			w.violate(truthful, "the status of %v gives no reason for %s, which is %s at weight %d", d, s.Name, s.StateText(), s.Serves)
		}
	}
	for _, n := range those(listedServers, d.lists) {
		h, isHeld := w.commands.keepsOut(d, n)
		if !isHeld || w.excuses(commandOnItsWay, w.commands[setting{n, h}].isRepeated && w.site.topology != single) {
			continue
		}
		text, err := json.Marshal(shown.servers[n])
		must(err)
		if why := w.commands[setting{n, h}].Why; !strings.Contains(string(text), why) {
			w.violate(truthful, "the status of %v does not say why %s keeps %v out of rotation", d, h, n)
		}
	}
}
