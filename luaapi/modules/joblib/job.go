// Package joblib runs functions of a policy later or concurrently: every, cron, after and file.watch in a [Scheduler],
// and spawn, wait and sleep in [Tasks]. The engine keeps the time of jobs.
//
// The names of a policy's jobs are unique.
package joblib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/engine/store/identity"
	"luavs/internal/clock/pausable"
	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// A Scheduler creates the jobs of one policy, and owns their names. The VM lock guards it.
type Scheduler struct {
	env   *callback.Env
	class *object.Class[*Job]
	log   *siblingLog // for the jobs without tracking

	// These number the jobs of every and cron.
	ids, names, titles numbering

	// declared has the jobs of every and cron that the file declares. It does not change after the load.
	declared []*Job

	watches watchList

	// rolls has the results of roll; see [Scheduler.NoteRoll].
	rolls []lua.LValue

	// election names the election whose winner runs the jobs with once in a cluster.
	election string
}

// NewScheduler returns a scheduler without jobs. In a cluster, the winner of the election runs those with once.
func NewScheduler(env *callback.Env, election string) *Scheduler {
	return &Scheduler{
		env: env, class: JobClass(), log: newSiblingLog(env), election: election,
		ids: numbering{}, names: numbering{}, titles: numbering{},
	}
}

// A Job is the object that every, cron and after return.
type Job struct {
	scheduler *Scheduler
	name      string // what tostring returns
	schedule  schedule.Schedule
	file      string // it also runs when this file changes, if it is not empty
	canceled  atomic.Bool
	stop      func() // removes it from the engine; nil if it was declared while the policy loaded

	// parent is the caller of after. Repeating jobs have none, whoever has started them.
	parent work.Parent

	// caller is the call of a handler to which a repeating job goes back, and with it all that the job starts.
	caller work.Caller

	// begins is the run that each call begins. It is nil for after, which continues the work of its parent.
	begins *work.Run

	// beginCall is called just before the function, and returns its arguments. It may be nil.
	beginCall func() []lua.LValue

	listedAs model.Work // each of its runs
	pending  *work.Item // only for after, until it runs

	endSchedule func() // only for a repeating job that was created after the load

	// Only for cron and every:
	tracking  *model.Tracking
	numbered  string // the name, made unique among the jobs of one line
	isNamed   bool
	isOnce    bool
	identity  *identity.Declaration // only for those in Scheduler.declared that have no name
	function  *lua.LFunction
	codeHash  identity.CodeHash // only for those in Scheduler.declared
	isDeleted atomic.Bool       // no job of the next version continues it
	timeout   time.Duration     // zero: none
	freeNames func()
}

func (j *Job) String() string { return j.name }

// title returns the name under which the errors of the job are recorded.
func (j *Job) title() string { return cmp.Or(j.numbered, j.name) }

// Next implements [schedule.Schedule]. A cancelled job has no next time.
func (j *Job) Next(after time.Time) time.Time {
	if j.canceled.Load() {
		return time.Time{}
	}
	return j.schedule.Next(after)
}

// JobClass returns the class of job objects for one VM.
func JobClass() *object.Class[*Job] {
	return &object.Class[*Job]{
		Name: "job",
		Methods: map[string]func(*lua.LState, *Job) int{
			"cancel": func(L *lua.LState, j *Job) int {
				j.scheduler.end(j)
				if j.stop != nil {
					vm.Wait(L, func(context.Context) { j.stop() })
				}
				return 0
			},
		},
		Print: (*Job).String,
	}
}

// After implements after(PAUSE, f).
func (s *Scheduler) After(L *lua.LState) int {
	pause, err := readDelay(L.Get(1))
	if err != nil {
		return s.reject(L, "after", err)
	}
	s.env.RequireDaemon(L, "after")
	f, ok := L.Get(2).(*lua.LFunction)
	if !ok {
		return s.reject(L, "after", fmt.Errorf("want a function as the second argument, got %s", args.Show(L.Get(2))))
	}
	at := host.Here(L)
	j := &Job{name: fmt.Sprintf("after %v at %s", pause, at), schedule: &settings.Delay{Pause: pause}, listedAs: work.At(model.WorkAfter, at, "")}
	j.parent = work.ParentOf(vm.Context(L))
	s.add(L, "after", j, f, s.runner(j, f))
	L.Push(s.class.Object(L, j))
	return 1
}

// reject notes a wrong call, and returns a job object to Lua, so that the file
// continues and later mistakes show too.
func (s *Scheduler) reject(L *lua.LState, what string, err error) int {
	s.env.ReportMisuse(L, "%s: %v", what, err)
	L.Push(s.class.Object(L, &Job{scheduler: s, name: what}))
	return 1
}

// add declares a job while the policy loads, and starts it immediately afterwards.
// F is the function that it calls.
func (s *Scheduler) add(L *lua.LState, what string, j *Job, f *lua.LFunction, run func(context.Context)) {
	if err := s.env.Limits.Timers.Take(1); err != nil {
		L.RaiseError("%s: %v", what, err)
	}
	j.scheduler = s
	s.env.VM.Hold(j, f)
	if j.tracking != nil {
		j.freeNames = s.reserveNames(j)
		if j.isOnce {
			s.restrictToOneDirector(j)
		}
		s.identify(L, j, f)
		j.listedAs = model.Work{Kind: model.WorkJob, Name: j.tracking.Name}
		origin := model.WorkOrigin{ID: j.tracking.ID, IsJob: true, NeedsWarning: true}
		j.begins = &work.Run{Origin: origin, IsReserved: true, Timeout: j.timeout}
	}
	declared := model.Job{Name: j.title(), Schedule: j, Run: run, Tracking: j.tracking}
	if j.file != "" {
		declared.Files = []string{j.file}
	}
	if s.env.Loading.Load() {
		_, declared.AwaitsFirstDecision = j.schedule.(*settings.Delay)
		s.env.DeclareJob(declared)
		return
	}
	s.listIfPending(j)
	if j.begins != nil {
		j.caller = work.CallerOf(vm.Context(L))
		s.noteSchedule(L, j)
	}
	if j.parent.IsInRun() && s.env.Work.HasGrace() {
		go j.runWhenDue(run)
		return
	}
	var err error
	vm.Wait(L, func(ctx context.Context) { j.stop, err = s.env.Handle.Start(ctx, declared) })
	if err != nil {
		s.end(j)
		L.RaiseError("%s: %v", what, err)
	}
}

// noteSchedule makes sure that a repeating job that is created after the load does not vanish unnoticed at a reload.
func (s *Scheduler) noteSchedule(L *lua.LState, j *Job) {
	w := work.At(model.WorkTask, host.Here(L), j.name)
	w.Since = time.Now()
	w.Pending = true
	j.endSchedule = s.env.Work.NoteSchedule(work.ParentOf(vm.Context(L)), func() model.Work {
		w.Due = j.schedule.Next(time.Now())
		return w
	})
}

// runWhenDue keeps the time for a call of after that must outlast a reload, at which the engine drops its timers.
func (j *Job) runWhenDue(run func(context.Context)) {
	defer j.pending.End()
	select {
	case <-time.After(time.Until(j.schedule.Next(time.Now()))):
		run(context.Background())
	case <-j.pending.Ended():
	}
}

// ListDeclared lists the calls of after among the jobs of a policy that has just loaded. Until then, they could be
// rolled back.
func (s *Scheduler) ListDeclared(declared []model.Job) {
	for _, d := range declared {
		if j, ok := d.Schedule.(*Job); ok && !j.canceled.Load() {
			s.listIfPending(j)
		}
	}
}

func (s *Scheduler) listIfPending(j *Job) {
	delay, once := j.schedule.(*settings.Delay)
	if !once {
		return
	}
	w := j.listedAs
	w.Due = time.Now().Add(delay.Pause)
	j.pending = s.env.Work.Expect(j.parent, w, func() {
		_ = s.env.VM.Do(context.Background(), func(*lua.LState) error { // it fails if the policy can run no code, and so not the job
			s.end(j)
			return nil
		})
	})
}

// end marks a job as ended and frees its slot. The caller holds the VM lock.
func (s *Scheduler) end(j *Job) {
	if !j.canceled.Swap(true) {
		s.env.VM.Undo().Add(func() { j.canceled.Store(false) })
		s.env.Limits.Timers.Free(1)
		s.env.VM.Release(j)
		j.pending.End()
		if j.endSchedule != nil {
			j.endSchedule()
		}
		if j.freeNames != nil {
			j.freeNames()
		}
	}
}

// runner returns the function that runs a job once.
func (s *Scheduler) runner(j *Job, f *lua.LFunction) func(context.Context) {
	return func(ctx context.Context) { s.run(ctx, j, f) }
}

// run runs a job once and logs a new error. It returns the result for the job's record.
func (s *Scheduler) run(ctx context.Context, j *Job, f *lua.LFunction) error {
	if j.canceled.Load() {
		return nil
	}
	ctx, item := s.register(ctx, j)
	ctx = s.log.watch(ctx, j.title(), misuse.ResultsIgnored)
	var siblings *round
	if j.tracking == nil {
		siblings = s.log.join(j.title())
	}
	if j.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = pausable.WithTimeout(pausable.Start(ctx), j.timeout, fmt.Errorf("%w after %v", model.ErrJobTimeout, j.timeout))
		defer cancel()
	}
	err := s.env.VM.Do(ctx, func(L *lua.LState) error {
		if j.isDeleted.Load() {
			// The run was due just before the reload, which could not cancel it yet.
			return vm.ErrClosed
		}
		if j.canceled.Load() {
			// Another task has cancelled the job while it waited for the VM lock.
			return nil
		}
		if _, once := j.schedule.(*settings.Delay); once {
			s.end(j)
		}
		var arguments []lua.LValue
		if j.beginCall != nil {
			arguments = j.beginCall()
		}
		_, err := vm.Call(L, f, arguments...)
		return err
	})
	cause := context.Cause(ctx)
	if err != nil && errors.Is(cause, model.ErrJobTimeout) {
		err = cause // unlike other cancellations, this is a failure
	}
	if j.tracking != nil {
		err = cmp.Or(err, misuse.LastDropped(ctx))
		s.env.LogResult(j.title, err) // the job's record keeps the result across a reload
		s.env.Work.NoteResult(ctx, err)
	} else {
		s.log.leave(ctx, siblings, err, false)
	}
	last := item.End()
	if errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrCanceled) {
		return interruption{cause: cause, at: last.WaitsAt}
	}
	if err != nil {
		return model.JobFailure{Err: err, Output: item.Output()}
	}
	return nil
}

func (s *Scheduler) register(ctx context.Context, j *Job) (context.Context, *work.Item) {
	if j.begins != nil {
		run := *j.begins
		if run.Origin.IsJob {
			run.OnceJob = j.tracking.Once.ID()
			run.ProgramTimeout = cmp.Or(j.timeout, j.untilNextRunButOne())
		}
		return s.env.Work.Begin(work.WithCaller(ctx, j.caller), run, j.listedAs)
	}
	return s.env.Work.Start(j.parent.PassOn(ctx), j.listedAs)
}

// untilNextRunButOne is a time limit with which a program that hangs costs one run, while that of a nightly job has the
// whole night.
func (j *Job) untilNextRunButOne() time.Duration {
	next := j.schedule.Next(time.Now())
	// The program must have been killed by then, or that run would be skipped too.
	return time.Until(j.schedule.Next(next)).Truncate(time.Second) - time.Second
}

// An interruption is the result of a run that was cancelled.
type interruption struct {
	cause error
	at    string // where the run was waiting; may be empty
}

func (i interruption) Unwrap() error { return model.ErrJobInterrupted }

func (i interruption) Error() string {
	text := model.ErrJobInterrupted.Error()
	if byOperator, ok := errors.AsType[work.Cancelled](i.cause); ok {
		text = byOperator.Error()
	}
	if i.at != "" {
		text += "; it was waiting at " + i.at
	}
	return text
}
