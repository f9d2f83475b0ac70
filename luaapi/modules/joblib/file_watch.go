package joblib

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/engine/model"
	"luavs/internal/undo"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/callback"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
	"luavs/luaapi/modules/stdlib"
)

// WatchFile implements file.watch(path, f [, { every = }]), which calls f with the path
// when the file is created, changed or deleted. It also looks at the file at an
// interval, because some file systems report no changes.
func (s *Scheduler) WatchFile(L *lua.LState) int {
	const what = "file.watch"
	s.env.RequireDaemon(L, what)
	p, path := stdlib.ArgFile(s.env.Host, L, what), object.ArgText(L, 1, what)
	f, ok := L.Get(2).(*lua.LFunction)
	if !ok {
		L.RaiseError("%s: argument 2: want a function, got %s", what, args.Show(L.Get(2)))
	}
	o := args.Optional(L, 3, what)
	pause := o.Duration("every", time.Second, settings.MinInterval)
	o.Raise()
	j := &Job{name: fmt.Sprintf("%s %s at %s", what, path, host.Here(L)), schedule: settings.NewGrid(pause, s.env.PhaseName()+path), file: path}
	j.listedAs = work.At(model.WorkHandler, host.Here(L), what+" "+path)
	key := work.Key{Kind: work.FileKey, Of: path}
	j.begins = &work.Run{Origin: model.WorkOrigin{ID: j.listedAs.About}, Key: key}
	if s.env.Loading.Load() {
		s.env.DeclareHandler(callback.Handler{Name: j.name, Trigger: what + " " + path, Func: f})
	}
	w := &fileWatcher{AllowedFile: p, job: j}
	if s.env.Loading.Load() {
		undo.Save(s.env.VM.Undo(), &s.watches.all)
		s.watches.all = append(s.watches.all, w)
	} else {
		s.watches.add(w, work.ParentOf(vm.Context(L)))
	}
	j.beginCall = func() []lua.LValue {
		// The change counts as seen only now, so that the next version finds it if a reload prevents this call.
		w.remember(j.begins.Key.FileState)
		return []lua.LValue{lua.LString(path)}
	}
	run := s.runner(j, f)
	s.add(L, what, j, f, func(ctx context.Context) {
		if w.lastState() == "" {
			w.continueFrom(s.env.Work.OldKeys(work.FileKey))
		}
		waitErr := s.env.Work.AwaitOld(ctx, key)
		if waitErr != nil {
			return
		}
		state, hasChanged := w.look(ctx)
		if !hasChanged {
			return
		}
		j.begins.Origin.NeedsWarning = s.env.IsSetUp == nil || !s.env.IsSetUp(f)
		j.begins.Key.FileState = state
		run(ctx)
	})
	L.Push(s.class.Object(L, j))
	return 1
}

// A fileWatcher remembers the last state of a file. Runs of its job never overlap.
type fileWatcher struct {
	host.AllowedFile
	job *Job

	// last is atomic, because the next version of the policy reads it.
	last atomic.Pointer[string]
}

// lastState is empty before the first look.
func (w *fileWatcher) lastState() string {
	if state := w.last.Load(); state != nil {
		return *state
	}
	return ""
}

func (w *fileWatcher) remember(state string) { w.last.Store(&state) }

// partlySeen differs from every state of a file.
const partlySeen = "partly seen"

// inherit starts from the state that a predecessor has seen, if any. If several predecessors disagree, one has yet to
// handle a change. An edit may have reordered them, so the change then counts as new for all.
func (w *fileWatcher) inherit(state string) {
	last := w.lastState()
	if last == "" {
		w.remember(state)
	} else if state != "" && state != last {
		w.remember(partlySeen)
	}
}

// continueFrom starts from the state that an old version is still handling, so that a change since then is not lost.
func (w *fileWatcher) continueFrom(old []work.Key) {
	for _, key := range old {
		if key.Of == w.job.file {
			w.inherit(key.FileState)
		}
	}
}

// look returns the state of the file, and whether the handler has yet to see it. The first look finds no change.
func (w *fileWatcher) look(ctx context.Context) (state string, hasChanged bool) {
	state = w.state(ctx)
	if ctx.Err() != nil {
		return "", false
	}
	if w.lastState() == "" {
		w.remember(state)
	}
	return state, state != w.lastState()
}

// state returns a string that differs whenever the file has changed.
func (w *fileWatcher) state(ctx context.Context) string {
	info, err := examine(ctx, w.Stat, w.report)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "missing"
	case err != nil:
		return err.Error()
	}
	return fmt.Sprint(inodeOf(info), info.Size(), info.ModTime().UnixNano())
}

// report keeps an error of examining the file in the status. It has a name of its own, so that it neither replaces nor
// clears an error of the handler.
func (w *fileWatcher) report(err error) {
	w.job.scheduler.env.LogResult(func() string { return "examining the file of " + w.job.name }, err)
}

// hungAfter is how long a file system may take to describe a file.
const hungAfter = 5 * time.Second

// examine calls stat, and reports whether that has worked. A missing file is no error. A call that hangs cannot be
// interrupted, so it is reported while it lasts, and left behind when ctx ends.
func examine(ctx context.Context, stat func() (os.FileInfo, error), report func(error)) (os.FileInfo, error) {
	hung := time.AfterFunc(hungAfter, func() { report(fmt.Errorf("no answer within %v; check the file system", hungAfter)) })
	defer hung.Stop()

	var info os.FileInfo
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		info, err = stat()
	}()
	select {
	case <-done:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		report(nil)
	} else {
		report(err)
	}
	return info, err
}

func inodeOf(info os.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino
	}
	return 0
}

// A watchList has the calls of file.watch in one version of a policy.
type watchList struct {
	// mu guards the list once the policy has loaded, because a reload must not wait for the VM lock.
	mu  sync.Mutex
	all []*fileWatcher

	// inherited has the states that the watchers of the previous version have last seen, by path.
	inherited map[string][]string
}

// ContinueWatches lets each file.watch of the top level or of set-up code start from what its predecessors have last
// seen, so that a reload hides no change. It needs no VM lock.
func (s *Scheduler) ContinueWatches(previous *Scheduler) {
	seen := previous.watches.lastStates()
	s.watches.mu.Lock()
	defer s.watches.mu.Unlock()
	s.watches.inherited = seen
	for _, w := range s.watches.all {
		s.watches.passOnTo(w)
	}
}

// add lists a watcher that is created after the load. That of a job or an ordinary handler inherits nothing, because it
// may begin much later, and waits for the next change.
func (l *watchList) add(w *fileWatcher, creator work.Parent) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropCanceled()
	l.all = append(l.all, w)
	if !creator.IsInRun() {
		l.passOnTo(w)
	}
}

func (l *watchList) lastStates() map[string][]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dropCanceled()
	seen := map[string][]string{}
	for _, w := range l.all {
		seen[w.job.file] = append(seen[w.job.file], w.lastState())
	}
	return seen
}

func (l *watchList) passOnTo(w *fileWatcher) {
	for _, state := range l.inherited[w.job.file] {
		w.inherit(state)
	}
}

// dropCanceled also forgets what those watchers have inherited, so that a later watch of the file begins anew.
func (l *watchList) dropCanceled() {
	l.all = slices.DeleteFunc(l.all, func(w *fileWatcher) bool {
		isCanceled := w.job.canceled.Load()
		if isCanceled {
			delete(l.inherited, w.job.file)
		}
		return isCanceled
	})
}
