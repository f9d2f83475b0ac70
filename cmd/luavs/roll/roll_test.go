package roll

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/engine/control/request"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// The virtual servers of the scenarios. Machine 6 is a replica of 5.
const (
	declared   = `local pool = virtual_server "10.0.0.1:80" { name = "pool", check = answers(), server(1), server(2), server(3), server(4) }`
	discovered = `local pool = virtual_server "10.0.0.1:80" { name = "pool", check = answers(), servers_from = registry() }`
	byRole     = `local pool = virtual_server "10.0.0.1:80" { name = "pool", check = is_primary(), policy = policy.primary {}, server(5), server(6) }`
	byFunction = `local pool = virtual_server "10.0.0.1:80" { name = "pool", server(5), server(6),
  check = { answers(), checked(function(rs) return probe(number(rs)) == "up" end) },
  policy = policy.primary { standby = function(rs) return rs.checks[1].state == "up" end } }`
	withBackup = `local pool = virtual_server "10.0.0.1:80" { name = "pool", check = answers(), policy = policy.primary { roles = false }, server(1), server(2) }`

	withReads = byRole + `
local reads = virtual_server "10.0.0.2:80" { name = "reads", check = answers(), server(5, 81), server(6, 81) }`
	ofReaders = `local writes = virtual_server "10.0.0.2:80" { name = "writes", check = answers(), server(1, 81) }
local pool = virtual_server "10.0.0.1:80" { name = "pool", server(1), server(2), server(3),
  check = checked(function(rs) return number(rs) == 1 and "standby" or probe(number(rs)) ~= "down" end) }`

	ofAPair    = "\n" + `announce "10.0.0.1/32" { fit = function() return is_master() end }`
	withRemedy = "\n" + `on("down", remedy { function(ev) repair(number(ev.server)) end })`
)

// slowToFall goes on naming a dead replica a standby for ten seconds.
var slowToFall = strings.Replace(byFunction, "answers()",
	`check.lua { every = "2s", fall = 6, function(rs) return probe(number(rs)) ~= "down" end }`, 1)

// A scenario holds for luavs roll and for the roll of a policy.
type scenario struct {
	policy  string
	keep    string
	delay   time.Duration
	also    string // for the job; the command finds such virtual servers itself
	isLocal bool
	before  func(*world)
	release func(w *world, n int) // what the update does to a machine; it begins when the command does

	updated string // the machines that get the release
	fails   string // a regular expression for the error; empty: the roll succeeds

	retried, retryFails string // the same for a second roll with that release, if either is set
	isRefused           bool   // the command fails at once, and the job does nothing
	isPutBack           bool   // no server stays drained
}

func restarts(takes time.Duration) func(*world, int) {
	return func(w *world, n int) { w.restart(n, takes) }
}

func breaks(w *world, n int) { w.set(n, broken) }

// listedAs is a good release during which the registry says something else, until after the command has ended.
func listedAs(l listing, lasts time.Duration) func(*world, int) {
	return func(w *world, n int) {
		w.restart(n, 5*time.Second)
		w.list(n, l)
		w.after(lasts, func() { w.list(n, active) })
	}
}

// crashes is a release that passes its checks at first. The registry notices before they do.
func crashes(l listing) func(*world, int) {
	return func(w *world, n int) {
		w.after(updateTakes+20*time.Second, func() { w.list(n, l) })
		w.after(updateTakes+22*time.Second, func() { w.set(n, broken) })
	}
}

// during has something happen while a machine is updated.
func during(machine int, f func(*world)) func(*world, int) {
	return func(w *world, n int) {
		if n == machine {
			w.after(0, func() { f(w) })
		}
	}
}

func breaksAs(l listing) func(*world, int) {
	return func(w *world, n int) {
		w.set(n, broken)
		w.list(n, l)
	}
}

var scenarios = map[string]scenario{
	"a good release":   {policy: declared, release: restarts(20 * time.Second), updated: "1 2 3 4"},
	"a broken release": {policy: declared, release: breaks, updated: "1", fails: "did not come back.*refused", retried: "1", retryFails: "did not come back"},
	"a dead server goes first": {
		policy: declared, before: func(w *world) { w.set(3, crashed) }, release: restarts(time.Second), updated: "3 1 2 4",
	},
	"a remedy leaves a slow server to the roll": {policy: declared + withRemedy, release: restarts(150 * time.Second), updated: "1 2 3 4"},

	"the registry lags":                  {policy: discovered, release: listedAs(critical, 30*time.Second), updated: "1 2 3 4"},
	"a server registers again later":     {policy: discovered, release: listedAs(unlisted, 30*time.Second), updated: "1 2 3 4"},
	"a server registers again early":     {policy: discovered, release: listedAs(unlisted, 6*time.Second), updated: "1 2 3 4"},
	"the registry marks a broken one":    {policy: discovered, release: breaksAs(critical), updated: "1", fails: "did not come back", retried: "1", retryFails: "did not come back"},
	"the registry drops a broken one":    {policy: discovered, release: breaksAs(unlisted), updated: "1", fails: "does not list it", retryFails: "no longer lists"},
	"the registry marks a crashed one":   {policy: discovered, delay: time.Minute, release: crashes(critical), updated: "1", fails: "m1.* went down after its update: .* lists it as failing"},
	"the registry drains a crashed one":  {policy: discovered, delay: time.Minute, release: crashes(drained), updated: "1", fails: "m1.* was taken out after its update, by source"},
	"the registry drains it meanwhile":   {policy: discovered, release: listedAs(drained, 30*time.Second), updated: "1 2 3 4"},
	"the registry drops a crashed one":   {policy: discovered, delay: time.Minute, release: crashes(unlisted), updated: "1", fails: "m1.* was dropped by its source"},
	"a server that its source drains":    {policy: discovered, before: func(w *world) { w.list(2, drained) }, updated: "1 3 4"},
	"a critical server goes first":       {policy: discovered, before: func(w *world) { w.list(2, critical) }, release: listedAs(active, 0), updated: "2 1 3 4"},
	"a crash during the delay":           {policy: declared, delay: time.Minute, release: crashes(active), updated: "1", fails: "m1.* went down after its update: connection refused"},
	"a crash during the next update":     {policy: declared, release: during(2, func(w *world) { w.set(1, crashed) }), updated: "1 2", fails: "m1.* went down after its update"},
	"a crash during the last update":     {policy: declared, release: during(4, func(w *world) { w.set(1, crashed) }), updated: "1 2 3 4", fails: "m1.* went down after its update"},
	"a crash from which it has returned": {policy: declared, release: during(2, func(w *world) { w.restart(1, 6*time.Second) }), updated: "1 2", fails: "m1.* for a while after its update"},
	"an operator takes an updated one out": {
		policy: declared, updated: "1 2", fails: "m1.* was taken out after its update, by operator",
		release: during(2, func(w *world) { w.directors[0].mustCommand(request.Command{Do: request.DoMaintenance, Server: "m1"}) }),
	},
	"the drain of a broken one has ended early": {
		policy: declared, updated: "1", fails: "did not come back",
		release: during(1, func(w *world) {
			w.directors[0].mustCommand(request.Command{Do: request.DoResume, Server: "m1"})
			breaksLate(w, 1)
		}),
	},
	"the drain of a good one has ended early": {
		policy: declared, updated: "1 2 3 4",
		release: during(1, func(w *world) { w.directors[0].mustCommand(request.Command{Do: request.DoResume, Server: "m1"}) }),
	},
	"others die during the drain": {policy: declared, before: dieDuringDrain, fails: "1 of 4 servers in rotation.*keep is 2", isPutBack: true},
	"a percentage does not shrink": {
		policy: discovered, updated: "1", fails: "m2.* could not be drained.*keep is 2",
		release: during(1, func(w *world) { w.list(3, unlisted); w.list(4, unlisted) }),
	},

	"a replica goes first":            {policy: byRole + withRemedy, keep: "0", release: restarts(20 * time.Second), updated: "6 5"},
	"so does one of a function":       {policy: byFunction + withRemedy, keep: "0", release: restarts(20 * time.Second), updated: "6 5"},
	"so does an idle backup":          {policy: withBackup, keep: "0", release: restarts(20 * time.Second), updated: "2 1"},
	"a release breaks the replica":    {policy: byRole, keep: "0", release: breaksLate, updated: "6", fails: "did not come back"},
	"or that of a function":           {policy: slowToFall, keep: "0", release: breaksLate, updated: "6", fails: "did not come back"},
	"a replica follows its primary":   {policy: byRole + withRemedy, keep: "0", release: during(5, func(w *world) { w.restart(6, 30*time.Second) }), updated: "6 5"},
	"also in a read VIP":              {policy: withReads, also: "reads", keep: "0", release: during(5, func(w *world) { w.restart(6, 30*time.Second) }), updated: "6 5"},
	"a primary is last in a read VIP": {policy: ofReaders, also: "writes", keep: "0", updated: "2 3 1"},
	"a replica does not follow it":    {policy: byRole, keep: "0", release: during(5, func(w *world) { w.set(6, broken) }), updated: "6 5", fails: "a replica did not recover"},

	"on the master":        {policy: declared + ofAPair, updated: "1 2 3 4"},
	"on the backup":        {policy: declared + ofAPair, before: (*world).failOver, isRefused: true, fails: "backup of announce 10.0.0.1/32.*\n.*--local"},
	"on the backup anyway": {policy: declared + ofAPair, before: (*world).failOver, isLocal: true, updated: "1 2 3 4"},
	"the VIP moves":        {policy: declared + ofAPair, release: during(2, (*world).failOver), updated: "1 2", fails: "backup of announce"},
}

// connect sets how many clients the first machine has.
func (w *world) connect(clients uint32) {
	pool := ipvs.AddrKey(ipvs.TCP, netip.MustParseAddrPort("10.0.0.1:80"))
	if err := w.directors[0].kernel.SetConnections(pool, netip.MustParseAddrPort("192.168.0.1:80"), clients, 0); err != nil {
		w.Error(err)
	}
}

// dieDuringDrain has a client hold up the drain of the first machine, while two others crash.
func dieDuringDrain(w *world) {
	w.connect(1)
	w.after(20*time.Second, func() { w.set(2, crashed); w.set(3, crashed) })
	w.after(40*time.Second, func() { w.connect(0) })
}

// breaksLate stops a machine just before the command ends, so that its checks have not noticed yet.
func breaksLate(w *world, n int) {
	w.after(updateTakes-time.Millisecond, func() { w.set(n, broken) })
}

func TestBothRolls(t *testing.T) {
	servertest.Slow(t)
	for name, s := range scenarios {
		t.Run("command/"+name, func(t *testing.T) {
			s.play(t, func(d *director) error {
				return d.runCommand(Options{Service: "pool", Keep: s.keep, Delay: s.delay, Local: s.isLocal})
			})
		})
		t.Run("job/"+name, func(t *testing.T) {
			if s.isRefused {
				s.fails = ""
			}
			s.play(t, func(d *director) error { return d.runJob("update") })
		})
	}
}

func (s scenario) play(t *testing.T, roll func(*director) error) {
	job := fmt.Sprintf("\nrolls('update', { service = pool, also = { %s }, keep = %q, delay = %q, anywhere = %v })",
		s.also, cmp.Or(s.keep, "50%"), s.delay, s.isLocal)
	inWorld(t, 1, s.policy+job, func(w *world) {
		w.repair = func(n int) { w.Errorf("machine %d got a remedy", n) }
		if s.release != nil {
			w.release = func(n int) { s.release(w, n) }
		}
		if s.before != nil {
			s.before(w)
			time.Sleep(15 * time.Second)
		}
		w.expectRoll(roll(w.directors[0]), s.updated, s.fails)
		if s.isPutBack {
			w.expectNoAdminStates()
		}
		if s.retried != "" || s.retryFails != "" {
			w.expectRoll(roll(w.directors[0]), s.retried, s.retryFails)
		}
	})
}

func (w *world) expectNoAdminStates() {
	all, err := w.directors[0].Status(w.Context())
	if err != nil {
		w.Fatal(err)
	}
	for _, s := range all.Policies[0].Services[0].Servers {
		if s.AdminState != nil {
			w.Errorf("%s is kept out by %s", s.Name, s.AdminState.Owner)
		}
	}
}

func (w *world) expectRoll(err error, updated, fails string) {
	w.Helper()
	if got := w.takeUpdated(); got != updated {
		w.Errorf("the release reached %q, want %q", got, updated)
	}
	if (err != nil) != (fails != "") || err != nil && !regexp.MustCompile(fails).MatchString(err.Error()) {
		w.Errorf("got the error %v, want %q", err, fails)
	}
}

func TestARollWaitsForSlowStart(t *testing.T) {
	// The slow start is longer than the timeout of the roll.
	policy := strings.Replace(declared, "check =", `scheduler = "wrr", slow_start = "4m", check =`, 1) + `
on("start", function() for _, rs in ipairs(pool.servers) do rs.weight = 100 end end)
rolls("update", { service = pool })`
	for name, roll := range map[string]func(*director) error{
		"command": func(d *director) error { return d.runCommand(Options{Service: "pool"}) },
		"job":     func(d *director) error { return d.runJob("update") },
	} {
		inWorld(t, 1, policy, func(w *world) {
			var full []int
			w.release = func(n int) {
				w.restart(n, 20*time.Second)
				table, _ := w.directors[0].kernel.Table()
				full = append(full, len(slices.DeleteFunc(table[0].Destinations, func(d ipvs.DestinationEntry) bool { return d.Weight < 100 })))
			}
			w.expectRoll(roll(w.directors[0]), "1 2 3 4", "")
			if want := []int{3, 2, 2, 2}; !slices.Equal(full, want) {
				t.Errorf("%s: %v servers had their full weight during the updates, want %v", name, full, want)
			}
		})
	}
}

func TestAServerThatARollHasNotTouchedReturns(t *testing.T) {
	const job = `cron("0 3 1 12 *", { name = "update", timeout = "1m" }, roll { service = pool, keep = 0, function(rs) update(number(rs)) end })`
	for name, c := range map[string]struct {
		roll  func(*director) error
		fails string
	}{
		"the drain times out": {func(d *director) error { return d.runCommand(Options{Service: "pool", Keep: "0"}) }, "did not drain.*have not closed\n.*--deadline"},
		"one drain of a batch times out": {func(d *director) error {
			return d.runCommand(Options{Service: "pool", Keep: "0", Batch: 2})
		}, `^[^,]*192\.168\.0\.1:80[^,]* did not drain`},
		"the command is interrupted": {func(d *director) error {
			ctx, interrupt := context.WithCancel(context.Background())
			d.world.after(time.Minute, interrupt)
			return Run(ctx, d, Options{Service: "pool", Batch: 2, Timeout: rollTimeout, Progress: io.Discard})
		}, "did not drain.*canceled"},
		"the job is cancelled": {func(d *director) error { return d.runJob("update") }, "."},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, declared+"\n"+job, func(w *world) {
				w.connect(1)
				time.Sleep(15 * time.Second)
				w.expectRoll(c.roll(w.directors[0]), "", c.fails)
				time.Sleep(5 * time.Second)
				w.expectNoAdminStates()
			})
		})
	}
}

func TestARollGoesOnWithoutALostServerOnceItIsResumed(t *testing.T) {
	inWorld(t, 1, discovered, func(w *world) {
		d, o := w.directors[0], Options{Service: "pool"}
		w.release = func(n int) { breaksAs(unlisted)(w, n) }
		w.expectRoll(d.runCommand(o), "1", "luavs resume --owner stopped-roll 192.168.0.1:80")
		d.mustCommand(request.Command{Do: request.DoResume, Server: "192.168.0.1:80", Owner: Stopped})
		w.release = func(int) {}
		w.expectRoll(d.runCommand(o), "2 3 4", "")
	})
}

func TestARollOutlastsRestartsOfTheDaemon(t *testing.T) {
	for name, reboots := range map[string]bool{"with its table": false, "with an empty table": true} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 1, discovered, func(w *world) {
				d := w.directors[0]
				w.release = func(int) {
					d.stop()
					if reboots {
						d.kernel.Flush()
					}
					d.start()
				}
				w.expectRoll(d.runCommand(Options{Service: "pool"}), "1 2 3 4", "")
			})
		})
	}
}

func TestAResumeThatOverridesASourceSaysSo(t *testing.T) {
	inWorld(t, 1, discovered, func(w *world) {
		w.list(1, drained)
		time.Sleep(5 * time.Second)
		d := w.directors[0]
		d.mustCommand(request.Command{Do: request.DoDrain, Server: "m1"})
		for _, overrides := range []bool{false, true} {
			changed, err := d.Command(w.Context(), request.Command{Do: request.DoResume, Server: "m1"})
			if err != nil || strings.HasPrefix(changed[0].Warning, "this overrides lua") != overrides {
				w.Errorf("got %+v, %v; want a warning: %v", changed, err, overrides)
			}
		}
	})
}
