package simulation

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"luavs/engine/model/problem"
	"luavs/internal/testkit/servertest"
)

// A slow schedule of checks may delay what directors do, but never makes it wrong. luaapi/tests/slowchecks tests that
// for one director. The stories here need several, which see each change at different moments.

// A pace is the timing of the checks. None needs more than three runs to change its state.
type pace struct {
	name, fields string
	interval     time.Duration
}

var samplePace = pace{"1m", `every = "1m"`, time.Minute}

var otherPaces = []pace{
	{"2s", `every = "2s"`, 2 * time.Second},
	{"3m", `every = "3m", fall = 1`, 3 * time.Minute},
	{"cron", `cron = "* * * * *"`, time.Minute},
	{"keepalived", `rules = "keepalived"`, time.Minute},
}

func (p pace) toNotice() time.Duration { return 3*p.interval + noticeTime }

// A pacedStory ends with healthy servers, which must then all be in rotation.
type pacedStory struct {
	name     string
	topology topology
	features []feature
	pages    []problem.Name // Any other is false.
	steps    func(*world, pace)
}

var (
	downPages   = []problem.Name{problem.ServerDown}
	surgePages  = []problem.Name{problem.ServerDown, problem.ServiceAffected}
	cutOffPages = []problem.Name{problem.CutOff, problem.ClusterDisagrees}

	// The director that notices an outage first is ineligible, and cannot know that its peer is about to be.
	outagePages = []problem.Name{problem.ServerDown, problem.ServiceAffected, problem.VIPUnfit}
)

const surgeStory = "a surge slows all servers"

var pacedStories = []pacedStory{
	{"a repair works", pair, []feature{remedy}, downPages, func(w *world, p pace) {
		w.take(step{action: serverRefuses, server: 1})
		time.Sleep(p.toNotice() + bootTakes)
	}},
	{"all servers fail and recover", pair, nil, outagePages, func(w *world, p pace) {
		w.take(step{action: allFail})
		time.Sleep(p.toNotice() + time.Minute)
		w.take(step{action: allRecover})
	}},
	{surgeStory, pair, []feature{failOpen}, surgePages, func(w *world, p pace) {
		for _, n := range listedServers {
			w.take(step{action: serverHangs, server: n})
		}
		time.Sleep(p.toNotice() + time.Minute)
		w.take(step{action: allRecover})
	}},
	{"the master has a bad path", pair, []feature{failOpen}, outagePages, func(w *world, p pace) {
		const comparisonTakes = 20 * time.Second
		master := w.directors[0]
		w.locked(func() {
			for _, n := range listedServers {
				w.machines[n] = machine{condition: hangs, since: time.Now(), onlyFor: master}
				w.isTouched[n] = true
			}
		})
		time.Sleep(p.toNotice() + comparisonTakes)
		w.locked(func() {
			if master.getsClients() {
				w.violate(served, "%v keeps the VIP, although only its checks time out", master)
			}
		})
		w.take(step{action: allRecover})
	}},
	{"the preferred director reboots", pair, []feature{preferred, remedy}, nil, func(w *world, _ pace) {
		w.take(step{action: reboot})
	}},
	{"a director loses its servers", inCluster, []feature{remedy}, cutOffPages, func(w *world, p pace) {
		d := w.directors[0]
		w.locked(func() { d.flaw = lacksNetwork })
		time.Sleep(p.toNotice())
		w.locked(func() { d.flaw = noFlaw })
	}},
}

func TestSlowChecks(t *testing.T) {
	servertest.Slow(t)
	samplePace.playStories(t)
}

func TestExtendedSlowChecks(t *testing.T) {
	servertest.Extended(t)
	for _, p := range otherPaces {
		t.Run(p.name, p.playStories)
	}
}

func (p pace) playStories(t *testing.T) {
	for _, story := range pacedStories {
		t.Run(story.name, func(t *testing.T) {
			if story.name == surgeStory && p.interval > time.Minute {
				// A master waits only a minute for the checks of its backup. It then gives way, as if its path were bad.
				story.pages = outagePages
			}
			for _, lag := range []time.Duration{p.interval / 3, p.interval * 2 / 3} {
				synctest.Test(t, func(t *testing.T) { story.play(t, p, lag) })
			}
		})
	}
}

// play first restarts the second director, which shifts its checks by the lag and leaves the first as master.
func (story pacedStory) play(t *testing.T, p pace, lag time.Duration) {
	s := site{
		topology: story.topology, features: story.features, timing: p.fields, policy: webPolicies[0],
		service: netip.MustParseAddrPort(defaultService), addrs: parseAddrs(fourServers),
	}
	ctx, cancel := context.WithCancel(t.Context())
	w := newWorld(ctx, s, t.TempDir())
	defer w.end()
	defer cancel()
	for _, d := range w.directors {
		d.start()
	}
	time.Sleep(p.interval + lag)
	w.take(step{action: restart, director: 1})
	time.Sleep(p.toNotice())

	story.steps(w, p)
	time.Sleep(p.toNotice() + settleTime)

	w.mu.Lock()
	defer w.mu.Unlock()
	story.judge(w)
	if w.outcome.violation != nil {
		w.outcome.log = w.logText.String()
		t.Errorf("with %s and a lag of %v:\n%s", p.fields, lag, w.outcome.describe(s))
	}
}

// judge adds to the world's own judgement of each repair and alert.
func (story pacedStory) judge(w *world) {
	for g := range w.outcome.reached {
		if g.category == problemKind && !slices.Contains(story.pages, problem.Name(g.name)) {
			w.violate(truthful, "nothing justifies the alert %s", g.name)
		}
	}
	for _, d := range w.directors {
		if !slices.Equal(d.serving(), listedServers) {
			w.violate(served, "%v has only %v in rotation", d, d.serving())
		}
	}
	w.judgeVIP()
}
