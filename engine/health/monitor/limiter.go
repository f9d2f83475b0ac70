package monitor

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"luavs/engine/model"
)

// A run waits while its policy has too many in progress, or the process has too few file descriptors. Runs that start
// late cause a warning.

const (
	// defaultConcurrency is how many checks may run concurrently unless the policy sets a limit.
	defaultConcurrency = 4096

	// guaranteedConcurrency is how many checks a policy may run even if other policies use up all file descriptors.
	guaranteedConcurrency = 4
)

// A limiter bounds how many checks of a policy run concurrently.
//
// The other runs wait in queues that take turns. Each virtual server has one queue for checks that are up and one for
// the rest, so that many hanging servers delay the checks of healthy ones by only one turn.
type limiter struct {
	limit   int
	running int
	waiting int

	// queues holds the non-empty queues in the order of their turns, and byKey indexes them.
	queues []*waitQueue
	byKey  map[queueKey]*waitQueue

	files   *OpenFiles
	backlog responseBacklog

	// These say whether the last run that had to wait did so because of files or of backlog, rather than limit.
	lackedFiles      bool
	waitedForBacklog bool
}

type queueKey struct {
	service *model.Service
	isUp    bool
}

// A waitQueue holds runs in the order in which they became due.
type waitQueue struct {
	key  queueKey
	runs []waitingRun
}

type waitingRun struct {
	monitor *Monitor
	due     time.Time
}

// newLimiter returns a limiter for a limit above zero.
func newLimiter(limit int) limiter {
	return limiter{limit: limit, byKey: map[queueKey]*waitQueue{}}
}

// acquire reports whether a run may start now. If not, the run waits until [limiter.release] returns it.
func (l *limiter) acquire(m *Monitor, due time.Time) bool {
	waitsForBacklog := l.backlog.isFull() && m.check.Evaluator != nil
	if l.hasRoom() && !waitsForBacklog {
		l.addRunning(1)
		return true
	}
	l.lackedFiles = !l.hasRoom() && l.running < l.limit
	l.waitedForBacklog = waitsForBacklog
	l.enqueue(waitingRun{monitor: m, due: due})
	return false
}

// release records that a run has ended. If another run is waiting, it returns that run, which the caller must start.
func (l *limiter) release() (next waitingRun, ok bool) {
	l.addRunning(-1)
	if l.backlog.isFull() {
		// The runs that make up the backlog have yet to end, and each then passes on its slot.
		return waitingRun{}, false
	}
	for l.hasRoom() && len(l.queues) > 0 {
		next = l.dequeue()
		if !next.monitor.stopped {
			l.addRunning(1)
			return next, true
		}
	}
	return waitingRun{}, false
}

// reset sets a new limit at a reload. It drops all waiting runs, because the reload schedules each remaining monitor
// again. Runs in progress still count.
func (l *limiter) reset(limit int) {
	fresh := newLimiter(limit)
	fresh.running = l.running
	fresh.files = l.files
	fresh.backlog = l.backlog
	*l = fresh
}

func (l *limiter) hasRoom() bool {
	if l.running >= l.limit {
		return false
	}
	return l.running < guaranteedConcurrency || !l.files.areUsedUp()
}

func (l *limiter) addRunning(delta int) {
	l.running += delta
	l.files.addRunning(delta)
}

func (l *limiter) enqueue(run waitingRun) {
	m := run.monitor
	key := queueKey{service: m.servers[0].Service(), isUp: m.State() == model.StateUp}
	queue := l.byKey[key]
	if queue == nil {
		queue = &waitQueue{key: key}
		l.byKey[key] = queue
		l.queues = append(l.queues, queue)
	}
	queue.runs = append(queue.runs, run)
	l.waiting++
}

// dequeue takes the first run of the queue whose turn it is, and sends that queue to the back.
func (l *limiter) dequeue() waitingRun {
	queue := l.queues[0]
	l.queues = slices.Delete(l.queues, 0, 1)

	run := queue.runs[0]
	queue.runs = queue.runs[1:]
	l.waiting--

	if len(queue.runs) == 0 {
		delete(l.byKey, queue.key)
	} else {
		l.queues = append(l.queues, queue)
	}
	return run
}

// checksFilePercent is the share of the file descriptors that checks may use. The rest is reserved for policy files,
// the admin socket and the connection to the kernel.
const checksFilePercent = 75

// OpenFiles keeps the running checks of all policies from using up the file descriptors of the process. It assumes one
// descriptor for each check. It is safe for concurrent use, and a nil *OpenFiles imposes no limit.
type OpenFiles struct {
	limit   int64
	running atomic.Int64
}

// NewOpenFiles reads the limit of the process, which the Go runtime has already raised as far as the system allows.
func NewOpenFiles() *OpenFiles {
	var rlimit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &rlimit); err != nil {
		// An unknown limit is treated as no limit, so that checks still run.
		return &OpenFiles{limit: math.MaxInt32}
	}
	return &OpenFiles{limit: int64(min(rlimit.Cur, math.MaxInt32))}
}

func (f *OpenFiles) areUsedUp() bool {
	return f != nil && f.running.Load() >= f.limit*checksFilePercent/100
}

func (f *OpenFiles) addRunning(delta int) {
	if f != nil {
		f.running.Add(int64(delta))
	}
}

// LimitFiles makes the checks of the set count against a limit that all sets share. Call done after the last use of the
// set, to release the descriptors that are still counted for its unfinished runs.
func (s *Set) LimitFiles(files *OpenFiles) (done func()) {
	s.limiter.files = files
	return func() { files.addRunning(-s.limiter.running) }
}

const (
	// maxStartDelay is how late a run may start without a warning.
	maxStartDelay = time.Second

	// recoveryTime is how long all runs must start on time before the warning ends.
	recoveryTime = 30 * time.Second
)

// lateness describes the last run that started too late. It is zero while runs start on time.
type lateness struct {
	delay     time.Duration
	startedAt time.Time
}

func (l lateness) isLate() bool { return l.delay > 0 }

// recordLateness records the delay with which a run starts. Only the first late run of a series is logged.
func (s *Set) recordLateness(delay time.Duration, now time.Time) {
	if delay <= maxStartDelay {
		return
	}
	// A stall of the process has been logged already, and every policy would otherwise add a warning of its own.
	isCausedByStall := now.Sub(s.lastStall.Ended) <= maxStartDelay
	if isCausedByStall {
		return
	}

	if !s.lateness.isLate() {
		s.Log.Warn("checks start late; the schedule cannot be met", "late", delay.Round(time.Millisecond),
			"running", s.limiter.running, "limit", s.limiter.limit, "waiting", s.limiter.waiting)
	}
	s.lateness = lateness{delay: delay, startedAt: now}
}

// clearLateness ends the warning once runs have started on time for long enough.
func (s *Set) clearLateness(now time.Time) {
	if s.lateness.isLate() && now.Sub(s.lateness.startedAt) >= recoveryTime {
		s.lateness = lateness{}
		s.Log.Info("checks start on time again")
	}
}

// latenessProblem describes for the status how late runs start. It returns "" if they are on time.
func (s *Set) latenessProblem() string {
	if !s.lateness.isLate() {
		return ""
	}
	problem := fmt.Sprintf("checks start %v late: %d running, %d waiting",
		s.lateness.delay.Round(time.Millisecond), s.limiter.running, s.limiter.waiting)
	if s.limiter.lackedFiles {
		problem += fmt.Sprintf("; LuaVS may open only %d files: raise LimitNOFILE in systemd, or ulimit -Hn",
			s.limiter.files.limit)
	}
	if s.limiter.waitedForBacklog {
		problem += fmt.Sprintf("; %d MiB of responses wait for the functions of their checks: "+
			"request smaller pages, or check less often", fullBacklog>>20)
	}
	return problem
}
