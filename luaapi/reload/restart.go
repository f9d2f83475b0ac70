package reload

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"luavs/engine/feed"
)

// A policy that soon exceeds its memory limit again is restarted after a pause, which doubles
// each time.
const (
	firstPause  = time.Second
	maxPause    = time.Minute
	stableAfter = 5 * time.Minute // after this time without a restart the next one is immediate
)

// overMemory holds the policies that exceeded their memory limit. Their VMs run no more code.
type overMemory struct {
	mu      sync.Mutex
	reasons map[*Policy]error
	ready   chan struct{} // receives when there are some
}

func newOverMemory() *overMemory {
	return &overMemory{reasons: map[*Policy]error{}, ready: make(chan struct{}, 1)}
}

// add adds a policy with the reason. It does not block.
func (o *overMemory) add(p *Policy, why error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reasons[p] = why
	select {
	case o.ready <- struct{}{}:
	default:
	}
}

// takeAll returns and removes all policies.
func (o *overMemory) takeAll() map[*Policy]error {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := maps.Clone(o.reasons)
	clear(o.reasons)
	return all
}

// restartAll restarts the policies that exceeded their memory limit, except those that have
// been replaced since.
func (s *Set) restartAll(ctx context.Context) {
	for p, why := range s.overMemory.takeAll() {
		file := p.src.path
		if s.active[file] != p {
			continue
		}
		if pause := p.pause(time.Now()); pause > 0 {
			time.AfterFunc(pause, func() { s.overMemory.add(p, why) })
			continue
		}
		if err := s.restart(ctx, file, p, why); err != nil && ctx.Err() == nil {
			s.log.Error("cannot restart policy; will retry", "policy", file, "err", err)
			time.AfterFunc(maxPause, func() { s.overMemory.add(p, why) })
		}
	}
}

// pause returns how long the restart of a policy must wait.
func (p *Policy) pause(now time.Time) time.Duration {
	age := now.Sub(p.loadedAt)
	if p.restarts == 0 || age > stableAfter {
		return 0
	}
	return feed.Backoff{First: firstPause, Max: maxPause}.Delay(p.restarts) - age
}

// restart loads the text of a policy again, in a new VM. The state of its servers is handed
// over as in a reload.
func (s *Set) restart(ctx context.Context, file string, old *Policy, why error) error {
	src := old.src.proven()
	limited, cancel := context.WithTimeout(ctx, src.timeout())
	defer cancel()
	fresh, err := s.load(limited, src)
	if err != nil {
		return err
	}
	fresh.restarts = 1
	if time.Since(old.loadedAt) <= stableAfter {
		fresh.restarts += old.restarts
	}
	config := fresh.Config()
	config.Restarted = fmt.Sprintf("%d times in a row, most recently because %v", fresh.restarts, why)
	if err := s.activate(ctx, config); err != nil {
		s.close(fresh)
		return err
	}
	s.active[file] = fresh
	s.declareVIPs()
	s.log.Warn("policy restarted", "policy", file, "because", why)
	s.close(old)
	return nil
}
