package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"luavs/checks/check"
)

// An action is a kind of disturbance. Its value is its line in a story, with placeholders for the fields of the step.
type action string

const (
	nothing action = ""

	serverRefuses  action = "SERVER refuses connections."
	serverHangs    action = "SERVER hangs."
	serverDies     action = "SERVER dies."
	serverFills    action = "SERVER reaches its limit of connections."
	pageBreaks     action = "The health page of SERVER breaks."
	serverBoots    action = "SERVER reboots."
	serverRecovers action = "SERVER recovers."
	allFail        action = "All servers refuse connections."
	allRecover     action = "All servers recover."
	checksErr      action = "The checks of SERVER give the wrong result for two seconds."
	serverHides    action = "DIRECTOR alone cannot reach SERVER for 15 seconds."
	switchover     action = "SERVER becomes the primary."

	registryLags     action = "The registry begins to lag."
	registrySlanders action = "The registry calls SERVER critical."
	registryOmits    action = "The registry omits SERVER."
	registryBlinks   action = "The registry omits SERVER for three seconds."
	registryForgets  action = "The registry loses its data, and only SERVER registers again."
	registryLeaves   action = "The registry fails."
	registryRecovers action = "The registry works correctly again."

	receiverLost  action = "DIRECTOR cannot reach the receiver."
	receiverFound action = "DIRECTOR reaches the receiver again."
	toolsLeave    action = "The API that jobs call fails."
	toolsHang     action = "The API that jobs call hangs."
	repairsFail   action = "From now on, repairs do not help."
	toolsReturn   action = "The API that jobs call works again."

	drain       action = "On DIRECTOR, OWNER drains SERVER."
	maintain    action = "On DIRECTOR, OWNER puts SERVER in maintenance."
	resume      action = "On DIRECTOR, OWNER resumes SERVER."
	zeroWeight  action = "On DIRECTOR, an operator sets the weight of SERVER to 0."
	halveWeight action = "On DIRECTOR, an operator sets the weight of SERVER to 50%."
	resetWeight action = "On DIRECTOR, an operator restores the weight of SERVER."
	forceUp     action = "On DIRECTOR, an operator forces SERVER up."
	endForce    action = "On DIRECTOR, an operator ends the force of SERVER."
	addSpare    action = "On DIRECTOR, an operator adds s4."
	removeSpare action = "On DIRECTOR, an operator removes s4."
	runRoll     action = "On DIRECTOR, an operator starts luavs roll."
	runJob      action = "On DIRECTOR, an operator starts JOB."

	drainNeighbour action = "On DIRECTOR, an operator drains the server of the second virtual server for an hour."

	reload        action = "DIRECTOR reloads an edited policy."
	deleteServer  action = "SERVER is deleted from the policy of DIRECTOR."
	restorePolicy action = "The policy of DIRECTOR gets all its servers back."
	rename        action = "The policy file is renamed on all directors."
	renameSlowly  action = "The policy file is renamed on all directors, and is missing for two seconds."

	restart     action = "DIRECTOR restarts."
	stop        action = "DIRECTOR stops."
	start       action = "DIRECTOR starts."
	crash       action = "The daemon of DIRECTOR is killed, and starts again."
	flush       action = "Somebody flushes the IPVS table of DIRECTOR."
	clockJumps  action = "The clock by which DIRECTOR orders commands is set ahead by some hours."
	etcdEmpties action = "etcd loses its data."
	powerLoss   action = "DIRECTOR loses power."
	reboot      action = "DIRECTOR loses power, and boots."
	loseState   action = "DIRECTOR is reinstalled, without its saved state."
	cutOff      action = "DIRECTOR is cut off from the other directors."
	reconnect   action = "DIRECTOR is reconnected."
	etcdLeaves  action = "etcd fails."
	etcdIsBack  action = "etcd works again."
)

// A step is a disturbance and the time until the next one. It can be taken in any state, so that any steps can be left
// out of a scenario.
type step struct {
	action   action
	director int
	server   server
	owner    holder
	job      feature
	options  []option
	mishap   *mishap
	pause    time.Duration

	// isInserted marks the step that the rule Invisible compares with doing nothing.
	isInserted bool
}

// A scenario is everything that a seed determines.
type scenario struct {
	site  site
	steps []step
}

// themes returns the groups of actions that are possible on a site. An action that is listed twice is twice as likely.
func (s site) themes() [][]action {
	if s.example != nil {
		return s.example.themes()
	}
	all := [][]action{
		{serverRefuses, serverHangs, serverDies, serverBoots, serverRecovers, serverRecovers, serverHides, allFail},
		{drain, drain, maintain, maintain, resume, resume, resume},
		{addSpare, removeSpare, drain},
		{reload, rename, renameSlowly},
		{restart, stop, start, start, crash, flush, powerLoss, reboot, loseState},
		{receiverLost, receiverFound, allFail},
		{runRoll, reload, restart},
	}
	addIf := func(isPossible bool, actions ...action) {
		if isPossible {
			all = append(all, actions)
		}
	}
	addIf(!s.policy.setsWeights, zeroWeight, resetWeight)
	addIf(s.isDatabase, switchover, switchover, serverFills, serverRecovers)
	addIf(s.hasRegistry, registryLags, registrySlanders, registryOmits, registryLeaves, registryRecovers)
	addIf(s.hasRegistry, registryLeaves, registryRecovers, allFail, serverRecovers, serverRecovers)
	// A selective policy names its servers.
	canDelete := !s.hasRegistry && !s.policy.isSelective
	addIf(canDelete, deleteServer, restorePolicy, drain)
	addIf(s.topology != single, cutOff, reconnect, stop, start, drain, maintain)
	addIf(s.topology != single && canDelete, stop, drain, deleteServer)
	addIf(s.topology == inCluster, etcdLeaves, etcdIsBack, etcdEmpties, drain, resume)
	addIf(s.topology == pair, clockJumps, cutOff, reconnect, drain, maintain, resume)
	addIf(slices.ContainsFunc(s.features, feature.isJob), runJob, runJob, runJob, toolsLeave, toolsReturn, reload)
	return all
}

// draw returns the scenario of a seed.
func draw(seed uint64) scenario {
	r := rand.New(rand.NewPCG(seed, 0))
	return drawSteps(r, drawSite(r))
}

// drawSteps keeps to a few themes, so that their steps meet often enough to interact.
func drawSteps(r *rand.Rand, on site) scenario {
	const themes, steps = 3, 14
	s := scenario{site: on}
	var actions []action
	for range themes {
		actions = append(actions, pick(r, s.site.themes()...)...)
	}
	jobs := slices.DeleteFunc(slices.Clone(s.site.features), func(f feature) bool { return !f.isJob() })
	for range steps {
		next := step{
			action: pick(r, actions...), director: r.IntN(s.site.topology.size()),
			server: pick[server](r, 1, 1, 1, 2, 2, 3), owner: pick(r, operator, operator, deployTool),
			pause: pick(r, 0, 300*time.Millisecond, 3*time.Second, 15*time.Second, settleTime),
		}
		next.server = min(next.server, server(len(on.addrs)))
		if next.action == runJob {
			next.job = pick(r, jobs...)
		}
		s.steps = append(s.steps, next)
	}
	if pick(r, false, false, true) {
		s.insertInvisibleStep(r)
	}
	return s
}

func (s step) describe(d *director) string {
	if s.mishap != nil {
		return fmt.Sprintf("%s %s.", s.action, s.mishap.what)
	}
	text := strings.NewReplacer("SERVER", s.server.String(), "DIRECTOR", d.name, "OWNER", string(s.owner), "JOB", string(s.job)).Replace(string(s.action))
	if len(s.options) > 0 {
		text += fmt.Sprint(" ", s.options)
	}
	return text
}

func (w *world) take(s step) {
	if s.action == nothing {
		return
	}
	d := w.directors[s.director]
	if s.isInserted && !w.canHide(d) {
		return
	}
	if s.action == restart || s.action == reload {
		shown := w.sample(d)
		w.locked(func() { w.outcome.reached.addInterruption(shown.pool) })
	}
	w.locked(func() {
		w.tell("%s", s.describe(d))
		w.sinceCalm = append(w.sinceCalm, s.action)
		w.workshop.noteStep(s.action)
		w.noteTouched(s)
		w.noteInserted(s)
		w.noteRoles(s)
		w.disturbWorld(s)
	})
	w.disturbDirector(s, d)
	w.giveCommand(s, d)
	w.complicate(s, d)
}

// disturbWorld takes a step that concerns no director.
func (w *world) disturbWorld(s step) {
	const lag = 12 * time.Second
	r := &w.registry
	switch s.action {
	case serverRefuses:
		w.setCondition(s.server, refuses)
	case serverHangs:
		w.setCondition(s.server, hangs)
	case serverDies:
		w.setCondition(s.server, dead)
	case pageBreaks:
		w.setCondition(s.server, hasBrokenPage)
	case serverFills:
		if w.is(s.server, healthy) {
			w.setCondition(s.server, full)
		}
	case serverBoots:
		w.boot(s.server)
	case serverRecovers:
		w.setCondition(s.server, healthy)
	case allFail:
		for _, n := range allServers {
			w.setCondition(n, refuses)
		}
	case allRecover:
		w.healServers()
	case repairsFail:
		w.workshop.areRepairsFutile = true
	case switchover:
		w.primary = s.server
	case registryLags:
		r.lag = lag
	case registrySlanders:
		r.slandered = s.server
	case registryOmits:
		r.omitted = s.server
	case registryForgets:
		r.onlyListed = s.server
	case registryLeaves:
		r.isAway = true
	case registryRecovers:
		r.recover()
	case toolsLeave:
		w.tools = check.Refuses
	case toolsHang:
		w.tools = check.Hangs
	case toolsReturn:
		w.tools = check.Answers
	case etcdLeaves, etcdIsBack:
		w.isEtcdAway = s.action == etcdLeaves
		w.etcd.Stop(w.isEtcdAway)
	case etcdEmpties:
		w.etcd.Empty()
	}
	w.updateRegistry()
	w.noteSuffering()
}

// disturbDirector takes a step that concerns the machine or the files of a director.
func (w *world) disturbDirector(s step, d *director) {
	switch s.action {
	case receiverLost, receiverFound:
		d.change(func() { d.isMute = s.action == receiverLost })
	case cutOff, reconnect:
		d.change(func() { d.isCut = s.action == cutOff })
	case reload:
		d.edit(d.declared)
	case deleteServer:
		d.edit(slices.DeleteFunc(slices.Clone(listedServers), func(n server) bool { return n == s.server }))
	case restorePolicy:
		d.edit(listedServers)
	case rename:
		w.renamePolicy(0)
	case renameSlowly:
		w.renamePolicy(2 * time.Second)
	case restart:
		d.stop()
		d.start()
	case stop:
		d.stop()
	case start:
		d.start()
	case serverHides:
		w.hide(s.server, d)
	case checksErr:
		w.misleadChecks(s.server)
	case registryBlinks:
		w.blink(s.server)
	case mishapStrikes:
		w.endure(s.mishap, d)
	case crash:
		d.kill()
		d.start()
	case flush:
		w.locked(d.kernel.flush)
		// The daemon reads the table only now and then.
		w.pass(2 * resyncEvery)
	case clockJumps:
		w.peers.SetClock(d.ip, time.Duration(s.server)*time.Hour)
	case powerLoss:
		d.losePower()
	case reboot:
		d.losePower()
		d.start()
	case loseState:
		d.losePower()
		d.install()
		w.locked(func() {
			d.lastList, d.passages, d.hasYielded = registry{}, [spare + 1]passage{}, false
			w.commands.forget(d)
			w.receiver.orphan(d)
		})
		d.start()
	}
}

// edit changes the servers that the policy declares, and runs luavs reload.
func (d *director) edit(declared []server) {
	w := d.world
	w.locked(func() {
		for _, n := range declared {
			if !slices.Contains(d.declared, n) {
				w.commands.doubt(n)
				d.forgetPassage(n)
				w.workshop.noteRedeclared(d, n)
			}
		}
		d.declared = declared
	})
	d.writePolicy()
	if d.admin == nil {
		return
	}
	if err := d.admin.Reload(d.ctx); err != nil {
		w.locked(func() { w.violate(obeyed, "%v does not reload: %v", d, err) })
	}
}

func (w *world) renamePolicy(gap time.Duration) {
	for _, d := range w.directors {
		d.rename(gap)
	}
}
