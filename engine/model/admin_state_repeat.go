package model

import "time"

// deliveryTime is how much later than its deadline was computed an admin state may begin: it travels to the loop first,
// and perhaps to another director.
const deliveryTime = time.Second

// Renewed returns the admin state that results when a policy sets next on a server that has this set, and whether that
// changes anything. A job repeats its call at every run, so a deadline moves back only if it is longer than the one
// that the owner's admin state was given.
func (s AdminStateSet) Renewed(next AdminState, now time.Time) (m AdminState, isChange bool) {
	own := s.Of(next.Owner)
	if own.Kind != next.Kind {
		return next, true
	}
	if next.Until.IsZero() || repeatsDeadline(own, next.Until, now) {
		next.Until = own.Until
	}
	hasSameTimes := next.Until.Equal(own.Until) && next.Expires.Equal(own.Expires) && next.Grace == own.Grace
	gainsSessions := next.Sessions && !own.Sessions
	hasSameReasons := next.Why == own.Why && next.RollStopped == own.RollStopped
	return next, !hasSameTimes || gainsSessions || !hasSameReasons
}

// repeatsDeadline reports whether a deadline is later than that of an admin state only because time has passed.
func repeatsDeadline(m AdminState, deadline, now time.Time) bool {
	if m.Until.IsZero() || deadline.Before(m.Until) {
		return false
	}
	requested, granted := deadline.Sub(now), m.Until.Sub(m.Since)
	return requested <= granted+deliveryTime
}
