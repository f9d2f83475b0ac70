package reload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"luavs/luaapi"
	"luavs/luaapi/beside"
)

const (
	// quickLoad is how long a reload waits for one file. After that it applies the others.
	quickLoad = time.Second / 2

	// loadsAtOnce is how many files begin to load side by side. Each may use its whole limit of memory.
	loadsAtOnce = 4

	// loadTimeout is how long a file may take to load. Code that never waits has less time.
	loadTimeout = 30 * time.Second

	// provenFactor multiplies the time limits for a version that has loaded before. If it is slow now, the cause is a
	// busy machine and not an endless loop. TimeoutStartSec in docs/luavs.service must cover the result.
	provenFactor = 10
)

// loads are the files that are loading, each in a goroutine of its own. Only the goroutine of Run
// uses them.
type loads struct {
	load     func(context.Context, source) (*Policy, error)
	patience time.Duration // quickLoad; tests on a busy machine need more
	running  map[loadKey]*runningLoad
	ready    chan struct{} // receives after one has ended that took longer than quickLoad
}

func newLoads(load func(context.Context, source) (*Policy, error)) *loads {
	return &loads{load: load, patience: quickLoad, running: map[loadKey]*runningLoad{}, ready: make(chan struct{}, 1)}
}

// A loadKey is a version of a file.
type loadKey struct {
	path  string
	sum   beside.Sum
	saved bool // with the files that it read before
}

func (s source) key() loadKey { return loadKey{s.path, s.sum, s.files != nil} }

// timeout returns how long the version may take to load.
func (s source) timeout() time.Duration {
	if s.isProven {
		return provenFactor * loadTimeout
	}
	return loadTimeout
}

type runningLoad struct {
	cancel context.CancelFunc
	slow   bool          // get has waited for it in vain
	wanted bool          // since the last call of endUnwanted
	done   chan struct{} // closed once policy or err is set
	policy *Policy
	err    error
}

// A stillLoading is the error of a file that takes longer than quickLoad.
type stillLoading struct {
	path string
	done <-chan struct{} // closed when it has loaded, or failed
}

// Error returns the message.
func (s *stillLoading) Error() string { return fmt.Sprintf("policy %s: still loading", s.path) }

// isSlow reports whether a file in err is still loading.
func isSlow(err error) bool {
	var slow *stillLoading
	return errors.As(err, &slow)
}

// awaitSlow waits until one of the files in err that are still loading is done. It reports false
// if there is none, or if ctx has ended.
func awaitSlow(ctx context.Context, err error) bool {
	var slow *stillLoading
	if !errors.As(err, &slow) {
		return false
	}
	select {
	case <-slow.done:
		return true
	case <-ctx.Done():
		return false
	}
}

// awaitAny waits until one of the slow loads is done. It reports false if there is none, or if ctx has ended.
func (l *loads) awaitAny(ctx context.Context) bool {
	if len(l.running) == 0 {
		return false
	}
	select {
	case <-l.ready:
		return true
	case <-ctx.Done():
		return false
	}
}

// isRunning reports whether a version of a file is being loaded.
func (l *loads) isRunning(src source) bool { return l.running[src.key()] != nil }

// start begins to load a version of a file, unless that is under way.
func (l *loads) start(ctx context.Context, src source) *runningLoad {
	r := l.running[src.key()]
	if r == nil {
		r = l.inBackground(ctx, src)
		l.running[src.key()] = r
	}
	return r
}

// startAhead begins to load the first few of some files. Those with metrics wait for their turn: if two
// disagree about a metric, it is always the same one that is rejected. Metrics in required files are not seen.
func (l *loads) startAhead(ctx context.Context, next []source) {
	for _, src := range next[:min(loadsAtOnce, len(next))] {
		if !bytes.Contains(src.text, []byte("metrics")) {
			l.start(ctx, src)
		}
	}
}

// get returns the policy for a version of a file. If that takes longer than quickLoad, the error is a
// [*stillLoading], and a later call returns the result.
func (l *loads) get(ctx context.Context, src source) (*Policy, error) {
	r := l.start(ctx, src)
	if !r.slow && !r.endsWithin(l.patience) {
		r.slow = true
		go l.notifyAfter(r)
	}
	r.wanted = true
	select {
	case <-r.done:
		delete(l.running, src.key())
		return r.policy, r.err
	default:
		return nil, &stillLoading{src.path, r.done}
	}
}

func (l *loads) inBackground(ctx context.Context, src source) *runningLoad {
	limited, cancel := context.WithTimeout(ctx, src.timeout())
	r := &runningLoad{cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(r.done)
		defer cancel()
		r.policy, r.err = l.load(limited, src)
		var wrong *luaapi.Mistakes
		if r.err != nil && !errors.As(r.err, &wrong) && errors.Is(limited.Err(), context.DeadlineExceeded) {
			text := fmt.Sprintf("has not loaded within %v: look for an endless loop", src.timeout())
			r.err = &luaapi.Mistakes{List: []luaapi.Mistake{{File: src.path, Text: text}}}
		}
	}()
	return r
}

// endsWithin waits for the end of a load, and reports whether it came within d.
func (r *runningLoad) endsWithin(d time.Duration) bool {
	over := time.NewTimer(d)
	defer over.Stop()
	select {
	case <-r.done:
		return true
	case <-over.C:
		return false
	}
}

func (l *loads) notifyAfter(r *runningLoad) {
	<-r.done
	select {
	case l.ready <- struct{}{}:
	default:
	}
}

// endUnwanted cancels the loads whose result was not requested since its last call: their files
// have changed. close closes a policy that has loaded in the meantime.
func (l *loads) endUnwanted(close func(*Policy)) {
	for key, r := range l.running {
		if !r.wanted {
			delete(l.running, key)
			go r.end(close)
		}
		r.wanted = false
	}
}

// end cancels a load and waits for its end.
func (r *runningLoad) end(close func(*Policy)) {
	r.cancel()
	<-r.done
	if r.policy != nil {
		close(r.policy)
	}
}
