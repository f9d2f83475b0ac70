package schedule

import "time"

// A Schedule says when something is due. A parsed cron expression implements it, as do [Every] and [Once].
type Schedule interface {
	// Next returns the first due time that is later than after, or the zero time if there is none.
	Next(after time.Time) time.Time
}

// Every is a schedule with a fixed interval, which must be positive.
type Every time.Duration

// Next implements [Schedule].
func (e Every) Next(after time.Time) time.Time { return after.Add(time.Duration(e)) }

// Once is a schedule that is due at a single time.
type Once time.Time

// Next implements [Schedule].
func (o Once) Next(after time.Time) time.Time {
	due := time.Time(o)
	if due.After(after) {
		return due
	}
	return time.Time{}
}
