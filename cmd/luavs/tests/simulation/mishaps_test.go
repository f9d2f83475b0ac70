package simulation

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"luavs/engine/control/request"
	"luavs/engine/model/problem"
)

// A mishap is a lasting fault that strikes a healthy site. All rules apply meanwhile, and its problem must be reported,
// and resolved afterwards.
type mishap struct {
	what    string
	problem problem.Name // It is empty if nothing needs attention.
	needs   needs

	// lua is in the policy while the mishap lasts.
	lua string

	// strike begins the mishap on a director, and returns the function that ends it. It may be nil.
	strike func(*director) (end func())

	// lasts is how much longer than usual it takes to be reported.
	lasts time.Duration
}

const mishapStrikes action = "A mishap strikes lb1:"

// A flaw is something that is wrong with one director.
type flaw int

const (
	noFlaw flaw = iota
	lacksToken
	lacksSecret
	lacksInput    // The function input of its policy returns false.
	lacksNetwork  // No server responds to it.
	lacksRoute    // The server singledOut does not respond to it.
	rejectsAdding // Its kernel accepts no new server.
	seesDegraded  // The server singledOut says that it is overloaded.
	seesOldCertificate
	seesPrimaries // Every server says that it is the primary.
)

var (
	alone           = using().on(single).from(fromPolicy)
	fallibleDecider = builtIn{lua: `{ every = "10s", decide = function(vs) assert(input()) return vs:up() end }`}
)

const neighbour = `virtual_server "10.0.0.1:81" { real_server "192.168.2.1:81", `

var mishaps = []mishap{
	{what: "a boot lacks the token", problem: problem.CheckBroken, needs: using(checkToken).on(single), strike: bootWith(lacksToken)},
	// The problem is found after 11 or 16 seconds, by the phase of the checks, and a backup reports it a minute later.
	// The next row requires that the same boot raises another alert within the usual time.
	{
		what: "the preferred director boots without the token", problem: problem.CheckBroken,
		needs: using(checkToken, preferred).on(pair), strike: bootWith(lacksToken), lasts: noticeTime,
	},
	{what: "a boot without the token makes a director ineligible", problem: problem.VIPUnfit, needs: using(checkToken, preferred).on(pair), strike: bootWith(lacksToken)},
	{
		what: "the master loses its servers, and another virtual server is down everywhere", problem: problem.VIPUnfit,
		needs: using(brokenNeighbour, preferred).on(pair).from(fromPolicy), strike: cutOffFromServers,
	},
	{what: "a boot lacks the secret", problem: problem.PeerUnreachable, needs: using(preferred).on(pair), strike: bootWith(lacksSecret)},
	{what: "a boot lacks the sorry page", problem: problem.PolicyRejected, needs: using(sorryPage), strike: bootWithoutPage},
	{what: "a boot finds the saved state damaged", problem: problem.StateLost, needs: alone, strike: bootWithDamagedState},
	{what: "the token is deleted", problem: problem.CheckBroken, needs: using(checkToken).on(single), strike: suffer(lacksToken)},
	// The problem needs several runs of the check, and a backup reports it a minute after that.
	{what: "one of a pair loses the token", problem: problem.CheckBroken, needs: using(checkToken).on(pair), strike: suffer(lacksToken), lasts: noticeTime},
	{what: "one of a cluster loses the token", problem: problem.ClusterDisagrees, needs: using(checkToken).on(inCluster), strike: suffer(lacksToken)},
	{what: "the policy gets an error", problem: problem.PolicyRejected, lua: `error "a typo"`},

	{what: "the tracked service fails", problem: problem.VIPUnfit, needs: using(tracked, preferred).on(pair), strike: suffer(lacksInput)},
	{what: "the tracked service fails everywhere", problem: problem.NoMaster, needs: using(tracked).on(pair), strike: everywhere(suffer(lacksInput))},
	{what: "the power of the master fails", problem: problem.PeerGone, needs: using(preferred).on(pair), strike: leave((*director).losePower)},
	{what: "the power fails", problem: problem.DirectorGone, needs: using().on(inCluster), strike: leave((*director).losePower), lasts: time.Minute},
	{what: "the daemon stays stopped", problem: problem.DirectorStopped, needs: using().on(pair), strike: leave((*director).stop), lasts: 15 * time.Minute},
	{what: "the route to a server fails", problem: problem.ClusterDisagrees, needs: alone.on(inCluster), strike: suffer(lacksRoute)},
	{what: "only the others reach the servers", problem: problem.CutOff, needs: alone.on(inCluster), strike: suffer(lacksNetwork)},
	{what: "no server responds", problem: problem.Isolated, needs: alone, strike: suffer(lacksNetwork), lua: `isolation { services = 1, hold = "5m" }`},
	{what: "the backup alone loses a server", problem: problem.ServerDown, needs: using(preferred).on(pair).from(fromPolicy), strike: hideFromBackup},
	{what: "the master loses its notifier, and a server fails", problem: problem.ServerDown, needs: using(preferred).on(pair), strike: dropNotifier},

	{what: "a server is overloaded", problem: problem.ServerDegraded, needs: alone, strike: suffer(seesDegraded)},
	{what: "all servers claim to be the primary", problem: problem.SplitBrain, needs: needs{isDatabase: true}, strike: everywhere(suffer(seesPrimaries))},
	{what: "a server flaps", problem: problem.ServerFlapping, needs: alone, strike: flap},
	{what: "the registry lists nothing", problem: problem.SourceFailed, needs: using().from(fromRegistry), strike: emptyRegistry},
	{what: "the policy function fails", problem: problem.DecisionFailed, needs: needs{policy: fallibleDecider}, strike: suffer(lacksInput)},
	{what: "another program keeps changing the table", problem: problem.ServiceContested, needs: alone, strike: contest},
	{what: "the checks queue", problem: problem.ChecksLate, needs: alone, lua: `probes { at_once = 1 }`, strike: slowDownServers},
	{
		what: "the policy leaks memory", problem: problem.PolicyRestarted, needs: alone,
		lua: `limits { memory = "4MB" } local leak = {} every("1s", function() leak[#leak + 1] = ("x"):rep(100000) end)`,
	},
	{what: "slow servers replace all others", needs: alone, strike: replaceServers(noFlaw)},
	{what: "the kernel rejects the servers that replace all others", problem: problem.KernelRejected, needs: alone, strike: replaceServers(rejectsAdding)},
	{what: "the kernel rejects a server that recovers", problem: problem.KernelRejected, needs: alone, strike: rejectRecovery},

	// These concern other parts of the policy, and must leave the virtual server alone.
	{what: "a job fails", problem: problem.JobFailed, needs: alone, lua: `every("20s", function() error "no luck" end)`},
	{what: "an alert fires", problem: problem.AlertFiring, needs: alone, lua: `alert "queue" { function() return true end }`},
	{what: "a handler fails", problem: problem.FunctionFailed, needs: alone, lua: `on("reload", function() error "no luck" end)`},
	{
		what: "a task drains a server and fails", problem: problem.ServerLeftOut, needs: alone,
		lua: `local other = ` + neighbour + `real_server "192.168.2.2:80" }
			every("5s", function() local _ = wait(spawn(function() other.servers[1]:drain() sleep(1) error "no luck" end)) end)`,
	},
	{what: "followed data is invalid", problem: problem.DataStale, needs: alone, lua: `data.follow "sites" { url = "http://inventory.test/" }`},
	{
		what: "another program has the service", problem: problem.ServiceForeign, needs: alone,
		lua: `virtual_server "10.99.0.1:80" { existing = "refuse", real_server "192.168.2.1:80" }`,
	},
	{
		what: "a monitor has only standbys", problem: problem.RoleMissing, needs: alone,
		lua: `monitor "replicas" { check = check.redis { role = "master" }, real_server "192.168.2.1:6379" }`,
	},
	{
		what: "a certificate is about to expire", problem: problem.CertificateExpiring, needs: alone, strike: suffer(seesOldCertificate),
		lua: neighbour + `check = check.tls { warn_before = "14d" } }`,
	},
	{what: "an added server no longer fits", problem: problem.ServerIgnored, needs: alone, lua: neighbour + "}", strike: addMisfit},
	{
		what: "a rare check fails once", problem: problem.FailureUnconfirmed, needs: alone, strike: suffer(lacksInput), lasts: 5 * time.Minute,
		lua: neighbour + `check = check.lua { every = "5m", function() return input() end } }`,
	},
	{
		what: "a tracked check with a weight fails", problem: problem.TrackFailed, needs: alone.on(pair), strike: suffer(lacksInput),
		lua: otherVRRP + `addresses = { "10.0.0.7" }, track = { { check.lua { function() return input() end }, weight = -10 } } }`,
	},
	{
		what: "the directors differ in their addresses", problem: problem.VIPFault, needs: alone.on(pair),
		lua: otherVRRP + `addresses = { "10.0.0.7", director == "lb1" and "10.0.0.8" or nil } }`,
	},
}

const otherVRRP = `vrrp "other" { interface = "lan", id = 52, peers = { "10.0.0.2", "10.0.0.3" }, `

func (m *mishap) draw(r *rand.Rand) scenario {
	return scenario{m.needs.draw(r), []step{{action: mishapStrikes, mishap: m}}}
}

// endure lets a mishap strike, judges the site, and ends the mishap.
func (w *world) endure(m *mishap, d *director) {
	w.locked(func() {
		w.mishap, w.receiver.provoked = m, m.problem
		w.outcome.reached.addFields(m.lua)
	})
	if m.lua != "" {
		w.appendToPolicies(m.lua)
		defer w.appendToPolicies("")
	}
	if m.strike != nil {
		end := m.strike(d)
		defer end()
	}
	w.pass(settleTime + m.lasts)
	w.judge()
	w.locked(func() { w.mishap = nil })
}

// appendToPolicies edits the files, and waits until the directors have noticed that.
func (w *world) appendToPolicies(lua string) {
	for _, d := range w.directors {
		d.appendix = fmt.Sprintf("local director = %q\n%s\n", d.name, lua)
		d.writePolicy()
	}
	w.pass(noticeTime)
}

func (d *director) setFlaw(f flaw) {
	d.world.locked(func() { d.flaw = f })
	d.writeFiles()
}

func suffer(f flaw) func(*director) func() {
	return func(d *director) func() {
		d.setFlaw(f)
		return func() { d.setFlaw(noFlaw) }
	}
}

func bootWith(f flaw) func(*director) func() {
	return func(d *director) func() {
		d.losePower()
		d.world.pass(bootTakes)
		end := suffer(f)(d)
		d.start()
		return end
	}
}

func everywhere(strike func(*director) func()) func(*director) func() {
	return func(first *director) func() {
		var ends []func()
		for _, d := range first.world.directors {
			ends = append(ends, strike(d))
		}
		return func() {
			for _, end := range ends {
				end()
			}
		}
	}
}

func leave(how func(*director)) func(*director) func() {
	return func(d *director) func() {
		how(d)
		return d.start
	}
}

func bootWithoutPage(d *director) func() {
	d.losePower()
	must(os.Remove(d.path(pageFile)))
	d.start()
	return d.writeFiles
}

func bootWithDamagedState(d *director) func() {
	d.losePower()
	must(os.WriteFile(filepath.Join(d.stateDir(), "state.db"), []byte("damaged"), 0o600))
	d.start()
	return func() { must(os.RemoveAll(filepath.Join(d.stateDir(), "lost"))) }
}

func cutOffFromServers(d *director) func() {
	d.world.locked(d.world.touchAll)
	return suffer(lacksNetwork)(d)
}

func hideFromBackup(d *director) func() {
	w := d.world
	w.locked(func() { w.isTouched[singledOut] = true })
	return suffer(lacksRoute)(w.directors[1])
}

// dropNotifier lets the master crash, so that it cannot tell its peer that its notifier is gone.
func dropNotifier(d *director) func() {
	d.kill()
	d.lacksNotifier = true
	d.writePolicy()
	d.start()
	d.world.take(step{action: serverRefuses, server: singledOut})
	return func() {
		d.lacksNotifier = false
		d.writePolicy()
	}
}

func flap(d *director) func() {
	const outages, remembered = 5, 5 * time.Minute
	w := d.world
	for range outages {
		for _, a := range []action{serverRefuses, serverRecovers} {
			w.take(step{action: a, server: singledOut})
			w.pass(failTakes)
		}
	}
	return func() { w.pass(remembered) }
}

func emptyRegistry(d *director) func() {
	w := d.world
	w.locked(func() { w.registry.isEmpty = true })
	return func() { w.locked(func() { w.registry.isEmpty = false }) }
}

func contest(d *director) func() {
	const changes = 6
	for range changes {
		d.world.locked(d.kernel.scramble)
		d.world.pass(resyncEvery)
	}
	return func() { d.world.pass(time.Minute) }
}

// slowDownServers makes each response take almost as long as the checks allow.
func slowDownServers(d *director) func() {
	w := d.world
	w.locked(func() { w.responseTakes = 1900 * time.Millisecond })
	return func() { w.locked(func() { w.responseTakes = 0 }) }
}

// addMisfit adds a server with another port to the neighbour, and then switches that to direct routing.
func addMisfit(d *director) func() {
	_, err := client{d}.Command(d.ctx, request.Command{Do: request.DoAdd, Service: "10.0.0.1:81", Server: "192.168.2.2:8081"})
	must(err)
	d.world.appendToPolicies(neighbour + `forward = "dr" }`)
	return func() {}
}

// replaceServers reduces the policy to one server, and then replaces that. Clients must be served throughout.
func replaceServers(f flaw) func(*director) func() {
	return func(d *director) func() {
		w := d.world
		w.locked(func() {
			w.touchAll()
			w.mustServe = true
		})
		slowDownServers(d)
		d.edit(listedServers[:1])
		w.pass(noticeTime)
		end := suffer(f)(d)
		d.edit(listedServers[1:])
		w.sample(d)
		return end
	}
}

// rejectRecovery keeps a server from returning, and lets another one fail meanwhile.
func rejectRecovery(d *director) func() {
	w := d.world
	w.take(step{action: serverRefuses, server: 1})
	w.pass(noticeTime)
	end := suffer(rejectsAdding)(d)
	w.take(step{action: serverRecovers, server: 1})
	w.pass(noticeTime)
	w.take(step{action: serverRefuses, server: 2})
	return end
}
