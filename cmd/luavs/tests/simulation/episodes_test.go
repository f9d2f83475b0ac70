package simulation

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"
)

// An episode is a few steps that set something in motion, such as a hold-down or a drain. Steps that are drawn one by
// one rarely get that far, and a restart at a random time rarely falls into it.
type episode struct {
	name  string
	needs needs

	// steps returns one round, which ends with all servers back. Those without a server get the one of the round.
	steps func(r *rand.Rand) []step
}

// needs has the parts of a site that are not left to chance. Zero values leave them.
type needs struct {
	topology   topology
	policy     builtIn
	features   []feature
	servers    origin
	isDatabase bool
}

// An origin says where the servers of a site come from.
type origin int

const (
	anyOrigin origin = iota
	fromPolicy
	fromRegistry
)

// underWay marks the places in an episode at which something is under way. An interruption takes its place.
var underWay = step{action: "Something is under way.", pause: 3 * time.Second}

func then(a action, pause time.Duration) step { return step{action: a, pause: pause} }

func (s step) on(n server) step {
	s.server = n
	return s
}

func (s step) with(options ...option) step {
	s.options = options
	return s
}

func always(steps ...step) func(*rand.Rand) []step {
	return func(*rand.Rand) []step { return steps }
}

func using(features ...feature) needs { return needs{policy: noPolicy, features: features} }

func (n needs) from(o origin) needs {
	n.servers = o
	return n
}

func (n needs) on(t topology) needs {
	n.topology = t
	return n
}

const (
	moment     = 4 * time.Second
	failTakes  = 12 * time.Second // The checks take a server down within this time.
	riseTakes  = 8 * time.Second
	longEnough = 45 * time.Second // It outlasts connections, deadlines, hold-downs and commands that expire.
)

var (
	linger = then(clientsLinger, time.Second)
	outage = always(then(serverRefuses, settleTime), underWay, then(serverRecovers, riseTakes), underWay, then(nothing, settleTime))

	forcedOutage = always(
		then(serverRefuses, noticeTime), then(forceUp, noticeTime), underWay, then(nothing, settleTime),
		then(endForce, settleTime), then(serverRecovers, settleTime),
	)
	forcedDrain = always(
		then(pageBreaks, noticeTime), then(forceUp, noticeTime), underWay, then(nothing, settleTime),
		linger, then(drain, moment), underWay, then(nothing, longEnough), then(serverRecovers, riseTakes), then(resume, settleTime),
	)
)

var episodes = []episode{
	{"slow start", using(slowStart, ownTimes), outage},
	{"hold-down", using(slowStart, holdDown), always(
		then(serverRefuses, failTakes), then(serverRecovers, longEnough),
		then(serverRefuses, failTakes), then(serverRecovers, riseTakes), underWay, then(nothing, settleTime),
	)},
	{"hold-down after a long outage", using(holdDown).on(single), always(
		then(serverRefuses, 2*forgetAfter), then(serverRecovers, noticeTime), underWay, then(serverRefuses, failTakes), then(serverRecovers, settleTime),
	)},
	{"wrong result", needs{}, always(
		then(checksErr, 0), then(checksErr, 0), then(checksErr, 0),
		then(serverRefuses, noticeTime), underWay, then(checksErr, 0), then(checksErr, 0), then(serverRecovers, settleTime),
	)},
	{"drain", needs{}, func(r *rand.Rand) []step {
		return []step{
			linger, then(drain, moment), underWay, then(pick(r, nothing, serverBoots), longEnough), then(resume, noticeTime),
			linger, then(drain, 2*moment).with(withDeadline, withGrace), underWay, then(nothing, longEnough), then(resume, settleTime),
		}
	}},
	{"maintenance", using(slowStart), func(r *rand.Rand) []step {
		return []step{
			linger, then(maintain, moment).with(pick(r, withGrace, withDeadline)), underWay,
			then(nothing, longEnough), then(resume, moment), underWay, then(nothing, settleTime),
		}
	}},
	{"failure while out", alone, func(r *rand.Rand) []step {
		return []step{then(pick(r, drain, maintain), moment), underWay, then(serverRefuses, 0), then(resume, noticeTime), then(serverRecovers, settleTime)}
	}},
	{"sessions", using(persistent), always(
		then(clientsStick, time.Second), then(drain, moment).with(withSessions), underWay, then(nothing, longEnough), then(resume, settleTime),
	)},
	{"expiry", using(), func(r *rand.Rand) []step {
		return []step{
			then(pick(r, drain, maintain), noticeTime).with(withExpiry), underWay, then(nothing, settleTime),
			then(zeroWeight, noticeTime).with(withExpiry), underWay, then(nothing, settleTime),
		}
	}},
	{"expiry in two virtual servers", using(brokenNeighbour).on(single), always(
		then(maintain, moment).with(withExpiry), underWay, then(drainNeighbour, settleTime),
	)},
	{"weight", using(), always(then(halveWeight, moment), underWay, then(halveWeight, settleTime), then(resetWeight, settleTime).with(withReset))},
	{"force", using().from(fromPolicy), forcedOutage},
	{"force in a pair", using().from(fromPolicy).on(pair), forcedOutage},
	{"force and drain", using().from(fromPolicy), forcedDrain},
	{"force and drain in a pair", using().from(fromPolicy).on(pair), forcedDrain},
	{"keep", using(keepTwo).from(fromPolicy), always(
		then(drain, moment).on(1).with(withNeighbour), then(drain, moment).on(canary).with(byTag), underWay,
		then(maintain, moment).on(2), then(drain, settleTime).on(1).with(withNeighbour, withoutReserve),
		then(resume, 0).on(1).with(withNeighbour), then(resume, settleTime).on(canary),
	)},
	{"added server", using(slowStart, ownEntry, tunnelled).from(fromPolicy), always(
		then(addSpare, moment).with(withFullWeight), underWay, then(nothing, settleTime), then(removeSpare, moment), underWay, then(nothing, settleTime),
	)},
	{"removal", using(drainTime, ownTimes).from(fromPolicy), always(
		linger, then(deleteServer, moment), underWay, then(nothing, settleTime), then(restorePolicy, settleTime),
	)},
	{"absence", using().from(fromRegistry), func(r *rand.Rand) (all []step) {
		for _, command := range shuffled(r, drain, maintain, zeroWeight) {
			all = append(all,
				then(command, moment), then(registryOmits, moment), underWay, then(registryRecovers, noticeTime), then(resume, 0), then(resetWeight, moment),
			)
		}
		return append(all, then(nothing, settleTime))
	}},
	{"unhealthy arrivals", using().from(fromRegistry), always(
		then(registryForgets, moment), then(allFail, 0), then(registryRecovers, moment), underWay, then(nothing, settleTime), then(allRecover, settleTime),
	)},
	{"changed command", using().on(pair), always(
		then(halveWeight, moment), underWay, then(zeroWeight, settleTime), then(resetWeight, moment),
	)},
	{"yield", using(preferred).on(pair), always(
		then(yield, moment), underWay, then(nothing, settleTime), then(endYield, moment), underWay, then(nothing, settleTime),
	)},
	{"slow decision", needs{policy: alwaysDecides, topology: single}, outage},
	{"undelivered message", alone.from(fromRegistry), always(
		then(registryLeaves, longEnough), then(receiverLost, 0), then(allFail, noticeTime), then(registryRecovers, settleTime), underWay,
		then(allRecover, noticeTime), then(receiverFound, longestBackoff+settleTime),
	)},
	{"failing open", using(failOpen).from(fromPolicy), always(
		then(allFail, 0), then(serverHangs, settleTime), underWay, then(nothing, settleTime), then(allRecover, settleTime),
	)},
	{"many failures", using(maxChange), always(then(allFail, failTakes), underWay, then(nothing, settleTime), then(allRecover, settleTime))},
	{"one failure after another", using(maxChange).on(single).from(fromPolicy), always(
		then(serverRefuses, riseTakes).on(1), then(serverRefuses, time.Second).on(2), underWay, then(nothing, settleTime), then(allRecover, settleTime),
	)},
	{"lost registrations", using(maxChange).from(fromRegistry), func(r *rand.Rand) []step {
		return []step{
			then(pick(r, nothing, registrySlanders), 0), then(registryForgets, moment), underWay, then(nothing, settleTime), then(registryRecovers, settleTime),
		}
	}},
	{"stale registry", using().from(fromRegistry), always(
		then(allFail, noticeTime), then(registryLeaves, moment), underWay, then(allRecover, settleTime), then(registryRecovers, settleTime),
	)},
	{"failback", needs{policy: backupPolicy, servers: fromPolicy}, always(
		then(serverRefuses, longEnough).on(1), linger, then(serverRecovers, riseTakes).on(1), underWay, then(nothing, settleTime),
	)},
	{"full server", using(caches), always(then(serverFills, noticeTime), underWay, then(nothing, settleTime), then(serverRecovers, settleTime))},
	{"full primary", needs{isDatabase: true, topology: single}, always(then(serverFills, noticeTime).on(1), underWay, then(nothing, settleTime), then(allRecover, settleTime))},
	{"switchover", needs{isDatabase: true}, always(linger, then(switchover, time.Second), underWay, then(nothing, settleTime))},
	{"roll", using(patchJob).on(single), always(
		linger, step{action: runJob, job: patchJob, pause: longEnough}, underWay, then(nothing, 2*settleTime),
	)},
	{"rival rolls", alone, func(*rand.Rand) []step {
		// One attempt each second also meets the moments between two drains of the first roll.
		const attempts = 40
		return append(slices.Repeat([]step{then(runRoll, time.Second)}, attempts), then(nothing, 2*settleTime))
	}},
	{"crash after an update", using(patchJob).on(single), func(r *rand.Rand) []step {
		return []step{
			{action: runJob, job: patchJob, pause: settleTime}, then(pick(r, serverBoots, serverBoots, serverDies), 2*settleTime).on(1), then(allRecover, settleTime),
		}
	}},
	{"remedy in an outage", needs{policy: keepsOne, features: []feature{remedy}, topology: single}, always(
		then(repairsFail, 0), then(allFail, noticeTime), underWay, then(nothing, 2*settleTime), then(allRecover, settleTime),
	)},
	{"removal during a roll", using(patchJob, preferred).on(pair).from(fromPolicy), always(
		step{action: runJob, job: patchJob, pause: noticeTime}, then(deleteServer, moment).on(1), then(nothing, settleTime), then(restorePolicy, settleTime),
	)},
	{"return during a roll", alone, always(
		then(runRoll, moment), then(deleteServer, 0).on(1), then(restorePolicy, moment), underWay, then(nothing, 2*settleTime),
	)},
	{"remedy", using(remedy), always(then(repairsFail, 0), then(serverRefuses, 2*failTakes), underWay, then(nothing, 2*settleTime), then(allRecover, settleTime))},
	{"policy that ignores commands", needs{policy: ignoresMarks}, always(then(drain, moment), underWay, then(nothing, settleTime), then(resume, noticeTime))},
	{"suspicion", using(observed).from(fromPolicy), outage},
	{"hashing", using(hashed, firewallMark), outage},
	{"weight zero", needs{policy: webPolicies[2], features: []feature{datagrams, persistent}}, outage},
}

// interruptions returns one for each round of an episode. A restart and a reload are always among them.
func (s site) interruptions(r *rand.Rand) []action {
	others := []action{crash, reboot, reboot, rename}
	if s.hasRegistry {
		others = append(others, registryBlinks)
	}
	return shuffled(r, restart, reload, pick(r, others...))
}

func shuffled[T any](r *rand.Rand, all ...T) []T {
	all = slices.Clone(all)
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// draw plays the episode once for each interruption, and then takes a few steps of any kind.
func (e episode) draw(r *rand.Rand) scenario {
	const furtherSteps = 3
	s := scenario{site: e.needs.draw(r)}
	for _, f := range freeSettings {
		isPossible := !s.site.has(f) && !s.site.has(datagrams)
		if pick(r, false, false, false, false, isPossible) {
			s.site.features = append(s.site.features, f)
		}
	}
	for _, interruption := range s.site.interruptions(r) {
		s.addRound(r, e.steps(r), interruption)
	}
	s.steps = append(s.steps, drawSteps(r, s.site).steps[:furtherSteps]...)
	return s
}

// addRound adds the steps of an episode, on one director and for one server.
func (s *scenario) addRound(r *rand.Rand, steps []step, interruptions ...action) {
	director, n, owner := r.IntN(s.site.topology.size()), pick(r, listedServers...), pick(r, operator, deployTool)
	for _, next := range steps {
		if next.action == underWay.action {
			next.action = pick(r, interruptions...)
		}
		next.director, next.server, next.owner = director, cmp.Or(next.server, n), owner
		s.steps = append(s.steps, next)
	}
}

func (n needs) draw(r *rand.Rand) site {
	s := drawSite(r)
	s.topology = cmp.Or(n.topology, pick(r, single, single, single, s.topology))
	s.features, s.neededFeatures, s.isDatabase = slices.Clone(n.features), len(n.features), n.isDatabase
	if n.servers != anyOrigin {
		s.hasRegistry = n.servers == fromRegistry
	}
	switch {
	case n.isDatabase:
		s.policy = primaryPolicy
	case n.policy.lua != "":
		s.policy = n.policy
	default:
		s.policy = pick(r, webPolicies...)
	}
	return s
}

// policySites returns the sites whose choice of servers has a model, by name.
func policySites() map[string]needs {
	tiers := builtIn{noPolicy.lua, intent{isSelective: true, letsFinish: true, chooses: lastAsSpare}}
	all := map[string]needs{
		"tier":           {policy: tiers, features: []feature{listedTier}, servers: fromRegistry},
		"sorry_page":     using(sorryPage),
		"sorry_redirect": using(sorryURL),
	}
	for name, policy := range modelledPolicies {
		all[name] = needs{policy: policy, servers: fromPolicy, topology: single}
	}
	return all
}

// drawDecline returns a scenario in which the servers fail one by one, and then return one by one. A reboot ends it.
func (n needs) drawDecline(r *rand.Rand) scenario {
	s := scenario{site: n.draw(r)}
	// The first in line fail first and return last, because a preference shows only then.
	order := pick(r, []server{1, 2, 3}, []server{2, 1, 3})
	for _, a := range []action{serverRefuses, serverRecovers} {
		for _, next := range order {
			s.addRound(r, []step{then(a, noticeTime).on(next), underWay, then(nothing, settleTime)}, nothing, restart, reload)
		}
		order = []server{3, 2, 1}
	}
	s.addRound(r, []step{then(reboot, settleTime)})
	return s
}
