package watch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"luavs/cmd/luavs/doctor"
	"luavs/engine/model/problem"
	"luavs/engine/status"
	"luavs/internal/testkit/servertest"
	"luavs/ipvs"
)

// An alarm is the worst that a watcher reports.
type alarm int

const (
	quiet alarm = iota
	warns
	pages
)

// alarms runs a farm for some time, and returns the alarm after each round.
func (f *farm) alarms(span time.Duration, isIncident bool) (all []alarm) {
	for range span / interval {
		f.step(isIncident)
		switch {
		case len(f.watcher.Diagnosis().Findings) > 0:
			all = append(all, pages)
		case len(f.watcher.Problems()) > 0:
			all = append(all, warns)
		default:
			all = append(all, quiet)
		}
	}
	return all
}

func public(c course) crowd     { return crowd{addresses: 250, every: 1, course: c} }
func regulars(c course) crowd   { return crowd{addresses: 41, every: 1, course: c} }
func few(n int, c course) crowd { return crowd{addresses: n, every: 3, course: c} }

func strangers(n int, c course) crowd { return crowd{addresses: n, every: 1, course: c, isNew: true} }

func strays(every int, c course) crowd {
	return crowd{addresses: 250, every: every, course: c, isNew: true}
}

// scanners leave a handshake unfinished, and are then served.
func scanners(every int) []crowd {
	fetches := strays(every, served)
	fetches.isSame = true
	return []crowd{strays(every, forged), fetches}
}

var monitor = crowd{addresses: 1, every: 2, course: served}

func TestFailuresAreWeighedAgainstSuccesses(t *testing.T) {
	servertest.Slow(t)
	// An alert needs some more seconds to reach a pager within a minute.
	const deadline = 45 * time.Second
	rareClients := crowd{addresses: 6, every: 13, course: served}
	for _, c := range []struct {
		name    string
		crowds  []crowd
		nat, dr alarm
	}{
		{"healthy", []crowd{public(served)}, quiet, quiet},
		{"servers close with a reset", []crowd{public(servedToReset)}, quiet, quiet},
		{"two banned", []crowd{public(served), strangers(2, ignored)}, quiet, quiet},
		{"six banned", []crowd{public(served), strangers(6, ignored)}, quiet, quiet},
		{"four banned on a quiet site", []crowd{{addresses: 9, every: 7, course: served}, strangers(4, ignored)}, quiet, quiet},
		{"two banned on a quiet site", []crowd{rareClients, strangers(2, ignored)}, quiet, quiet},
		{"which closes with a reset", []crowd{{addresses: 6, every: 13, course: servedToReset}, strangers(2, ignored)}, quiet, quiet},
		{"two former clients banned", []crowd{rareClients, few(2, ignored)}, quiet, quiet},
		{"a scan of a quiet site", []crowd{rareClients, strangers(20, scanning)}, quiet, quiet},
		{"a scan and two banned", []crowd{public(served), strangers(250, scanning), strangers(2, ignored)}, quiet, quiet},
		{"half-open checks of idle proxies", []crowd{few(2, scanning)}, quiet, quiet},
		{"stray SYNs on an idle site", []crowd{strays(15, forged)}, quiet, quiet},
		{"more on a quiet site", []crowd{rareClients, strays(7, forged)}, quiet, quiet},
		{"a few are rejected", []crowd{strays(35, rejected)}, quiet, quiet},
		{"two banned by rejection", []crowd{rareClients, strangers(2, rejected)}, quiet, quiet},
		{"served scanners", scanners(15), quiet, quiet},
		{"a crowd of them", scanners(3), warns, quiet},
		{"forged SYNs on a quiet site", []crowd{rareClients, strangers(250, forged)}, warns, quiet},
		{"and half-open checks", []crowd{{addresses: 1, every: 29, course: served}, strangers(2, scanning), strays(4, forged)}, warns, quiet},
		{"no replies to one proxy", []crowd{few(1, ignored)}, warns, warns},

		{"no replies", []crowd{public(ignored)}, pages, pages},
		{"no replies to the only two clients", []crowd{few(2, ignored)}, pages, pages},
		{"replies only to a monitor", []crowd{regulars(ignored), monitor}, pages, pages},
		{"replies are lost", []crowd{public(repliesLost)}, pages, pages},
		{"those to few clients", []crowd{few(4, repliesLost)}, pages, pages},
		{"all but those to a monitor", []crowd{regulars(repliesLost), monitor}, warns, pages},
		{"the gateway is dead", []crowd{public(repliesBounce)}, pages, pages},
		{"the port refuses", []crowd{regulars(refused)}, pages, pages},
		{"a firewall rejects", []crowd{regulars(rejected)}, pages, pages},
		{"it refuses few clients", []crowd{few(4, refused)}, pages, pages},
		{"one server is broken", []crowd{{addresses: 8, every: 1, course: ignored, onFirst: true}}, pages, pages},
	} {
		for forward, want := range map[ipvs.ForwardMethod]alarm{ipvs.NAT: c.nat, ipvs.Direct: c.dr} {
			for _, servers := range []int{1, 5} {
				t.Run(fmt.Sprintf("%s/%v/%d", c.name, forward, servers), func(t *testing.T) {
					f := newFarm(newDirector(t, forward), servers, c.crowds...)
					before := f.alarms(time.Minute, false)
					onset := f.alarms(deadline, true)
					lasting := f.alarms(3*time.Minute, true)
					after := f.alarms(2*time.Minute, false)

					worst := slices.Max(slices.Concat(onset, lasting, after))
					isQuietAround := slices.Max(before) == quiet && after[len(after)-1] == quiet
					if worst != want || slices.Min(lasting) != want || !isQuietAround {
						t.Errorf("want %v, got %v, then %v, and after the repair %v", want, onset, lasting, after)
					}
				})
			}
		}
	}
}

func TestEarlierSuccessesDoNotDelayAFinding(t *testing.T) {
	visitors := func(every int, c course) crowd { return crowd{addresses: 250, every: every, course: c} }
	for _, c := range []struct {
		name   string
		crowds []crowd
		within time.Duration
	}{
		{"all servers fail", []crowd{visitors(2, ignored)}, 15 * time.Second},
		{"they serve only a monitor", []crowd{visitors(3, ignored), {addresses: 1, every: 7, course: served}}, 30 * time.Second},
		{"they serve only one network", []crowd{visitors(1, ignored), visitors(4, served)}, 30 * time.Second},
		{"one server fails", []crowd{{addresses: 250, every: 2, course: ignored, onFirst: true}}, 20 * time.Second},
	} {
		for _, forward := range []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct} {
			f := newFarm(newDirector(t, forward), 3, c.crowds...)
			f.alarms(time.Minute, false)

			onset := f.alarms(c.within, true)
			f.alarms(time.Minute-c.within, true)
			lasting := f.alarms(3*time.Minute, true)

			if slices.Max(onset) != pages || slices.Min(lasting) != pages {
				t.Errorf("%s, with %v: got %v, and after a minute %v", c.name, forward, onset, lasting)
			}
		}
	}
}

func TestAnOutageHasItsCauseAndItsFigureAcrossARestart(t *testing.T) {
	for cause, c := range map[string]course{"no packet comes back": ignored, "responds, but": repliesLost, "refuses": refused} {
		f := newFarm(newDirector(t, ipvs.NAT), 1, few(3, c))
		f.alarms(time.Minute, false)
		f.alarms(time.Minute, true)
		f.start()

		if got := f.alarms(2*doctor.FaultLifetime, true); slices.Min(got) != pages {
			t.Fatalf("%s: got %v", cause, got)
		}
		got := f.watcher.Diagnosis().Findings[0].Evidence
		if !strings.Contains(got, cause) || !strings.HasSuffix(got, "; 0 of 3 clients connected in the last minute") {
			t.Errorf("%s: got %q", cause, got)
		}
	}
}

func TestARestartDoesNotEndAnOutageThatSparesAMonitor(t *testing.T) {
	for _, forward := range []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct} {
		f := newFarm(newDirector(t, forward), 3, regulars(ignored), monitor)
		f.alarms(time.Minute, false)
		f.alarms(3*time.Minute, true)
		f.start()

		got := f.alarms(2*doctor.FaultLifetime, true)

		if slices.Min(got) != pages {
			t.Errorf("%v: got %v", forward, got)
		}
	}
}

func TestAnOutageOfAllServersEndsAlthoughSomeGetNoClients(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.NAT), 5, regulars(repliesLost))
	during := f.alarms(time.Minute, true)
	f.avoided = 2
	f.alarms(35*time.Second, false)

	after := f.alarms(time.Minute, false)

	if slices.Max(during) != pages || slices.Max(after) != quiet {
		t.Errorf("got %v, and after the repair %v", during, after)
	}
}

func TestForgedSYNsDoNotKeepARepairedOutageOpen(t *testing.T) {
	for _, forward := range []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct} {
		for _, servers := range []int{1, 5} {
			for _, restarts := range []bool{false, true} {
				f := newFarm(newDirector(t, forward), servers, few(9, ignored))
				during := f.alarms(time.Minute, true)
				f.crowds = []crowd{few(9, served), strangers(250, forged)}
				if restarts {
					f.start()
				}
				f.alarms(40*time.Second, true)

				after := f.alarms(3*time.Minute, true)

				if slices.Max(during) != pages || slices.Max(after) == pages {
					t.Errorf("%v, %d servers, restart %v: got %v, and after the repair %v", forward, servers, restarts, during, after)
				}
			}
		}
	}
}

func TestAWarningDoesNotFlapWithTheRateOfForgedSYNs(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.NAT), 3)
	for _, phase := range []struct {
		strayEvery int
		want       alarm
	}{{4, quiet}, {1, warns}, {4, warns}, {40, quiet}} {
		f.crowds = []crowd{strays(7, served), strays(phase.strayEvery, forged)}
		f.alarms(2*time.Minute, true)

		got := f.alarms(time.Minute, true)

		if slices.Min(got) != phase.want || slices.Max(got) != phase.want {
			t.Errorf("with a forged SYN every %d s, want %v, got %v", phase.strayEvery, phase.want, got)
		}
	}
}

func TestRejectionsKeepTheirCauseWhileAServerGetsNoClients(t *testing.T) {
	bareSYNs := course{0: {"SYN_RECV", []uint64{40}, []uint64{68}}}
	f := newFarm(newDirector(t, ipvs.NAT), 3, few(7, rejected), strays(2, bareSYNs))
	f.alarms(time.Minute, false)
	f.alarms(time.Minute, true)

	for round := range 60 {
		f.avoided = round / 4 % 2
		f.step(true)

		findings := f.watcher.Diagnosis().Findings
		hasOtherCause := slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Name != doctor.ServerRefuses })
		if len(findings) == 0 || hasOtherCause {
			t.Fatalf("round %d: got %v", round, findings)
		}
	}
}

// Once its gateway is right, a server's repeated replies to the failed clients pass the director.
func TestARepairedOutageLeavesNoWarning(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.NAT), 3, public(ignored))
	during := f.alarms(2*time.Minute, true)
	for _, flow := range f.flows {
		flow.course = forged
	}
	f.crowds = []crowd{few(4, served)}

	after := f.alarms(3*time.Minute, false)

	if slices.Max(during) != pages || slices.Contains(after, warns) {
		t.Errorf("got %v, and after the repair %v", during, after)
	}
}

func TestOneBannedConnectionAmidStraySYNsDoesNotPage(t *testing.T) {
	for _, forward := range []ipvs.ForwardMethod{ipvs.NAT, ipvs.Direct} {
		f := newFarm(newDirector(t, forward), 4, strays(7, served), strays(1, forged), strays(71, ignored))
		if got := f.alarms(20*time.Minute, true); slices.Max(got) == pages {
			t.Errorf("%v: got %v", forward, got)
		}
	}
}

func TestAnApplicationMayRestart(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.NAT), 1, crowd{addresses: 3, every: 1, course: refused})
	f.alarms(time.Minute, false)
	f.alarms(2*interval, true)
	f.alarms(time.Minute, false)
	f.expectLogged(0, 0)
}

func TestSilencingAFindingSilencesItsWarning(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.NAT), 1, few(1, ignored))
	f.silence = problem.Silence{problem.Name(doctor.NATReturnPath)}
	if got := f.alarms(time.Minute, true); slices.Max(got) != quiet {
		t.Errorf("got %v", got)
	}
}

func TestASilencedOutageIsQuietToItsEnd(t *testing.T) {
	for _, c := range []struct {
		name   doctor.Name
		course course
	}{
		{doctor.NATReturnPath, ignored},
		{doctor.ServerRefuses, refused},
		{doctor.ServerRefuses, rejected},
	} {
		f := newFarm(newDirector(t, ipvs.NAT), 3, public(c.course))
		f.silence = problem.Silence{problem.Name(c.name)}
		f.alarms(time.Minute, false)
		during := f.alarms(2*time.Minute, true)
		f.crowds = []crowd{few(4, served)}

		after := f.alarms(3*time.Minute, false)

		if slices.Max(slices.Concat(during, after)) != quiet {
			t.Errorf("%s: got %v, and after the repair %v", c.name, during, after)
		}
	}
}

func TestTheClientsOfTheLastMinuteAreCounted(t *testing.T) {
	f := newFarm(newDirector(t, ipvs.Direct), 5, regulars(served), strangers(2, ignored))
	for _, want := range []status.Clients{{Tried: 43, Connected: 41}, {}} {
		f.alarms(2*time.Minute, true)
		if got := f.watcher.Diagnosis().Clients[f.entry.ServiceKey.String()]; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
		f.crowds = nil
	}
}
