package monitor

import (
	"slices"
	"time"

	"luavs/engine/health"
	"luavs/engine/model"
)

// probesAtOnce is how many checks run at once unless the policy sets a limit.
const probesAtOnce = 4096

// probeLimiter limits how many checks run at once. The others wait in a queue for each service, and the
// queues take turns, so that a service with many hanging servers delays others by one turn only. Checks
// that are up have a queue of their own.
type probeLimiter struct {
	limit       int // above zero
	running     int
	waiting     int
	queues      []*serviceQueue // in the order of their turns; none is empty
	byService   map[queueKey]*serviceQueue
	files       *OpenFiles
	lackedFiles bool // that is why a run waited last
}

type queueKey struct {
	service *model.Service
	up      bool
}

// serviceQueue has the waiting runs of one service, in the order in which they were due.
type serviceQueue struct {
	key     queueKey
	waiting []waitingRun
}

// waitingRun is a monitor that waits, and when it was due.
type waitingRun struct {
	*Monitor
	due time.Time
}

func newProbeLimiter(limit int) probeLimiter {
	return probeLimiter{limit: limit, byService: map[queueKey]*serviceQueue{}}
}

func (l *probeLimiter) hasRoom() bool {
	return l.running < l.limit && (l.running < alwaysRunning || !l.files.areUsedUp())
}

func (l *probeLimiter) add(running int) {
	l.running += running
	l.files.add(running)
}

// acquire reports whether a monitor that was due at a time may start; else it waits.
func (l *probeLimiter) acquire(m *Monitor, due time.Time) bool {
	if l.hasRoom() {
		l.add(1)
		return true
	}
	l.lackedFiles = l.running < l.limit
	s := queueKey{m.servers[0].Service(), m.State() == health.StateUp}
	q := l.byService[s]
	if q == nil {
		q = &serviceQueue{key: s}
		l.byService[s] = q
		l.queues = append(l.queues, q)
	}
	q.waiting = append(q.waiting, waitingRun{m, due})
	l.waiting++
	return false
}

// release records that a run has ended, and returns the one that may start in its place, if any waits.
func (l *probeLimiter) release() (next waitingRun, ok bool) {
	l.add(-1)
	for l.hasRoom() && len(l.queues) > 0 {
		next = l.next()
		if !next.stopped {
			l.add(1)
			return next, true
		}
	}
	return waitingRun{}, false
}

// next takes the first run of the queue whose turn it is.
func (l *probeLimiter) next() waitingRun {
	q := l.queues[0]
	l.queues = slices.Delete(l.queues, 0, 1)
	first := q.waiting[0]
	q.waiting = q.waiting[1:]
	l.waiting--
	if len(q.waiting) == 0 {
		delete(l.byService, q.key)
	} else {
		l.queues = append(l.queues, q)
	}
	return first
}

// reset sets a new limit, and drops all waiting runs. Those under way go on.
func (l *probeLimiter) reset(limit int) {
	running, files := l.running, l.files
	*l = newProbeLimiter(limit)
	l.running, l.files = running, files
}
