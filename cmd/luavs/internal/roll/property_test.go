//go:build !race || extended

package roll

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"luavs/cmd/luavs/internal/await"
	"luavs/engine"
	"luavs/engine/model"
)

var seeds = flag.Uint64("seeds", 2, "the number of random scenarios")

// mixed has a database in the place of DATABASE, and everything else that acts on servers.
const mixed = `
DATABASE
local web = virtual_server "10.0.0.1:8080" { name = "web", check = answers(), servers_from = registry() }
local vip = announce "10.0.0.1/32" { fit = function() return is_master() end }
window { name = "backup", cron = "*/7 * * * *", duration = "1m", maintenance = { "m4" } }
every("5s", function()
  local rs = web:find "m1"
  if rs and os.time() % 300 > 270 then rs:drain "report" elseif rs then rs:resume() end
end)
on("down", remedy {
  per = "machine", max = 2, within = "2m", retry = true, backoff = "20s",
  only_if = function() return vip.state == "master" end,
  function(ev) repair(number(ev.server)) end,
})
rolls("web", { service = web, keep = 1 })
rolls("pool", { service = pool, keep = 0 })
`

const (
	rounds, stepsPerRound = 3, 12

	slowStart    = 90 * time.Second            // longer than the grace of a remedy
	noticeWithin = 6 * time.Second             // the checks have seen a recovery by then
	unawareFor   = 2 * time.Minute             // a new master knows nothing of what the former one was starting
	settleWithin = rollTimeout + 7*time.Minute // for a grace, a window and a remedy that has given up
)

// A mix is a random sequence of events on a pair of directors.
type mix struct {
	*world
	random     *rand.Rand
	rolls      sync.WaitGroup
	isRolling  atomic.Bool
	movedAt    atomic.Int64 // the VIP, in Unix seconds
	maintained [machines + 1]atomic.Bool
}

// TestRepairsAndRollsDoNoHarm mixes remedies, both rolls, a primary that is switched, a window, a registry with health
// checks, reloads, restarts and failovers. No healthy server is repaired, no failed one is forgotten, a broken release
// reaches one server only, and nobody ends an operator's maintenance.
func TestRepairsAndRollsDoNoHarm(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			database := []string{byRegistry, byFunction, byRole}[seed%3]
			inWorld(t, 2, strings.Replace(mixed, "DATABASE", database, 1), func(w *world) {
				m := &mix{world: w, random: rand.New(rand.NewPCG(seed, 1))}
				w.repair = m.judgeRepair
				w.checkInRegistry(pick(m, 0, noticeWithin-2*time.Second), isFit)
				for range rounds {
					for range stepsPerRound {
						m.disturb()
					}
					m.settle()
				}
			})
		})
	}
}

func pick[T any](m *mix, choices ...T) T { return choices[m.random.IntN(len(choices))] }

func (m *mix) note(format string, args ...any) {
	m.Logf("%s %s", time.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

func (m *mix) anyMachine() int { return 1 + m.random.IntN(machines) }

func (m *mix) theMaster() (d *director) {
	m.locked(func() { d = m.directors[m.master] })
	return d
}

func (m *mix) judgeRepair(n int) {
	was := m.machine(n)
	m.note("machine %d is repaired; it is %s", n, was.condition)
	isUnaware := time.Since(time.Unix(m.movedAt.Load(), 0)) < unawareFor
	switch {
	case m.maintained[n].Load():
		m.Errorf("machine %d was repaired during its maintenance", n)
	case was.condition == healthy && time.Since(was.since) > noticeWithin, was.condition == starting && !isUnaware:
		m.Errorf("machine %d was repaired, although it has been %s for %v", n, was.condition, time.Since(was.since))
	case was.condition == crashed:
		m.restart(n, 5*time.Second)
	}
}

func (m *mix) disturb() {
	pick(m, m.crash, m.crash, m.roll, m.roll, m.toggleMaintenance, m.toggleListing, m.switchOver, m.reload, m.restartDaemon, m.moveVIP)()
	time.Sleep(pick(m, 3*time.Second, 12*time.Second, 40*time.Second))
	for _, d := range m.directors {
		for _, s := range m.serversOf(d) {
			if n := numberOf(s.Addr); m.maintained[n].Load() && !slices.Contains(s.owners(), model.OwnerOperator) {
				m.Errorf("machine %d has lost its maintenance on director %d", n, d.index)
			}
		}
	}
}

func (m *mix) serversOf(d *director) (all []Server) {
	status, err := d.Status(context.Background())
	if err != nil {
		m.Fatal(err)
	}
	for _, s := range await.Index(status) {
		all = append(all, Server{s})
	}
	return all
}

func (m *mix) crash() {
	if n := m.anyMachine(); m.machine(n).condition == healthy {
		m.note("machine %d crashes", n)
		m.set(n, crashed)
	}
}

func (m *mix) toggleMaintenance() {
	n := m.anyMachine()
	if m.machine(n).listing != active {
		return
	}
	o := engine.Order{Do: engine.DoMaintenance, Server: fmt.Sprint("m", n), OwnOnly: true}
	if m.maintained[n].Swap(false) {
		o.Do = engine.DoResume
	}
	m.note("%s of machine %d", o.Do, n)
	for _, d := range m.directors {
		d.mustOrder(o)
	}
	m.maintained[n].Store(o.Do == engine.DoMaintenance)
}

func (m *mix) toggleListing() {
	n := 1 + m.random.IntN(4)
	m.note("the registry changes machine %d, which was %s", n, m.machine(n).listing)
	if m.machine(n).listing == active {
		m.list(n, pick(m, critical, drained, unlisted))
		return
	}
	m.relist(n)
}

// relist has a machine boot, and register before it answers. A false alarm of the registry just ends.
func (m *mix) relist(n int) {
	if was := m.machine(n); was.condition != broken && was.listing != critical {
		m.restart(n, 20*time.Second)
	}
	m.list(n, active)
}

func (m *mix) reload() {
	d := pick(m, m.directors...)
	m.note("director %d reloads", d.index)
	d.reload()
}

func (m *mix) restartDaemon() {
	d := pick(m, m.directors...)
	m.note("director %d restarts", d.index)
	d.stop()
	d.start()
}

func (m *mix) moveVIP() {
	m.note("the VIP moves")
	m.movedAt.Store(time.Now().Unix())
	m.failOver()
}

// roll starts one of the two rolls in the background, unless one is running.
func (m *mix) roll() {
	service, isCommand, isBroken, takes := pick(m, "web", "pool"), pick(m, true, false), pick(m, true, false, false), pick(m, 5*time.Second, slowStart)
	if m.isRolling.Swap(true) {
		return
	}
	d := m.theMaster()
	m.note("director %d rolls %s (command: %v, broken: %v)", d.index, service, isCommand, isBroken)
	m.locked(func() {
		m.release = func(n int) {
			if isBroken {
				m.set(n, broken)
			} else {
				m.restart(n, takes)
			}
		}
	})
	m.rolls.Go(func() {
		defer m.isRolling.Store(false)
		var err error
		if isCommand {
			err = d.runCommand(Options{Service: service, Keep: "0"})
		} else {
			err = d.runJob(service)
		}
		updated := m.takeUpdated()
		m.note("the roll has updated %q: %v", updated, err)
		if isBroken && strings.Contains(updated, " ") {
			m.Errorf("a broken release reached the machines %s", updated)
		}
	})
}

// settle ends all that keeps a remedy from helping. Each machine that is not in maintenance must then recover.
func (m *mix) settle() {
	m.rolls.Wait()
	time.Sleep(slowStart)
	m.note("all is left to the remedy")
	for n := 1; n <= machines; n++ {
		if m.machine(n).condition == broken {
			m.set(n, crashed)
		}
		if m.machine(n).listing != active {
			m.relist(n)
		}
	}
	time.Sleep(noticeWithin)
	for _, d := range m.directors {
		for _, s := range m.serversOf(d) {
			d.mustOrder(engine.Order{Do: engine.DoResume, Server: s.Addr, Owner: Stopped, Repeat: true})
		}
	}
	deadline := time.Now().Add(settleWithin)
	for len(m.forgotten()) > 0 && time.Now().Before(deadline) {
		time.Sleep(20 * time.Second)
	}
	if forgotten := m.forgotten(); len(forgotten) > 0 {
		m.Errorf("not recovered: %q", forgotten)
	}
}

func (m *mix) forgotten() (all []string) {
	for _, s := range m.serversOf(m.theMaster()) {
		n := numberOf(s.Addr)
		if now := m.machine(n); !m.maintained[n].Load() && (now.condition != healthy || !s.Serving && !s.Standby) {
			all = append(all, fmt.Sprintf("%v is %s, and shown as %s: %s", s, now.condition, s.StateText(), s.Reason))
		}
	}
	return all
}
