package simulation

import (
	"math/rand/v2"
	"slices"
	"time"

	"luavs/engine/control/request"
)

// A complication makes the steps after it harder for LuaVS. Complications have their own random numbers, so that a new
// one leaves the meaning of the seeds in the table of faults alone.

const (
	kernelFails     action = "The kernel of DIRECTOR fails most requests for some seconds."
	deleteFromTable action = "Somebody deletes SERVER from the IPVS table of DIRECTOR."
	editTable       action = "Somebody changes the scheduler, the weights and the servers in the IPVS table of DIRECTOR."
	clientsLinger   action = "Clients keep their connections for half a minute."
	clientsStick    action = "Sticky clients keep their sessions for half a minute."
	breakRelease    action = "From now on, each server that a roll updates fails to start."
	yield           action = "An operator makes DIRECTOR yield the VIP."
	endYield        action = "An operator ends the yield of DIRECTOR."
	leaveToRemedy   action = "SERVER crashes, and is left to the remedy."
)

const (
	backupWindow feature = "a maintenance window"
	resumingJob  feature = "a job that resumes every server"
)

// The window takes this server out from 03:01 to 03:02.
const backedUp server = 2

// complicated returns the scenario with a random few complications.
func (s scenario) complicated(seed uint64) scenario {
	const stream, maxComplications = 1, 3
	r := rand.New(rand.NewPCG(seed, stream))
	for _, f := range []feature{backupWindow, resumingJob} {
		if pick(r, false, false, false, true) {
			s.site.features = append(s.site.features, f)
		}
	}

	actions := []action{kernelFails, deleteFromTable, editTable, clientsLinger, breakRelease}
	if s.site.topology == pair {
		actions = append(actions, yield)
	}
	if s.site.has(remedy) {
		actions = append(actions, leaveToRemedy, leaveToRemedy)
	}
	for range r.IntN(maxComplications + 1) {
		next := step{action: pick(r, actions...), director: r.IntN(s.site.topology.size()), server: pick(r, listedServers...)}
		// The step that must be invisible needs a calm site.
		if before := r.IntN(len(s.steps)); !s.steps[before].isInserted {
			s.steps = slices.Insert(s.steps, before, next)
		}
	}
	return s
}

// complicate takes a step that is a complication.
func (w *world) complicate(s step, d *director) {
	const kernelFailsFor = 8 * time.Second
	switch s.action {
	case kernelFails:
		w.locked(func() { d.kernel.failsUntil = time.Now().Add(kernelFailsFor) })
	case deleteFromTable:
		w.locked(func() { d.kernel.deleteServer(s.server) })
		w.pass(2 * resyncEvery)
	case editTable:
		w.locked(d.kernel.scramble)
		w.pass(2 * resyncEvery)
	case clientsLinger, clientsStick:
		w.locked(func() { w.addClients(s.action == clientsStick) })
	case breakRelease:
		w.locked(func() { w.workshop.isReleaseBroken = true })
	case yield:
		d.orderVIP(request.DoYield)
	case endYield:
		d.orderVIP(request.DoResume)
	case leaveToRemedy:
		w.judgeRemedy(s.server)
	}
}

// addClients gives each server in rotation a connection, or else the session of a sticky client.
func (w *world) addClients(areSticky bool) {
	const clientsStay = 30 * time.Second
	w.clientsUntil = time.Now().Add(clientsStay)
	for _, d := range w.directors {
		for _, n := range d.serving() {
			if areSticky {
				d.kernel.clients[n].stickyUntil = w.clientsUntil
			} else {
				d.kernel.clients[n].connectedUntil = w.clientsUntil
			}
			d.passages[n].clients = d.kernel.clients[n]
		}
	}
}

// sinceWindowOpened is negative until the maintenance window opens.
func (w *world) sinceWindowOpened() time.Duration {
	return time.Since(w.began.Truncate(time.Minute).Add(2 * time.Minute))
}

// awaitWindow lets time pass while the maintenance window is open, or has only just closed.
func (w *world) awaitWindow() {
	if w.site.has(backupWindow) && w.sinceWindowOpened() >= 0 {
		w.pass(time.Minute + settleTime - w.sinceWindowOpened())
	}
}

// judgeWindow applies the rule Obeyed to the maintenance window.
func (w *world) judgeWindow(d *director) {
	isOpen := w.sinceWindowOpened() > slack && w.sinceWindowOpened() < time.Minute
	isDeclared := w.site.has(backupWindow) && d.knows(backedUp)
	if isOpen && isDeclared && d.isSteady() && d.rotation()[backedUp] > 0 {
		w.violate(obeyed, "%v has %v in rotation during its maintenance window", d, backedUp)
	}
}
