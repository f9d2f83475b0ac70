package schedule

import "time"

// A Timer fires when it is due. It is in one queue at most.
type Timer interface {
	Index() *Place          // only the queue changes it
	Fire(at, now time.Time) // called when it is due; at is when it was; must not block
}

// A Place is the position of a Timer in its queue, plus one; zero: it is in none.
type Place int32

// Taken reports whether the timer is in a queue.
func (s Place) Taken() bool { return s > 0 }

// Func is a Timer that calls a function. It takes more memory than others.
type Func struct {
	due Place
	Run func(now time.Time)
}

// Index implements [Timer].
func (t *Func) Index() *Place { return &t.due }

// Fire implements [Timer].
func (t *Func) Fire(_, now time.Time) { t.Run(now) }

// Queue has what is due, soonest first. It is not for concurrent use. The zero queue is empty.
type Queue struct{ slots []slot }

// Monotonic returns t with a reading of the monotonic clock, relative to now. Times of day and times
// from disk have none. Once the wall clock is set, times with and without a reading cannot be compared.
func Monotonic(t, now time.Time) time.Time {
	if t.IsZero() || t != t.Round(0) {
		return t
	}
	return now.Add(t.Sub(now))
}

// slot is an element of the queue, which is a binary heap. It has the time, so that comparisons need
// not load the timer.
type slot struct {
	at    time.Time
	timer Timer
}

// Schedule makes t due at a time, and no longer at another one; the zero time removes it. Setting the
// wall clock does not change when a timer fires: call [Queue.ClockSet] for times of day.
func (q *Queue) Schedule(t Timer, at time.Time) {
	if at.IsZero() {
		q.Remove(t)
		return
	}
	s := slot{at, t}
	if at == at.Round(0) { // on some virtual machines, each look at the clock is a system call
		s.at = Monotonic(at, time.Now())
	}
	if !t.Index().Taken() {
		q.slots = append(q.slots, s)
		*t.Index() = Place(len(q.slots))
	}
	q.settle(int(*t.Index())-1, s)
}

// Remove removes t, if it is in the queue.
func (q *Queue) Remove(t Timer) {
	if !t.Index().Taken() {
		return
	}
	at, end := int(*t.Index())-1, len(q.slots)-1
	last := q.slots[end]
	q.slots[end] = slot{}
	q.slots = q.slots[:end]
	*t.Index() = 0
	if at < end {
		q.settle(at, last)
	}
}

// settle puts s into the free place at, or moves others until one is free where s belongs.
func (q *Queue) settle(at int, s slot) {
	for at > 0 && s.at.Before(q.slots[(at-1)/2].at) {
		q.set(at, q.slots[(at-1)/2])
		at = (at - 1) / 2
	}
	for {
		child := 2*at + 1
		if child+1 < len(q.slots) && q.slots[child+1].at.Before(q.slots[child].at) {
			child++
		}
		if child >= len(q.slots) || !q.slots[child].at.Before(s.at) {
			q.set(at, s)
			return
		}
		q.set(at, q.slots[child])
		at = child
	}
}

func (q *Queue) set(at int, s slot) {
	q.slots[at] = s
	*s.timer.Index() = Place(at + 1)
}

// When returns when t is due, or the zero time if it never is.
func (q *Queue) When(t Timer) time.Time {
	if !t.Index().Taken() {
		return time.Time{}
	}
	return q.slots[*t.Index()-1].at
}

// Len returns how many timers are due at some time.
func (q *Queue) Len() int { return len(q.slots) }

// Next returns when the soonest is due, or the zero time if nothing ever is.
func (q *Queue) Next() time.Time {
	if len(q.slots) == 0 {
		return time.Time{}
	}
	return q.slots[0].at
}

// FireDue fires all that is due now, and reports whether anything was.
func (q *Queue) FireDue(now time.Time) (fired bool) {
	for len(q.slots) > 0 && !q.slots[0].at.After(now) {
		due := q.slots[0]
		q.Remove(due.timer)
		due.timer.Fire(due.at, now)
		fired = true
	}
	return fired
}

// ClockSet reschedules a timer that waits for a time of day, after the clock was set: for now if that
// time has passed, or else for the next one. A timer whose schedule has no next one stays due.
func (q *Queue) ClockSet(t Timer, s Schedule, now time.Time) {
	if !t.Index().Taken() {
		return
	}
	next := s.Next(now)
	if next != next.Round(0) {
		return // by the monotonic clock: a pause, which goes on
	}
	if was := q.When(t).Round(0); !was.After(now.Round(0)) {
		next = was
	}
	if !next.IsZero() {
		q.Schedule(t, Monotonic(next, now))
	}
}
