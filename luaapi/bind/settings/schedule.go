package settings

import (
	"hash/fnv"
	"sync"
	"time"

	"luavs/internal/clock/schedule"
	"luavs/luaapi/bind/args"
)

// MinInterval is the shortest pause between two runs of anything.
const MinInterval = 10 * time.Millisecond

// ReadSchedule reads every or cron, and returns the pause between two runs. The
// pause is 0 for a cron line.
func ReadSchedule(f *args.Fields, usual time.Duration) (schedule.Schedule, time.Duration) {
	every := f.Duration("every", usual, MinInterval)
	line := f.String("cron", "")
	if line == "" {
		return schedule.Every(every), every
	}
	if f.Has("every") {
		f.Mistake("cron", "cannot be combined with every")
	}
	s, err := ParseCron(line)
	if err != nil {
		f.Mistake("cron", "%v", err)
	}
	return s, 0
}

// grid is a schedule of equal pauses. Its runs fall on the same times after a
// reload or a restart, so that neither postpones a rare job for ever.
type grid struct{ pause, phase time.Duration }

// NewGrid returns a schedule with equal pauses. Jobs of different names run at
// different times, so that they do not all start at once.
func NewGrid(pause time.Duration, name string) schedule.Schedule {
	h := fnv.New64a()
	h.Write([]byte(name))
	return grid{pause: pause, phase: time.Duration(h.Sum64() % uint64(pause))}
}

// Next implements [schedule.Schedule].
func (g grid) Next(after time.Time) time.Time {
	next := after.Truncate(g.pause).Add(g.phase)
	for !next.After(after) {
		next = next.Add(g.pause)
	}
	return next
}

// A Delay is a schedule with a single run, Pause after Next is first called.
type Delay struct {
	Pause time.Duration

	once sync.Once
	at   time.Time
}

// Next implements [schedule.Schedule].
func (d *Delay) Next(after time.Time) time.Time {
	asked := true
	d.once.Do(func() { d.at, asked = after.Add(d.Pause), false })
	if asked && !d.at.After(after) {
		return time.Time{}
	}
	return d.at
}

// zonedGrid is a schedule of equal intervals on the clocks of a time zone.
type zonedGrid struct {
	interval time.Duration
	zone     *time.Location
}

// NewZonedGrid returns a schedule whose intervals are aligned to midnight in a zone. It treats daylight
// saving time as cron lines do.
func NewZonedGrid(interval time.Duration, zone *time.Location) schedule.Schedule {
	return zonedGrid{interval, zone}
}

// Next implements [schedule.Schedule].
func (g zonedGrid) Next(after time.Time) time.Time {
	now := clockTime(after.In(g.zone))
	clock := now.Truncate(g.interval).Add(g.interval)
	if g.interval <= time.Hour {
		return after.Round(0).Add(clock.Sub(now))
	}
	for ; ; clock = clock.Add(g.interval) {
		if next := firstTimeAt(clock.Truncate(time.Second), g.zone); next.After(after) {
			return next.In(after.Location())
		}
	}
}
