package reload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/policy"
)

// A slow load must not hold up the other files. It continues in the background, and a later reload collects its result.

const (
	// quickLoad is how long a reload waits for one file. After that, it applies the others.
	quickLoad = time.Second / 2

	// concurrentLoads is how many files begin to load at the same time. Each may use its whole memory limit.
	concurrentLoads = 4

	// loadTimeout is how long a file may take to load. Code that never waits exceeds the budget of its VM earlier.
	loadTimeout = 30 * time.Second

	// provenFactor multiplies the time limits for a version that has loaded before. If it is slow now, the cause is a
	// busy machine and not an endless loop. TimeoutStartSec in docs/luavs.service must cover the result.
	provenFactor = 10
)

// loads runs each load in a goroutine of its own, so that a slow one can outlast its reload. Only the goroutine of Run
// uses it.
type loads struct {
	load func(context.Context, source) (*Policy, error)

	// patience is how long get waits for a load before that counts as slow.
	patience time.Duration

	// running has the loads whose result has not been collected.
	running map[loadKey]*runningLoad

	// ready is raised when a slow load has finished, and again if its result is already outdated.
	ready signal
}

// A loadKey identifies a version of a file. The same text can be loading twice: with the files on the disk, and with
// those that it read before.
type loadKey struct {
	path          string
	sum           regularfile.Sum
	hasSavedFiles bool

	// wasActive tells the files of a last good version from those of a snapshot.
	wasActive bool
}

type runningLoad struct {
	cancel context.CancelFunc

	// src has the inputs with which the load has begun.
	src source

	// isSlow is true once get has given up waiting for this load.
	isSlow bool

	// isWanted is true if the current reload has requested the result.
	isWanted bool

	// isRequested is true if an operator has asked for this load, even if an automatic reload collects it.
	isRequested bool

	// done is closed once policy or err is set.
	done   chan struct{}
	policy *Policy
	err    error
}

func newLoads(load func(context.Context, source) (*Policy, error)) *loads {
	return &loads{load: load, patience: quickLoad, running: map[loadKey]*runningLoad{}, ready: newSignal()}
}

func (s source) key() loadKey {
	return loadKey{path: s.path, sum: s.sum, hasSavedFiles: s.files != nil, wasActive: !s.since.IsZero()}
}

// timeout returns how long the version may take to load.
func (s source) timeout() time.Duration {
	if s.isProven {
		return provenFactor * loadTimeout
	}
	return loadTimeout
}

// get returns the policy for a version of a file. If the load is slow, the error is a [*stillLoading], and a later call
// collects the result. Only the first call waits.
func (l *loads) get(ctx context.Context, src source) (*Policy, error) {
	r := l.start(ctx, src)
	r.isWanted = true
	if !r.isSlow {
		l.awaitBriefly(r)
	}
	select {
	case <-r.done:
		delete(l.running, src.key())
		return r.policy, r.err
	default:
		return nil, &stillLoading{path: src.path, done: r.done}
	}
}

// putBack lets the next reload collect the result of a load again.
func (l *loads) putBack(r *runningLoad) {
	r.isWanted = false
	l.running[r.src.key()] = r
}

// awaitBriefly waits until a load has finished or counts as slow.
func (l *loads) awaitBriefly(r *runningLoad) {
	select {
	case <-r.done:
	case <-time.After(l.patience):
		r.isSlow = true
		go func() {
			<-r.done
			l.ready.raise()
		}()
	}
}

// startAhead begins to load the first few of the given files. Those that mention metrics wait for their turn, so that
// of two files that disagree about a metric, the same one is always rejected. That does not cover required files.
func (l *loads) startAhead(ctx context.Context, next []source) {
	count := min(concurrentLoads, len(next))
	for _, src := range next[:count] {
		if !bytes.Contains(src.text, []byte("metrics")) {
			l.start(ctx, src)
		}
	}
}

// start begins to load a version of a file, unless that is already under way.
func (l *loads) start(ctx context.Context, src source) *runningLoad {
	if r := l.running[src.key()]; r != nil {
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, src.timeout())
	r := &runningLoad{cancel: cancel, src: src, done: make(chan struct{})}
	l.running[src.key()] = r
	go func() {
		defer close(r.done)
		defer cancel()
		r.policy, r.err = l.load(ctx, src)
		if r.err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
			r.err = explainTimeout(src, r.err)
		}
	}()
	return r
}

// explainTimeout turns the error of a load that ran out of time into an error in its file, which is then rejected like
// any other. If the load has found errors itself, those are more precise.
func explainTimeout(src source, err error) error {
	if _, hasMistakes := errors.AsType[*policy.LoadErrors](err); hasMistakes {
		return err
	}
	text := fmt.Sprintf("has not loaded within %v: look for an endless loop", src.timeout())
	return &policy.LoadErrors{List: []policy.LoadError{{File: src.path, Text: text}}}
}

func (l *loads) isRunning(src source) bool { return l.running[src.key()] != nil }

// isRequested reports whether an operator has asked for a load of this version that has not been collected yet.
func (l *loads) isRequested(src source) bool {
	r := l.running[src.key()]
	return r != nil && r.isRequested
}

// awaitAny waits until one of the slow loads has finished. It returns false if there is none, or if ctx is cancelled.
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

// abandonUnwanted abandons the loads whose result was not requested since its last call. After a reload, those are the
// loads whose files have changed, and before one, all. It does not wait for them.
func (l *loads) abandonUnwanted(closePolicy func(*Policy)) {
	for key, r := range l.running {
		if !r.isWanted {
			delete(l.running, key)
			go r.abandon(closePolicy)
		}
		r.isWanted = false
	}
}

// isOutdated reports whether an input of a finished load has changed since it was read.
func (r *runningLoad) isOutdated(current source) bool {
	if mistakes, isRejected := errors.AsType[*policy.LoadErrors](r.err); isRejected {
		return !current.followed.Current(r.src.followed) || slices.ContainsFunc(mistakes.Files, regularfile.FolderFile.Changed)
	}
	return r.err == nil && !r.policy.isCurrent(current)
}

// abandon cancels a load, waits for it, and closes its policy if it has succeeded anyway.
func (r *runningLoad) abandon(closePolicy func(*Policy)) {
	r.cancel()
	<-r.done
	if r.policy != nil {
		closePolicy(r.policy)
	}
}

// A stillLoading is the error of a file that takes longer than quickLoad.
type stillLoading struct {
	path string

	// done is closed when the load has succeeded or failed.
	done <-chan struct{}
}

// Error returns the message.
func (s *stillLoading) Error() string { return fmt.Sprintf("policy %s: still loading", s.path) }

// isSlow reports whether a file in err is still loading.
func isSlow(err error) bool {
	_, found := errors.AsType[*stillLoading](err)
	return found
}

// awaitSlow waits for the first file in err that is still loading. It returns false if there is none, or if ctx is
// cancelled.
func awaitSlow(ctx context.Context, err error) bool {
	slow, found := errors.AsType[*stillLoading](err)
	if !found {
		return false
	}
	select {
	case <-slow.done:
		return true
	case <-ctx.Done():
		return false
	}
}
