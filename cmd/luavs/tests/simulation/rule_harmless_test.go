package simulation

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"time"

	"luavs/checks/check"
	"luavs/cmd/luavs/roll"
	"luavs/engine/control/request"
	"luavs/engine/model"
	"luavs/engine/status"
)

// A task is what a roll or a remedy does to a server.
type task string

const (
	repair task = "repair"
	update task = "update"
	patch  task = "patch"
)

// duration returns how long a task takes. The server reboots at its end.
func (t task) duration() time.Duration {
	if t == patch {
		return 40 * time.Second
	}
	return 5 * time.Second
}

type work struct {
	task     task
	server   server
	director *director
	began    time.Time

	// These are true if the drain has ended meanwhile, together with a saved state or with the server's declaration.
	isForgotten, isRedeclared bool

	// isAbandoned is true if its roll no longer waits for it.
	isAbandoned bool

	// updated has the servers that its roll has finished, and crashed is one of them that has gone down meanwhile.
	updated []server
	crashed server

	// rollsBefore is how many rolls had been started when it began.
	rollsBefore int
}

func (wk *work) isOfSameRoll(other *work) bool {
	return other != nil && wk.task != repair && other.task == wk.task && other.director == wk.director && other.rollsBefore == wk.rollsBefore
}

// A workshop knows the rolls and remedies that are running.
type workshop struct {
	works      []*work
	lastUpdate *work
	rolls      int
	started    int  // It counts those that have ended too.
	wereApart  bool // Directors may not know of each other's work.
	lastEnd    time.Time

	// isReleaseBroken is true if servers do not start after an update.
	isReleaseBroken bool

	areRepairsFutile bool

	// repairs has the times at which each server was repaired since it last failed.
	repairs [spare + 1][]time.Time

	// repairEnds has the times at which all repairs have ended, in order.
	repairEnds []time.Time

	// hasOwnRoll is true if the policy starts a roll by itself.
	hasOwnRoll bool

	// interruptions has the times at which roll jobs have ended early, and those of the starts since, from which
	// their timeout may count.
	interruptions []time.Time

	// hasStopped is true once luavs roll has failed, which may leave servers drained.
	hasStopped bool
}

const (
	rollTimeout = time.Minute
	jobTimeout  = 5 * time.Minute // It is the default of a roll job.

	// repairRecordTTL is how long a pair keeps the record of a repair.
	repairRecordTTL = 10 * time.Minute

	// noticeTime is how long checks and commands take to have an effect.
	noticeTime = 15 * time.Second
)

// isBusy reports whether a roll or a remedy is changing servers, so that the site is not calm.
func (s *workshop) isBusy() bool {
	return s.rolls > 0 || len(s.works) > 0 || time.Since(s.lastEnd) < settleTime-noticeTime
}

func (s *workshop) noteStep(a action) {
	for _, this := range s.works {
		this.isForgotten = this.isForgotten || a == loseState
	}
	s.wereApart = s.wereApart || slices.Contains([]action{cutOff, etcdLeaves, loseState}, a)
}

func (s *workshop) noteStart() {
	if len(s.interruptions) > 0 {
		s.interruptions = append(s.interruptions, time.Now())
	}
}

// noteRedeclared notes that a server has returned to the policy of a director.
func (s *workshop) noteRedeclared(d *director, n server) {
	for _, this := range s.works {
		if this.director == d && this.server == n {
			this.isRedeclared = true
		}
	}
}

// mayHaveLeft reports whether a roll keeps a server drained for a good reason. The command does if it has failed.
// An interrupted job does until its timeout. Otherwise a roll leaves nothing drained, but its director has to be there
// to say so.
func (w *world) mayHaveLeft(shown status.ServerStatus) bool {
	if shown.AdminState == nil {
		return false
	}
	isSomeoneAway := len(those(w.directors, (*director).isInTouch)) < len(w.directors)
	return slices.ContainsFunc(append(slices.Clone(shown.OtherAdminStates), *shown.AdminState), func(m model.AdminState) bool {
		if m.Owner.IsRunningRoll() {
			return w.workshop.hasStopped || w.excuses(ownerAway, isSomeoneAway)
		}
		if m.Owner.Kind() == model.OwnerOperator {
			return w.workshop.hasStopped && m.Owner.Name() == model.StoppedRoll
		}
		isWithinTimeout := m.Grace > 0 && time.Now().Before(m.Expires) && time.Until(m.Expires) <= m.Grace
		mayBeInterrupted := len(w.workshop.interruptions) > 0 || w.workshop.hasOwnRoll
		isLeftByJob := mayBeInterrupted && isWithinTimeout
		return isLeftByJob || w.excuses(ownerAway, isSomeoneAway)
	})
}

// inBackground runs a roll or another job.
func (w *world) inBackground(run func()) {
	s := &w.workshop
	w.locked(func() {
		s.rolls++
		s.started++
	})
	w.tasks.Go(func() {
		run()
		w.locked(func() { s.rolls, s.lastEnd = s.rolls-1, time.Now() })
	})
}

func (w *world) startRoll(d *director) {
	var last *work
	options := roll.Options{
		Service: serviceName, Batch: 1, Keep: "0", Timeout: rollTimeout, Progress: io.Discard,
		Update: func(ctx context.Context, s roll.Server) error {
			w.locked(func() { w.judgeExclusion(last) })
			last = &work{task: update, server: w.site.serverAt(s.Key().AddrPort()), director: d}
			return w.work(ctx, last)
		},
	}
	w.inBackground(func() {
		err := roll.Run(w.ctx, client{d}, options)
		w.locked(func() {
			w.tell("    luavs roll ends with the error %v", err)
			w.workshop.hasStopped = w.workshop.hasStopped || err != nil
			w.judgeExclusion(last)
		})
	})
}

// judgeExclusion applies the rule Harmless to a roll that is still running: no other has updated a server since its
// last update, which may be nil. A lease is not saved, so a restart can end it.
func (w *world) judgeExclusion(last *work) {
	if last == nil || w.site.topology != single || !last.began.After(last.director.startedAt) {
		return
	}
	if other := w.workshop.lastUpdate; other != last {
		w.violate(harmless, "a second roll has begun to %s %v before the first has ended", other.task, other.server)
	}
}

// startJob runs a job. One that handles its own errors has to succeed, whatever fails around it.
func (w *world) startJob(d *director, job feature) {
	if d.admin == nil {
		return
	}
	server, ctx := d.admin, d.ctx
	w.inBackground(func() {
		run, err := server.RunJob(ctx, request.Job{Name: string(job)})
		w.locked(func() {
			w.tell("    %s ends: %s %s %v", job, run.Result, run.Error, err)
			if job.isRoll() && run.Result != status.JobOK {
				w.workshop.interruptions = append(w.workshop.interruptions, time.Now())
			}
			if !job.isRoll() && run.Result == status.JobFailed {
				w.violate(obeyed, "%s fails, although it handles the failure of its call", job)
			}
		})
	})
}

// awaitRolls lets time pass until the site is calm.
func (w *world) awaitRolls() {
	const limit = time.Hour
	for began := time.Now(); !w.hasFailed(); w.pass(noticeTime) {
		var isBusy bool
		w.locked(func() {
			isBusy = w.workshop.isBusy()
			if time.Since(began) > limit {
				w.violate(harmless, "a roll or remedy does not end")
			}
		})
		if !isBusy {
			return
		}
	}
}

// awaitExpiredRoll lets time pass if the drain of an interrupted roll job has only just expired.
func (w *world) awaitExpiredRoll() {
	var interruptions []time.Time
	w.locked(func() { interruptions = w.workshop.interruptions })
	for _, at := range interruptions {
		if left := time.Until(at.Add(jobTimeout)); left < slack {
			w.pass(left + settleTime)
		}
	}
}

// awaitExpiringRepairs lets time pass until no record of a repair expires within a period. A director deletes such a
// record with one write, however quiet the site is.
func (w *world) awaitExpiringRepairs(period time.Duration) {
	var ends []time.Time
	w.locked(func() { ends = w.workshop.repairEnds })
	for _, end := range ends {
		// An interrupted director has last written its record some seconds before the end.
		left := time.Until(end.Add(repairRecordTTL))
		if left < period+noticeTime {
			w.pass(left + noticeTime)
		}
	}
}

// timeLeftToBoot returns how long a broken server may still be booting after a roll job that has ended early. The
// timeout of the job says how long a boot can take, so the server's alert is due only then.
func (w *world) timeLeftToBoot(displays map[*director]display) (left time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.workshop.interruptions) == 0 || w.workshop.isBusy() {
		return 0
	}
	for _, shown := range displays {
		if shown.pool.View == nil {
			continue
		}
		for _, s := range shown.pool.View.Servers {
			if s.Startup != nil && !w.is(w.site.serverAt(s.Destination.Addr), healthy) {
				left = max(left, time.Until(s.Startup.Awaited))
			}
		}
	}
	return min(left, jobTimeout)
}

// resumeAfterRolls does what the message of a stopped roll tells the operator to do.
func (w *world) resumeAfterRolls(d *director) {
	for n, shown := range d.shown().servers {
		var mayHaveLeft bool
		w.locked(func() { mayHaveLeft = w.mayHaveLeft(shown) })
		if mayHaveLeft {
			// This ends the commands of all owners.
			w.locked(func() { w.commands.doubt(n) })
			// If this fails, the rule Obeyed finds the server drained.
			client{d}.Command(w.ctx, request.Command{Do: request.DoResume, Server: w.site.addr(n).String()})
		}
	}
}

// serveTools is the API through which the policy works on servers.
func (d *director) serveTools(_ http.ResponseWriter, request *http.Request) {
	if ip, err := netip.ParseAddr(request.URL.Query().Get("ip")); err == nil {
		// RoundTrip reports an interruption.
		d.world.work(request.Context(), &work{task: task(path.Base(request.URL.Path)), server: d.world.site.serverOn(ip), director: d})
	}
}

// work carries out a task. The server goes on with an update if its caller is interrupted.
func (w *world) work(ctx context.Context, this *work) error {
	s := &w.workshop
	w.locked(func() {
		w.tell("    %v begins to %s %v", this.director, this.task, this.server)
		this.began, this.rollsBefore = time.Now(), s.started
		w.judgeStart(this)
		w.judgeRelease(this)
		w.judgeProgress(this)
		s.works = append(s.works, this)
	})
	done := make(chan struct{})
	timer := time.AfterFunc(this.task.duration(), func() {
		w.locked(func() {
			w.finish(this)
			s.end(this)
		})
		close(done)
	})
	select {
	case <-done:
	case <-ctx.Done():
		w.locked(func() {
			this.isAbandoned = true
			if this.task == repair && timer.Stop() {
				s.end(this)
			}
		})
	}
	return ctx.Err()
}

func (s *workshop) end(this *work) {
	s.works = slices.DeleteFunc(s.works, func(other *work) bool { return other == this })
	s.lastEnd = time.Now()
	if this.task == repair {
		s.repairEnds = append(s.repairEnds, s.lastEnd)
	}
}

// judgeStart applies the rule Harmless: nothing acts on a server that another is working on, and no remedy on one that
// is healthy or that an operator has taken out.
func (w *world) judgeStart(this *work) {
	d, n := this.director, this.server
	for _, other := range w.workshop.works {
		if other.isAbandoned || w.excuses(workApart, other.director != d && w.workshop.wereApart) {
			continue
		}
		if other.task == this.task && other.director == d {
			w.violate(harmless, "%v begins to %s %v before it is done with %v", d, this.task, n, other.server)
		}
		if other.server == n {
			w.violate(harmless, "%v begins to %s %v during its %s", d, this.task, n, other.task)
		}
	}
	if this.task != repair {
		return
	}
	w.judgeRepairLimits(d, n)
	if w.site.policy.keepsDead != nil && d.isSteady() && slices.Equal(d.serving(), []server{n}) {
		w.violate(harmless, "%v repairs %v, which is the last server in rotation", d, n)
	}
	if w.hasBeen(n, healthy) {
		w.violate(harmless, "%v repairs %v, which is healthy", d, n)
	}
	if h, isHeld := w.commands.keepsOut(d, n); isHeld && h != weight {
		w.violate(harmless, "%v repairs %v in spite of %s", d, n, h)
	}
}

// judgeRepairLimits requires that a remedy keeps its backoff and its maximum while a server stays broken.
func (w *world) judgeRepairLimits(d *director, n server) {
	// A remedy saves its times in whole seconds.
	const backoff, within, maxAttempts = 20*time.Second - time.Second, 2*time.Minute - time.Second, 3
	_, failedAt := w.conditionOf(n)
	earlier := those(w.workshop.repairs[n], func(t time.Time) bool { return t.After(failedAt) && time.Since(t) < within })
	w.workshop.repairs[n] = append(earlier, time.Now())
	if len(earlier) == 0 || w.excuses(workApart, w.workshop.wereApart) {
		return
	}
	if len(earlier) >= maxAttempts || time.Since(earlier[len(earlier)-1]) < backoff {
		w.violate(harmless, "%v repairs %v more often than the remedy allows", d, n)
	}
}

// judgeWork applies the rest of the rule Harmless: a server gets no clients while a roll is working on it.
func (w *world) judgeWork() {
	for _, this := range w.workshop.works {
		d := this.director
		w.noteCrashes(this)
		switch {
		case this.task == repair, !d.isRunning, d.rotation()[this.server] == 0:
		case w.excuses(stateLost, this.isForgotten):
		case this.isRedeclared:
			w.violateBy(harmless, forgottenDrain)
		default:
			w.violate(harmless, "%v has %v in rotation during its %s", d, this.server, this.task)
		}
	}
}

// finish reboots the server of a task. With a broken release it does not come back.
func (w *world) finish(this *work) {
	if this.task == repair && w.workshop.areRepairsFutile {
		return
	}
	w.isTouched[this.server] = true
	if this.task == repair || !w.workshop.isReleaseBroken {
		w.boot(this.server)
		return
	}
	w.machines[this.server] = machine{condition: refuses, since: time.Now(), brokenBy: this}
}

// judgeRelease applies the rule Harmless to a broken release: a roll gives it to one server only.
func (w *world) judgeRelease(this *work) {
	for _, n := range allServers {
		if this.isOfSameRoll(w.machines[n].brokenBy) {
			w.violate(harmless, "%v goes on to %s %v, although that has broken %v", this.director, this.task, this.server, n)
		}
	}
}

// judgeProgress requires that a roll stops once a server has crashed after its update, even if that is back.
func (w *world) judgeProgress(this *work) {
	previous := w.workshop.lastUpdate
	if this.task != repair {
		w.workshop.lastUpdate = this
	}
	if !this.isOfSameRoll(previous) {
		return
	}
	this.updated = append(slices.Clone(previous.updated), previous.server)
	if previous.crashed != otherServer {
		w.violate(harmless, "%v goes on to %s %v, although %v has crashed after that", this.director, this.task, this.server, previous.crashed)
	}
}

func (w *world) noteCrashes(this *work) {
	for _, n := range this.updated {
		_, since := w.conditionOf(n)
		if w.is(n, refuses, hangs, dead) && this.director.shownDownAt[n].After(since) && !w.site.isDatabase {
			this.crashed = n
		}
	}
}

// judgeRemedy crashes a server, and requires that the remedy repairs it unless something stands in its way.
func (w *world) judgeRemedy(n server) {
	// This covers a grace, a window, and a remedy that has given up and starts over.
	const limit = 6 * time.Minute
	w.locked(func() { w.setCondition(n, refuses) })
	w.pass(noticeTime)
	for began := time.Now(); time.Since(began) < limit; w.pass(noticeTime) {
		var isOwed bool
		w.locked(func() { isOwed = w.owesRepair(n) })
		if !isOwed {
			return
		}
	}
	w.locked(func() { w.violate(served, "the remedy has forgotten %v", n) })
}

func (w *world) owesRepair(n server) bool {
	isWillingToRepair := func(d *director) bool {
		return d.isInTouch() && d.lists(n) && w.commands.leavesIn(d, n) && d.rotation()[n] == 0
	}
	areAllWilling := len(those(w.directors, isWillingToRepair)) == len(w.directors)
	canRepair := w.site.has(remedy) && w.tools == check.Answers && w.workshop.started == 0
	return w.is(n, refuses) && areAllWilling && canRepair
}
