package control

import (
	"time"

	"luavs/engine/model"
	"luavs/internal/clock/schedule"
	"luavs/ipvs"
)

// followPause is the least time between two decisions of a service that other services cause. Two functions that read
// each other could otherwise take turns as fast as they can run.
const followPause = time.Second

// followers repeats the decisions that rest on an outdated state of another service.
type followers struct {
	env      *serviceEnv
	services *serviceSet
	// all has the services whose policy function has ever read another one.
	all map[ipvs.ServiceKey]*follower
}

type follower struct {
	// seen is what the last decision has read. It is nil once that is known to be outdated.
	seen       map[ipvs.ServiceKey]model.Digest
	repeat     schedule.Func
	repeatedAt time.Time
}

// record stores what a decision has read, even if it has failed.
func (fs *followers) record(key ipvs.ServiceKey, seen map[ipvs.ServiceKey]model.Digest) {
	if fs.all[key] == nil && len(seen) > 0 {
		fs.all[key] = &follower{}
	}
	if f := fs.all[key]; f != nil {
		f.seen = seen
		fs.env.queue.Remove(&f.repeat)
	}
}

// scheduleOutdated runs at the end of each cycle, when the rotations are final.
func (fs *followers) scheduleOutdated() {
	if !fs.env.changes.needs(stepView) {
		return
	}
	for key, f := range fs.all {
		s := fs.services.declared[key]
		switch {
		case s == nil:
			fs.env.queue.Remove(&f.repeat)
			delete(fs.all, key)
		case fs.isOutdated(s, f):
			f.seen = nil
			f.repeat.Run = func(now time.Time) {
				f.repeatedAt = now
				if s := fs.services.declared[key]; s != nil {
					fs.env.changes.add(s, inputChanged)
				}
			}
			fs.env.queue.Schedule(&f.repeat, schedule.Latest(time.Now(), f.repeatedAt.Add(followPause)))
		}
	}
}

// isOutdated also finds a change that came while the function was running, because its return changes its service.
func (fs *followers) isOutdated(s *service, f *follower) bool {
	for key, digest := range f.seen {
		other := fs.services.declared[key]
		if other == nil {
			continue
		}
		mayDiffer := s.pending.has(stepView) || other.pending.has(stepView)
		if mayDiffer && other.currentView().Digest() != digest {
			return true
		}
	}
	return false
}
