package reload

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"luavs/luaapi/policy/follow"
)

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
