package luaapi

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"luavs/checks"
	"luavs/luaapi/host"
	"luavs/luaapi/vm"
)

// errorLog has the last error of each function of the policy. A function that keeps
// failing is logged once, and again when its error changes.
type errorLog struct {
	n    atomic.Int64 // the size of last: without errors, clear takes no lock
	mu   sync.Mutex
	last map[string]string // by the name of the function
}

// isNew records a failure, and reports whether it differs from the last one.
func (c *errorLog) isNew(what, text string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil {
		c.last = map[string]string{}
	}
	before, known := c.last[what]
	c.last[what] = text
	c.n.Store(int64(len(c.last)))
	return !known || before != text
}

// clear records a success, and reports whether the run before it had failed.
func (c *errorLog) clear(what func() string) bool {
	if c.n.Load() == 0 {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	name := what()
	_, failed := c.last[name]
	delete(c.last, name)
	c.n.Store(int64(len(c.last)))
	return failed
}

// all returns the functions that failed when they last ran, each with its error.
func (c *errorLog) all() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	lines := make([]string, 0, len(c.last))
	for what, text := range c.last {
		lines = append(lines, what+" failed: "+checks.OneLine(text))
	}
	slices.Sort(lines)
	return lines
}

// logEnd logs how a function of the policy ended, if that has changed, and has the status show it
// until the function has worked. What names the function. Being stopped is not an error.
func (rt *runtime) logEnd(what func() string, err error) { rt.logEndIn(&rt.lastErrors, what, err) }

// logEndIn is logEnd for functions with an errorLog of their own.
func (rt *runtime) logEndIn(last *errorLog, what func() string, err error) {
	if err == nil {
		if last.clear(what) {
			rt.Log().Info("recovered", "in", what())
		}
		return
	}
	name := what()
	if errors.Is(err, vm.ErrClosed) || errors.Is(err, vm.ErrCanceled) {
		rt.Log().Debug("stopped", "in", name)
		return
	}
	if text := host.Clip(err.Error()); last.isNew(name, text) {
		rt.Log().Error(text, append([]any{"in", name}, tracebackOf(err)...)...)
		if rt.failed != nil {
			rt.failed(name, err)
		}
	}
}

// tracebackOf returns the traceback of a Lua error as an attribute. One of a single call says no more
// than the error itself, and is left out.
func tracebackOf(err error) []any {
	var e *vm.Error
	if !errors.As(err, &e) || len(e.Traceback) < 2 {
		return nil
	}
	return []any{"traceback", e.Traceback}
}
