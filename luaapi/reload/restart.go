package reload

import (
	"context"
	"fmt"
	"sync"
	"time"

	"luavs/internal/feed"
)

// A policy that exceeds its memory limit is restarted immediately. If it does so again within stableAfter, the restart
// has a delay, which doubles each time.
const (
	firstRestartDelay = time.Second
	maxRestartDelay   = time.Minute
	stableAfter       = 5 * time.Minute
)

// overMemory collects the policies that have exceeded their memory limit, and whose VMs run no more code. Any goroutine
// may use it.
type overMemory struct {
	// ready is raised when a policy is added.
	ready signal

	mu      sync.Mutex
	reasons map[*Policy]error
}

func newOverMemory() *overMemory {
	return &overMemory{ready: newSignal(), reasons: map[*Policy]error{}}
}

// add requests the restart of a policy, without waiting for it.
func (o *overMemory) add(p *Policy, reason error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reasons[p] = reason
	o.ready.raise()
}

func (o *overMemory) addAfter(delay time.Duration, p *Policy, reason error) {
	time.AfterFunc(delay, func() { o.add(p, reason) })
}

// takeAll returns and removes all policies.
func (o *overMemory) takeAll() map[*Policy]error {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := o.reasons
	o.reasons = map[*Policy]error{}
	return all
}

// restartAll restarts the policies that have exceeded their memory limit, except those that have been replaced since.
func (s *Set) restartAll(ctx context.Context) {
	for p, reason := range s.overMemory.takeAll() {
		file := p.src.path
		if s.active[file] != p {
			continue
		}
		if delay := p.restartDelay(time.Now()); delay > 0 {
			s.overMemory.addAfter(delay, p, reason)
			continue
		}
		err := s.restart(ctx, p, reason)
		if err != nil && ctx.Err() == nil {
			s.log.Error("cannot restart policy; will retry", "policy", file, "err", err)
			s.overMemory.addAfter(maxRestartDelay, p, reason)
		}
	}
}

// recentRestarts returns the number of restarts in a row, which is zero again once the policy has been stable.
func (p *Policy) recentRestarts(now time.Time) int {
	if now.Sub(p.loadedAt) > stableAfter {
		return 0
	}
	return p.restarts
}

// restartDelay returns how long a restart must still wait. The delay counts from the last load, so the result may be
// negative.
func (p *Policy) restartDelay(now time.Time) time.Duration {
	restarts := p.recentRestarts(now)
	if restarts == 0 {
		return 0
	}
	backoff := feed.Backoff{First: firstRestartDelay, Max: maxRestartDelay}
	return backoff.Delay(restarts) - now.Sub(p.loadedAt)
}

// restart loads the active version of a policy again, in a new VM. Its servers keep their state, as in a reload.
func (s *Set) restart(ctx context.Context, old *Policy, reason error) error {
	src := old.src.proven()
	limited, cancel := context.WithTimeout(ctx, src.timeout())
	defer cancel()
	fresh, err := s.load(limited, src)
	if err != nil {
		return err
	}

	fresh.restarts = old.recentRestarts(time.Now()) + 1
	config := fresh.Config()
	config.IsUnedited = true
	config.Restarted = fmt.Sprintf("%d times in a row, most recently because %v", fresh.restarts, reason)
	if err := s.activate(ctx, config); err != nil {
		s.close(fresh)
		return err
	}

	s.active[src.path] = fresh
	s.declareVIPs()
	s.log.Warn("policy restarted", "policy", src.path, "because", reason)
	old.work().Close() // its VM runs no more code, so it can finish nothing
	s.close(old)
	return nil
}
