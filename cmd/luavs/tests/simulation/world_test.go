package simulation

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"time"

	"luavs/checks/check"
	"luavs/engine/ha/simnet"
	"luavs/engine/store"
	"luavs/internal/testkit/etcdtest"
	"luavs/internal/testkit/servertest"
)

// A rule is one of the five promises that the simulator tests.
type rule string

const (
	served    rule = "Served"
	obeyed    rule = "Obeyed"
	truthful  rule = "Truthful"
	invisible rule = "Invisible"
	harmless  rule = "Harmless"
)

type violation struct {
	rule rule
	text string
}

// settleTime is longer than it takes to detect a failure, to replicate a command, and to deliver an alert after retries.
const settleTime = 75 * time.Second

// A world is the true state of a site during one play of a scenario.
type world struct {
	site      site
	dir       string
	directors []*director
	peers     *simnet.Network
	etcd      *etcdtest.Memory
	log       *slog.Logger
	logText   servertest.LogText
	began     time.Time
	edits     int

	// ctx ends with the play, and so do the tasks.
	ctx   context.Context
	tasks sync.WaitGroup

	// mu guards the rest. Nothing may call a daemon or wait while it holds the lock.
	mu         sync.Mutex
	machines   [spare + 1]machine
	primary    server
	roles      roleHistory
	registry   registry
	isEtcdAway bool
	tools      check.Reach     // It says how programs, and the APIs that jobs call, respond.
	isTouched  [spare + 1]bool // A step has concerned the server since it was last seen to be well.
	commands   ledger
	receiver   receiver
	workshop   workshop
	outcome    outcome

	sinceCalm     []action // These steps were taken since the site was last calm.
	mishap        *mishap
	isOrdering    bool // A command may have taken effect that is not in the ledger yet.
	isForcing     bool // That command is a force.
	mustServe     bool // No table may be empty, even for an instant.
	responseTakes time.Duration
	clientsUntil  time.Time // The last connection or session ends then.
}

// An outcome is the result of one play.
type outcome struct {
	violation *violation // It is the first one, or nil.
	story     []string
	reached   tally
	views     []view // There is one for each time that the site was calm.
	log       string
}

// must panics if the simulator itself has failed.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func newWorld(ctx context.Context, s site, dir string) *world {
	w := &world{
		site: s, dir: dir, ctx: ctx, began: time.Now(), peers: simnet.NewNetwork(), etcd: etcdtest.NewMemory(),
		primary: 1, receiver: receiver{open: map[string]*alert{}}, registry: registry{changed: make(chan struct{})},
	}
	w.log = slog.New(slog.NewTextHandler(&w.logText, nil))
	w.outcome.reached = tally{}
	w.outcome.reached.addFields(s.text(listedServers, dir))
	w.createEmptyState()
	for n := range w.machines {
		w.setCondition(server(n), healthy)
	}
	if s.example != nil && s.example.hasRoll {
		w.workshop = workshop{hasOwnRoll: true}
	}
	w.isTouched[backedUp] = s.has(backupWindow)
	w.updateRegistry()
	for number := range s.topology.size() {
		w.directors = append(w.directors, newDirector(w, number))
	}
	w.commands = newLedger(w.site, w.directors)
	return w
}

func (w *world) emptyStateDir() string { return filepath.Join(w.dir, "empty") }

func (w *world) createEmptyState() {
	store, err := store.Open(w.emptyStateDir(), w.log)
	must(err)
	ctx, cancel := context.WithCancel(w.ctx)
	var saving sync.WaitGroup
	saving.Go(func() { store.Run(ctx) })
	must(store.Sync(ctx))
	cancel()
	saving.Wait()
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// tell adds a line to the story. The caller holds the lock.
func (w *world) tell(format string, args ...any) {
	if w.outcome.violation != nil {
		return
	}
	line := fmt.Sprintf(format, args...)
	w.log.Info("STORY: " + line)
	w.outcome.story = append(w.outcome.story, fmt.Sprintf("%8v  %s", time.Since(w.began).Round(time.Second/10), line))
}

// violate ends the story. The caller holds the lock.
func (w *world) violate(r rule, format string, args ...any) {
	if w.outcome.violation == nil {
		text := fmt.Sprintf(format, args...)
		w.tell("The rule %s is violated: %s", r, text)
		w.outcome.violation = &violation{r, text}
	}
}

func (w *world) hasFailed() (failed bool) {
	w.locked(func() { failed = w.outcome.violation != nil })
	return failed
}

func (w *world) running() []*director {
	return slices.DeleteFunc(slices.Clone(w.directors), func(d *director) bool { return !d.isRunning })
}

// play takes the steps, ends every disturbance, and judges the site whenever it is calm. It runs in virtual time.
func play(s scenario, dir string) outcome {
	// The first step falls into the jobs that run at 03:00.
	time.Sleep(time.Until(time.Date(2026, time.January, 5, 2, 59, 40, 0, time.Local)))
	ctx, cancel := context.WithCancel(context.Background())
	w := newWorld(ctx, s.site, dir)
	w.tasks.Go(w.watch)
	for _, d := range w.directors {
		d.start()
	}
	const startTakes = 30 * time.Second
	w.pass(startTakes)
	w.locked(w.noteCalm)
	w.takeSteps(s.steps)

	var result outcome
	w.locked(func() {
		result = w.outcome
		result.reached = maps.Clone(result.reached)
	})
	result.log = w.logText.String()
	cancel()
	w.end()
	return result
}

// end stops all directors. The context of the world must have been cancelled.
func (w *world) end() {
	for _, d := range w.directors {
		d.stop()
	}
	w.tasks.Wait()
	// A daemon leaves timers behind that end with its process. Here they have to run out.
	time.Sleep(time.Hour)
}

func (w *world) takeSteps(steps []step) {
	for _, s := range steps {
		w.take(s)
		w.pass(s.pause)
		if s.pause >= settleTime {
			w.judge()
		}
		if w.hasFailed() {
			return
		}
	}
	w.heal()
	w.pass(settleTime)
	w.awaitRolls()
	w.judge()
	w.endCommands()
	w.pass(settleTime)
	w.judge()
	w.locked(w.judgeAllClear)
	w.judgeRest()
	w.judgeSavedState()
}

// pass lets time pass, and looks at the tables every second.
func (w *world) pass(d time.Duration) {
	end := time.Now().Add(d)
	w.look()
	for time.Now().Before(end) {
		time.Sleep(min(time.Second, time.Until(end)))
		w.look()
	}
}

func (w *world) look() {
	synctest.Wait()
	for _, d := range w.running() {
		var hasChanged bool
		w.locked(func() { hasChanged, d.kernel.hasChanged = d.kernel.hasChanged, false })
		var shown display
		if hasChanged {
			shown = w.sample(d)
		}
		w.locked(func() {
			w.followPassages(d, shown)
			w.judgeWindow(d)
		})
	}
}

// sample returns the status of a director, judges it, and counts what is in effect there.
func (w *world) sample(d *director) display {
	shown := d.shown()
	w.locked(func() {
		w.outcome.reached.addStatus(shown.all)
		w.judgeHealth(d, shown)
	})
	return shown
}

// watch does what the world does continuously.
func (w *world) watch() {
	for w.ctx.Err() == nil {
		w.locked(func() {
			w.updateRegistry()
			w.noteSuffering()
			w.judgeWork()
		})
		time.Sleep(time.Second)
	}
}

// heal ends all failures. Commands stay.
func (w *world) heal() {
	w.locked(func() {
		w.tell("All failures end.")
		w.healServers()
		w.registry.recover()
		w.sinceCalm = append(w.sinceCalm, allRecover)
		w.isEtcdAway, w.tools = false, check.Answers
		w.workshop.isReleaseBroken = false
	})
	w.etcd.Stop(false)
	for _, d := range w.directors {
		d.change(func() { d.isCut, d.isMute = false, false })
		d.start()
	}
}

// judge applies the rules that need a calm site.
func (w *world) judge() {
	if w.site.example != nil {
		w.pass(w.site.example.slowness)
	}
	w.awaitWindow()
	w.awaitExpiredRoll()
	w.locked(func() { w.commands.spread(w.directors) })
	displays := w.displays()
	if left := w.timeLeftToBoot(displays); left > 0 {
		w.pass(left + settleTime)
		displays = w.displays()
	}
	if isReplicating(displays) {
		// A remedy or a notifier may have written at this very instant. A second is enough to confirm that.
		w.pass(time.Second)
		displays = w.displays()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.outcome.views = append(w.outcome.views, w.view(displays))
	if w.excuses(workUnderWay, w.workshop.isBusy()) {
		return
	}
	for _, d := range those(w.running(), w.isAnswerable) {
		w.judgeObeyed(d, displays[d])
		w.judgeServed(d, displays[d])
		w.judgeChoice(d, displays[d])
		w.judgeTable(d)
		w.judgeFailures(d, displays[d])
		w.judgeReasons(d, displays[d])
	}
	w.judgeRemovals()
	w.judgeVIP()
	w.judgeAgreement(displays)
	w.judgeOutage()
	w.judgeSilence(displays)
	w.judgeResolution(displays)
	w.noteCalm()
}

func (w *world) displays() map[*director]display {
	displays := map[*director]display{}
	for _, d := range w.running() {
		displays[d] = w.sample(d)
	}
	var failures []failure
	w.locked(func() { failures = w.lastingFailures(displays) })
	if len(failures) == 0 {
		return displays
	}
	for _, d := range w.running() {
		shown := displays[d]
		shown.firing = d.firing()
		displays[d] = shown
	}
	return displays
}

// isAnswerable reports whether a director has the means to keep its table right.
func (w *world) isAnswerable(d *director) bool {
	// In a cluster, it has the votes of the others. A single director without a network has the isolation guard.
	blinding := map[topology][]flaw{single: {lacksToken, lacksRoute}, pair: {lacksToken, lacksRoute, lacksNetwork}}
	isBlind := slices.Contains(blinding[w.site.topology], d.flaw)
	return !w.excuses(cannotCheck, isBlind) && !w.excuses(tableDisturbed, d.isDisturbed())
}

func (o outcome) String() string { return strings.Join(o.story, "\n") }
