package vrrp

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"luavs/engine/journal"
)

// Options are what a [Set] works with.
type Options struct {
	Log     *slog.Logger
	Journal *journal.Journal
	Keeper  journal.Keeper // saves yields
	Kernel  SyncDaemons

	// Health returns what the checks say that count for a policy.
	Health func(ctx context.Context, policy string) (Health, error)

	// Repeater is the command line with which this program calls [Repeat].
	Repeater []string

	// Simulated makes it act as a lone director that sends nothing and changes no address.
	Simulated bool
}

// A Set runs the specs of all policies. Any goroutine may call its methods.
type Set struct {
	Options
	running  sync.WaitGroup
	repeater repeater

	mu        sync.Mutex
	instances []*instance
	yields    map[string]Yield // by name
	ended     bool
}

// NewSet returns a set without specs. Call [Set.Run] to end those that it gets.
func NewSet(o Options) *Set {
	s := &Set{Options: o, yields: map[string]Yield{}}
	for name, text := range o.Keeper.Recall() {
		var y Yield
		if json.Unmarshal(text, &y) == nil {
			s.yields[name] = y
		}
	}
	return s
}

// Run keeps the sync daemons running until ctx ends. Then it hands all addresses over, which takes up to
// three seconds. Addresses that nobody takes stay, and so do the sync daemons.
func (s *Set) Run(ctx context.Context) {
	s.running.Go(func() { s.keepRepeating(ctx) })
	s.keepSyncing(ctx)
	s.mu.Lock()
	s.ended = true
	for _, in := range s.instances {
		in.end(nil)
	}
	s.mu.Unlock()
	s.running.Wait()
}

// Declare makes these the specs of the set. They must have no [Spec.Conflict]. One that was declared before,
// by its name or by its interface and id, keeps its state.
func (s *Set) Declare(specs []Spec) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return
	}
	old, next := slices.Clone(s.instances), make([]*instance, len(specs))
	for _, same := range []func(a, b Spec) bool{Spec.isSameRouter, func(a, b Spec) bool { return a.Name == b.Name }} {
		for n, spec := range specs {
			if i := slices.IndexFunc(old, func(in *instance) bool { return same(in.read().spec, spec) }); i >= 0 && next[n] == nil {
				next[n] = old[i]
				old = slices.Delete(old, i, i+1)
			}
		}
	}
	for _, in := range old {
		in.end(errRemoved)
	}
	for n, spec := range specs {
		if next[n] == nil {
			next[n] = s.start(spec)
		}
		next[n].change(func(now *shared) { now.spec, now.yield = spec, s.yields[spec.Name] })
	}
	s.instances = next
}

func (s *Set) start(spec Spec) *instance {
	ctx, end := context.WithCancelCause(context.Background())
	in := &instance{set: s, net: &linux{announcer: announcer{sockets: map[bool]int{}}}, end: end, changed: make(chan struct{}, 1)}
	in.shared = shared{spec: spec, yield: s.yields[spec.Name], links: map[string]link{}, since: time.Now(), toldFit: true}
	in.shared.reason = "starting"
	if s.Simulated {
		in.net = simulated{}
		s.Log.Warn("virtual address is only simulated", "of", spec.String())
	}
	s.running.Go(func() { in.run(ctx) })
	return in
}

func (s *Set) all() []*instance {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.instances
}

// Status returns the state of all specs.
func (s *Set) Status() (all []Status) {
	for _, in := range s.all() {
		all = append(all, in.status())
	}
	return all
}

// Find returns the status with a name, or that of a backup and false. The name of an announce may lack its
// prefix length.
func Find(all []Status, name string) (Status, bool) {
	for _, s := range all {
		if s.Name == name || strings.HasPrefix(s.Name, name+"/") {
			return s, true
		}
	}
	return Status{Name: name, State: Backup}, false
}

// Yield makes the director unfit for the addresses with a name, also after a restart. The zero Yield ends
// that. It returns an error if there is no such name.
func (s *Set) Yield(name string, y Yield) error {
	found, _ := Find(s.Status(), name)
	s.mu.Lock()
	defer s.mu.Unlock()
	var known []string
	for _, in := range s.instances {
		if other := in.read().spec.Name; other != found.Name {
			known = append(known, other)
			continue
		}
		in.change(func(now *shared) { now.yield = y })
		if s.yields[found.Name] = y; y.Since.IsZero() {
			s.Keeper.Keep(found.Name, nil)
		} else {
			s.Keeper.Keep(found.Name, y)
		}
		return nil
	}
	return fmt.Errorf("yield: unknown vrrp or announce %q; the policies declare %s", name, cmp.Or(strings.Join(known, ", "), "none"))
}
