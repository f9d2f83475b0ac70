package monitor

import (
	"slices"
	"time"

	"luavs/engine/model"
)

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
