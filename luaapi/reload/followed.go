package reload

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"luavs/luaapi/policy/follow"
)

// A new value of data.follow reloads the policy that follows it. If the file has an error, its active version gets the
// value.

// followInterval is the shortest time between two reloads for data.follow. Of the values in between, the last counts.
const followInterval = time.Second

// An inbox has the latest values that policies have received for data.follow. Any goroutine may use it.
type inbox struct {
	// ready is raised after a change.
	ready signal

	// mu guards the fields below.
	mu sync.Mutex

	// received is indexed by file.
	received map[string]follow.Values

	// signalAt is the time of the latest signal. It is in the future while one is scheduled.
	signalAt time.Time
}

func newInbox() *inbox {
	return &inbox{ready: newSignal(), received: map[string]follow.Values{}}
}

// receiver returns the function that takes the values of one version of a file. The first value of each version counts
// as a change, because the version may have been loading when its predecessor received the same value.
func (in *inbox) receiver(file string) func(name string, value json.RawMessage) {
	hasReceived := map[string]bool{}
	return func(name string, value json.RawMessage) {
		in.mu.Lock()
		defer in.mu.Unlock()
		isRepetition := hasReceived[name] && bytes.Equal(in.received[file][name].JSON, value)
		if isRepetition {
			return
		}
		hasReceived[name] = true
		in.received[file] = in.received[file].With(name, value, time.Now())
		in.scheduleSignal()
	}
}

// scheduleSignal raises ready as soon as followInterval allows. The caller holds mu.
func (in *inbox) scheduleSignal() {
	now := time.Now()
	if in.signalAt.After(now) {
		return
	}
	earliest := in.signalAt.Add(followInterval)
	delay := max(0, earliest.Sub(now))
	in.signalAt = now.Add(delay)
	time.AfterFunc(delay, in.ready.raise)
}

// latest returns the values for the next load of a file: those in effect, updated with what has arrived.
func (in *inbox) latest(file string, inEffect follow.Values) follow.Values {
	in.mu.Lock()
	defer in.mu.Unlock()
	values := inEffect
	for name, value := range in.received[file] {
		values = values.With(name, value.JSON, value.Received)
	}
	return values
}

// prune forgets what a file has received but no longer follows.
func (in *inbox) prune(file string, followed follow.Values) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for name := range in.received[file] {
		if _, isFollowed := followed[name]; !isFollowed {
			delete(in.received[file], name)
		}
	}
	if len(in.received[file]) == 0 {
		delete(in.received, file)
	}
}

// awaitingData returns the active files that wait for a first value, and so do not know their virtual servers yet.
func (s *Set) awaitingData() (files []string) {
	for file, p := range s.active {
		if p.src.followed.Pending() {
			files = append(files, file)
		}
	}
	return files
}

// movedValues returns the values that a new version lacks, and that another file stops following in the same reload.
// Without them, the virtual servers of a data.follow that has moved would be removed until its next value arrives.
func (s *Set) movedValues(d *draft, p *Policy) follow.Values {
	moved := follow.Values{}
	if !p.src.followed.Pending() {
		return moved
	}
	for _, file := range slices.Sorted(maps.Keys(s.lastGood)) {
		for name, value := range s.lastGood[file].followed {
			own, isFollowed := p.src.followed[name]
			isLacking := isFollowed && own.JSON == nil
			if isLacking && value.JSON != nil && d.stopsFollowing(file, name) {
				moved[name] = value
			}
		}
	}
	return moved
}

// stopsFollowing reports whether a file is deleted, or has a new version without the data.follow of a name.
func (d *draft) stopsFollowing(file, name string) bool {
	next := d.loaded[file]
	if next == nil {
		return !d.mayHave(file)
	}
	_, isFollowed := next.src.followed[name]
	return !isFollowed
}

// followWithLastGood gives new values of data.follow to the active versions of the files that a draft cannot apply. If
// a version cannot take them either, the error of its file says so.
func (s *Set) followWithLastGood(ctx context.Context, d *draft) {
	for _, file := range slices.Sorted(maps.Keys(s.active)) {
		path, hasFailed := s.failedPathOf(d, file)
		if !hasFailed {
			continue
		}
		active := s.active[file]
		src := active.src
		src.followed = s.inbox.latest(file, src.followed)
		if active.src.followed.Current(src.followed) {
			active.refusedValues = nil
			continue
		}

		stopped := fmt.Errorf("%s: updates from data.follow have stopped, because the latest document cannot be applied", file)
		if active.hasTextOf(d.sources[file]) {
			// The draft has tried the same version with these values, and has the reason.
			d.failed[path] = errors.Join(d.failed[path], stopped)
			continue
		}
		s.tryValues(ctx, d, src)
		if refused := active.refusedValues; refused != nil {
			d.failed[path] = errors.Join(d.failed[path], stopped, refused.err)
		}
	}
}

// failedPathOf returns the path whose error keeps a file from being applied: its own, or that of its directory. A file
// that is still loading has failed only if its last attempt has.
func (s *Set) failedPathOf(d *draft, file string) (path string, hasFailed bool) {
	err := d.failed[file]
	if err == nil {
		directory := filepath.Dir(file)
		return directory, d.failed[directory] != nil && !d.has(file)
	}
	hasFailedBefore := s.hasFailed(file) && !s.failed[file].isSlow
	return file, !isSlow(err) || hasFailedBefore
}

// hasTextOf is like [Policy.isCurrent], but ignores the values of data.follow.
func (p *Policy) hasTextOf(current source) bool {
	current.followed = p.src.followed
	return p.isCurrent(current)
}

// tryValues loads an active version with new values. It adds the result to the draft, or sets refusedValues. Refused
// values are retried as rarely as a rejected file.
func (s *Set) tryValues(ctx context.Context, d *draft, src source) {
	active := s.active[src.path]
	if src.files == nil {
		// The load would take the required files from the disk, and so apply a part of the rejected edit.
		err := fmt.Errorf("%s: the files of the last good version were too large to keep", src.path)
		active.refusedValues = &rejectedFile{err: err}
		return
	}
	if refused := active.refusedValues; refused.hasValuesOf(src) && !refused.isDue() {
		return
	}

	src.credentials = s.credentialsFor(src)
	load := s.loads.start(ctx, src)
	p, err := s.loads.get(ctx, src)
	if isSlow(err) {
		return
	}
	if !load.src.followed.Current(src.followed) {
		// Newer values have arrived during a slow load.
		s.loads.ready.raise()
	}
	if err == nil {
		d.opened = append(d.opened, p)
		err = s.checkUpdate(d, p)
	}
	if err != nil {
		active.refusedValues = &rejectedFile{followed: load.src.followed, err: err, at: time.Now()}
		return
	}
	active.refusedValues = nil
	d.lastGood[src.path] = p
}

// checkUpdate returns an error if a policy conflicts with the result of a draft, or drops what may have moved into a
// rejected file.
func (s *Set) checkUpdate(d *draft, p *Policy) error {
	file := p.src.path
	plan := newChangePlan()
	plan.active = s.planChanges(d).result()
	maps.Copy(plan.invalid, d.failed)
	plan.next[file] = p.Config()
	plan.unedited[file] = true
	plan.resolve()
	if len(plan.next) > 0 {
		return nil
	}
	return plan.failures()[file]
}
