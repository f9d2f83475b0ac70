package reload

import (
	"bytes"
	"encoding/json"
	"sync"
	"time"

	"luavs/luaapi/internal/follow"
)

// followInterval is the shortest time between two reloads for data.follow. Of the values in between, the last counts.
const followInterval = time.Second

// An inbox has the latest values that policies have received for data.follow. Any goroutine may use it.
type inbox struct {
	ready chan struct{} // receives after a change

	mu       sync.Mutex
	received map[string]follow.Values // by file
	signalAt time.Time                // when ready was or will be sent last
}

func newInbox() *inbox {
	return &inbox{ready: make(chan struct{}, 1), received: map[string]follow.Values{}}
}

// receiver returns the function that takes the values of one version of a file. The first value of each version counts
// as a change, because the version may have been loading when the same value came.
func (in *inbox) receiver(file string) func(name string, value json.RawMessage) {
	seen := map[string]bool{}
	return func(name string, value json.RawMessage) {
		in.mu.Lock()
		defer in.mu.Unlock()
		if seen[name] && bytes.Equal(in.received[file][name].JSON, value) {
			return
		}
		seen[name] = true
		in.received[file] = in.received[file].With(name, value, time.Now())
		in.scheduleSignal()
	}
}

func (in *inbox) scheduleSignal() {
	now := time.Now()
	if in.signalAt.After(now) {
		return
	}
	delay := max(0, in.signalAt.Add(followInterval).Sub(now))
	in.signalAt = now.Add(delay)
	time.AfterFunc(delay, func() {
		select {
		case in.ready <- struct{}{}:
		default:
		}
	})
}

// latest returns the values for the next load of a file: those in effect, updated with what has arrived.
func (in *inbox) latest(file string, inEffect follow.Values) follow.Values {
	in.mu.Lock()
	defer in.mu.Unlock()
	for name, v := range in.received[file] {
		inEffect = inEffect.With(name, v.JSON, v.Received)
	}
	return inEffect
}

// prune forgets what a file has received but no longer follows.
func (in *inbox) prune(file string, followed follow.Values) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for name := range in.received[file] {
		if _, ok := followed[name]; !ok {
			delete(in.received[file], name)
		}
	}
	if len(in.received[file]) == 0 {
		delete(in.received, file)
	}
}

// awaitingData returns the active files that do not know their virtual servers yet.
func (s *Set) awaitingData() (files []string) {
	for file, p := range s.active {
		if p.src.followed.Pending() {
			files = append(files, file)
		}
	}
	return files
}
