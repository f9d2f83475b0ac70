package vrrp

import (
	"context"
	"strings"
	"testing"
	"time"

	"luavs/engine/model"
)

// serving returns the eligibility of an eligible director with the levels of [standingOf].
func serving(letters string) eligibility {
	f := eligibility{Known: true, Standing: standingOf(letters)}
	if strings.ContainsAny(letters, "LM") {
		f.Lacks = "db"
	}
	return f
}

func TestAMasterIsOutdoneOnlyByABackupThatKeepsDoingBetter(t *testing.T) {
	always := func(letters string) func(int) string { return func(int) string { return letters } }
	rarely := func(rare, usual string) func(int) string {
		return func(second int) string { return map[bool]string{true: rare, false: usual}[second%15 == 0] }
	}
	for _, tt := range []struct {
		name           string
		master, backup func(second int) string
		seconds        int
		want           string
	}{
		{"a bad link", always("M"), always("S"), 21, "10.0.0.3 can serve more; failing here: db"},
		{"too soon", always("M"), always("S"), 20, ""},
		{"all servers are slow", always("M"), always("M"), 60, ""},
		{"a surge that the master feels more", rarely("U", "M"), always("S"), 60, ""},
		{"a surge that the backup feels less", always("M"), rarely("U", "S"), 60, ""},
	} {
		watch, now := standingWatch{}, time.Now()
		var own eligibility

		for second := range tt.seconds {
			own = serving(tt.master(second))
			watch.hear(now, advert{from: host(3), standing: standingOf(tt.backup(second)), hasStanding: true}, own)
			now = now.Add(time.Second)
		}

		expect(t, tt.name, watch.whyOutdone(own), tt.want)
	}
}

func TestABackupThatServesMoreTakesOverAndKeepsTheVIPs(t *testing.T) {
	withKernelPair(t, testSpec(3), serving("SL"), serving("SS"), func(t *testing.T, w *segment, first, second *wiredWorker) {
		expectStates(t, "at the end", w, Backup, Master)
		expect(t, "moves", second.lastStatus().Moves, 1)
		expectText(t, "why the first is ineligible", first.lastStatus().Unfit, "10.0.0.3 can serve more")
	})
}

func TestABackupThatServesLessIsEligibleOnceItsMasterIsGone(t *testing.T) {
	withKernelPair(t, testSpec(3), serving("SS"), serving("SL"), func(t *testing.T, w *segment, first, second *wiredWorker) {
		expect(t, "eligible beside the master", second.lastStatus().Fit, false)

		first.unplug()
		w.pass(4500 * time.Millisecond)
		expect(t, "state", second.lastStatus().State, Master)

		w.pass(4 * time.Second)
		expect(t, "eligible alone", second.lastStatus().Fit, true)
	})
}

// A tap is a conn that keeps what is sent.
type tap struct {
	silentConn
	sent []packet
}

func (c *tap) send(p packet) error {
	c.sent = append(c.sent, p)
	return nil
}

// sentBy returns the packets with which a director that serves everything advertises a priority.
func sentBy(in *instance, priority uint8) []packet {
	c := &tap{}
	in.socket = &sharedSocket{conn: c}
	in.isCandidate, in.Fitness = true, serving("SS")
	in.machine.send(priority)
	in.advertise(time.Now())
	return c.sent
}

// keepalived and FRR reject an advertisement that is longer than its addresses, and then take the VIPs too.
func TestAThirdRouterGetsOnlyStandardAdverts(t *testing.T) {
	for _, spec := range []Spec{testSpec(2), testSpec(3)} {
		first, second := newTestInstance(spec, host(2)), newTestInstance(spec, host(3))
		greeting := sentBy(second, noPriority)
		for _, p := range greeting {
			first.receive(time.Now(), p)
		}

		for _, p := range append(greeting, sentBy(first, usualPriority)...) {
			if p.body[idAt] == spec.ID {
				expect(t, "appended bytes", string(p.trailer()), "")
			}
		}
	}
}

func TestAStandingCountsForTheNextAdvertAndIsNoResignation(t *testing.T) {
	first, second := newTestInstance(testSpec(3), host(2)), newTestInstance(testSpec(3), host(3))

	for _, p := range sentBy(first, usualPriority) {
		second.receive(time.Now(), p)
	}

	expect(t, "adverts", len(second.inbox), 1)
	want := advert{from: host(2), priority: usualPriority, every: time.Second, standing: standingOf("SS"), hasStanding: true}
	expect(t, "advert", second.inbox[0], want)

	second.receive(time.Now(), first.Spec.encodeBarred(host(2), host(3)))
	expect(t, "standings once the sender is barred", len(second.standings), 0)
}

func TestADirectorWithAPrioritySendsNoStanding(t *testing.T) {
	spec := testSpec(3)
	spec.Priority = usualPriority

	for _, p := range sentBy(newTestInstance(spec, host(2)), usualPriority) {
		expect(t, "the ID in the header", p.body[idAt], spec.ID)
	}
}

func TestAnAdvertWithAppendedBytesStillCounts(t *testing.T) {
	spec := testSpec(3)
	in := newTestInstance(spec, host(2))

	// This is how the last release greets.
	in.receive(time.Now(), spec.encodeWith(host(3), host(2), noPriority, standingMark+string(standingOf("SS"))))

	expect(t, "adverts", in.inbox, []advert{{from: host(3), every: time.Second}})
}

func TestNoDirectorPreemptsAMasterThatMayDoBetter(t *testing.T) {
	for _, tt := range []struct {
		backup, master string
		want           bool
	}{
		{"SS", "SS", true},
		{"SL", "SL", true},
		{"SU", "SS", false},
		{"SL", "LS", false},
		// The standing of a master is empty until its first results.
		{"SS", "", true},
		{"SL", "", false},
	} {
		a := advert{standing: standingOf(tt.master), hasStanding: true}

		expect(t, tt.backup+" preempts "+tt.master, serving(tt.backup).allowsPreemption(a, Steady), tt.want)
	}
}

func TestAFailedWeightedCheckCountsForMoreThanAFarm(t *testing.T) {
	tracking := func(letters string, state model.State) eligibility {
		return serving(letters).withTracked([]Tracked{{State: state, Weight: -60}}, false)
	}
	const up, down = model.StateUp, model.StateDown
	for name, tt := range map[string]struct {
		first, second eligibility
		wantMoves     int
	}{
		"it fails on the master, and the backup lacks a farm": {tracking("SS", down), tracking("SL", up), 1},
		"it fails on the backup, and the master lacks a farm": {tracking("SL", up), tracking("SS", down), 0},
		"it fails on both, and the master lacks a farm":       {tracking("SL", down), tracking("SS", down), 1},
	} {
		withKernelPair(t, testSpec(3), tt.first, tt.second, func(t *testing.T, w *segment, first, second *wiredWorker) {
			w.pass(time.Minute)

			expect(t, "moves if "+name, int(second.lastStatus().Moves), tt.wantMoves)
		})
	}
}

func TestAFitFunctionReplacesTheMonitorsInTheStanding(t *testing.T) {
	h := Health{Standing: standingOf("SL"), Lacks: "uplink", SiteStanding: standingOf("S")}
	withFit := testSpec(3)
	withFit.Fit = func(context.Context) (bool, string, error) { return true, "", nil }

	expect(t, "with fit", eligibilityOf("", h.concerning(withFit)), serving("S"))
	expect(t, "without", h.concerning(testSpec(3)).Standing, standingOf("SL"))
}
