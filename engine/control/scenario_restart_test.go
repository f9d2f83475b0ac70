package control

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"luavs/engine/model"
	"luavs/internal/testkit/ipvstest"
	"luavs/ipvs"
)

// This file has the saved state of scenarios (see TestScenarios), and the commands that concern restarts.

// memorySaver is a [model.Saver] that simulates a state file. It encodes the state as JSON, as the real one does, and
// new state only reaches its simulated disk with Sync.
type memorySaver struct {
	mu sync.Mutex

	// latest is what a clean shutdown would leave, and onDisk is what a killed process would leave.
	latest map[ipvs.ServiceKey][]byte
	onDisk map[ipvs.ServiceKey][]byte
}

func newMemorySaver() *memorySaver {
	return &memorySaver{latest: map[ipvs.ServiceKey][]byte{}, onDisk: map[ipvs.ServiceKey][]byte{}}
}

// Recall implements [model.Saver]. A new process calls it, so what it returns must have been on disk.
func (k *memorySaver) Recall() map[ipvs.ServiceKey]*model.SavedService {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.onDisk = maps.Clone(k.latest)

	all := map[ipvs.ServiceKey]*model.SavedService{}
	for key, encoded := range k.latest {
		all[key] = new(model.SavedService)
		if err := json.Unmarshal(encoded, all[key]); err != nil {
			panic(err)
		}
	}
	return all
}

// Save implements [model.Saver]. A deletion reaches the disk immediately, which is the worst case for expectOnDisk.
func (k *memorySaver) Save(key ipvs.ServiceKey, state *model.SavedService) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if state == nil {
		delete(k.latest, key)
		delete(k.onDisk, key)
		return
	}

	encoded, err := json.Marshal(state)
	if err != nil {
		panic(err)
	}
	k.latest[key] = encoded
}

// Sync implements [model.Saver].
func (k *memorySaver) Sync(context.Context) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.onDisk = maps.Clone(k.latest)
	return nil
}

// expectOnDisk checks that the services which are about to be changed in the kernel are on disk. Otherwise a crash
// would leave them without an owner. Services with a firewall mark are exempt: in these tests, they are the private
// services of data-path checks, which the next process recognises by their marks.
func (k *memorySaver) expectOnDisk(t *testing.T, changes []ipvs.Change) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, c := range changes {
		key := c.Service.ServiceKey
		if key.FWMark == 0 && k.onDisk[key] == nil {
			t.Errorf("%v is changed in the kernel, want it to be on disk first", key)
			return
		}
	}
}

// jsonTime matches a time in JSON, including its quotes.
var jsonTime = regexp.MustCompile(`"[12][0-9]{3}-[^"]+T[^"]+"`)

// shiftTimes makes all saved times later, which is how they look after the clock was set back.
func (k *memorySaver) shiftTimes(by time.Duration) {
	const layout = `"` + time.RFC3339Nano + `"`
	shift := func(quoted []byte) []byte {
		saved, err := time.Parse(layout, string(quoted))
		if err != nil {
			panic(err)
		}
		return saved.Add(by).AppendFormat(nil, layout)
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	for key, encoded := range k.latest {
		k.latest[key] = jsonTime.ReplaceAllFunc(encoded, shift)
	}
}

// restart implements "restart [lost|killed|upgraded|back DURATION|boot ID]", which starts a new engine without any policy.
// With "lost" it has no saved state, with "killed" only what had reached the disk, and with "back" its clock was set back.
// With "upgraded", the state lacks the removed servers, like that of 0.7.0. With "boot", it knows the machine's boot by
// that ID from now on, as under the proxy.
func (s *scenario) restart(args []string) error {
	s.stop()
	switch optionalArg(args, 0) {
	case "lost":
		s.saved = newMemorySaver()
	case "killed":
		s.saved.latest = s.saved.onDisk
	case "upgraded":
		for key, saved := range s.saved.Recall() {
			saved.Servers = filter(saved.Servers, func(k model.SavedServer) bool { return k.Removed == nil })
			s.saved.Save(key, saved)
		}
	case "boot":
		s.boot = args[1]
	case "back":
		s.saved.shiftTimes(s.duration(args[1]))
	}
	s.start()
	return nil
}

// hold implements "hold", after which services that are no longer declared stay in the kernel.
func (s *scenario) hold([]string) error {
	s.engine.Hold()
	return nil
}

// release implements "release", which removes the services that the engine owns and no policy declares.
func (s *scenario) release([]string) error { return s.engine.Release(s.t.Context()) }

// expectSaved implements "saved [SERVICE...]", which expects saved state for exactly these services.
func (s *scenario) expectSaved(args []string) error {
	s.saved.mu.Lock()
	defer s.saved.mu.Unlock()
	var got, want []string
	for key := range s.saved.latest {
		got = append(got, key.String())
	}
	slices.Sort(got)
	for _, number := range args {
		want = append(want, s.keys[number].String())
	}
	return wantWords(got, want)
}

// expectOwned implements "owned SERVICE yes|no", which expects whether the engine regards the service as its own.
func (s *scenario) expectOwned(args []string) error {
	got := s.engine.shared.owns(ipvstest.VIP(s.number(args[0])))
	if want := args[1] == "yes"; got != want {
		return fmt.Errorf("got %v, want %v", got, want)
	}
	return nil
}
