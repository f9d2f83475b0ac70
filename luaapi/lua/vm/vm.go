package vm

import (
	"context"
	"errors"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	lua "github.com/yuin/gopher-lua"

	"luavs/internal/undo"
)

// Errors of tasks, for errors.Is. Errors of the script itself are [*Error].
var (
	// ErrClosed means that the VM is closed. It is also the cause if that ended a task.
	ErrClosed = errors.New("the policy was stopped")
	// ErrCanceled means that the task's context ended before the task did.
	ErrCanceled = errors.New("canceled")
	// ErrBudget means that a task ran too long without waiting.
	ErrBudget = errors.New("time budget exceeded")
	// ErrMemory means that the VM exceeded its memory limit. It runs no more code.
	ErrMemory = errors.New("memory limit exceeded")
	// ErrTooManyTasks means that the limit on tasks is reached.
	ErrTooManyTasks = errors.New("too many Lua tasks at once")
)

// Limits and defaults of a VM.
const (
	DefaultBudget     = 100 * time.Millisecond // without waiting
	DefaultLoadBudget = 5 * time.Second        // of the main chunk, without waiting
	DefaultTasks      = 20_000                 // at once, including waiting ones
	DefaultMemory     = 256 << 20              // bytes, for all values of a VM
	MaxString         = 1 << 20                // bytes, for a result of a library function or of `..`
	MaxArrayIndex     = 1 << 20                // entries of the array part of a table
)

// Options configure a VM. The zero value means the defaults.
type Options struct {
	// Name is the policy's name, for messages.
	Name string
	// Limits are the limits until SetLimits changes them.
	Limits Limits
	// Full is called once if the VM exceeds its memory limit, with the VM lock held.
	// The VM runs no more code and should be closed. It may be nil.
	Full func(error)
	// LoadBudget is Budget for the main chunk. 0 means DefaultLoadBudget.
	LoadBudget time.Duration
	// Print is called for each line that the script prints, without the newline, with
	// the VM lock held. nil discards the output.
	Print func(line string)
	// Describe returns what print shows for a table or an object. nil means tostring.
	Describe func(*lua.LState, lua.LValue) string
	// Raised is called when an error is raised, while its calls are still on the stack. It may be nil.
	Raised func(*lua.LState)
	// Bug receives an error that the code has neither raised on purpose nor caught. It may be nil.
	Bug func(*lua.LState, error)
	// Seed makes math.random repeatable. 0 means a random seed.
	Seed uint64
	// Strict makes it an error to read an undefined global variable and, once the main
	// chunk has run, to create one.
	Strict bool
	// Uses reports whether the code uses a global variable. Libraries that it does not
	// use are not opened. nil opens all.
	Uses func(name string) bool
}

// A VM is a Lua state with its lock, limits and libraries. Any goroutine may call its
// methods.
type VM struct {
	opts Options
	cpu  atomic.Int64 // the nanoseconds for which tasks have run

	// cores limits the tasks that are in [Compute].
	cores *turns

	lock       *turns // guards the fields up to mu, the Lua state and all Lua values
	main       *lua.LState
	idle       []*thread
	coroutines coroutines
	rand       *rand.Rand
	unopened   map[string]func() // the libraries that the code does not use
	loaded     bool              // the main chunk has run
	declared   map[string]bool   // global variables that the policy has set
	memory     memory
	heldValues map[any]lua.LValue // values that Go code refers to, by owner
	undo       undo.Log

	mu       sync.Mutex // guards the fields below; may be taken while holding lock
	limits   Limits
	reading  reading
	tasks    map[*task]context.CancelCauseFunc
	closed   bool
	allEnded chan struct{} // closed when closed is set and the last task has ended
}

var boundArrays = sync.OnceFunc(func() { lua.MaxArrayIndex = MaxArrayIndex })

// TypicalGlobals is about how many global names a policy has.
const TypicalGlobals = 96

// New returns a VM with the libraries open. They give no access to files, programs or the
// network.
func New(o Options) *VM {
	boundArrays()
	if o.LoadBudget <= 0 {
		o.LoadBudget = DefaultLoadBudget
	}
	v := &VM{
		opts:       o,
		lock:       newTurns(1),
		cores:      newTurns(runtime.GOMAXPROCS(0)),
		limits:     o.Limits.withDefaults(Limits{Budget: DefaultBudget, Tasks: DefaultTasks, Memory: DefaultMemory}),
		main:       lua.NewState(stateOptions),
		declared:   make(map[string]bool, TypicalGlobals),
		tasks:      map[*task]context.CancelCauseFunc{},
		heldValues: map[any]lua.LValue{},
		allEnded:   make(chan struct{}),
	}
	// No code runs on the main state. It therefore has no context, which new threads
	// would inherit.
	v.main.G.MainThread, v.main.G.CurrentThread = v.main, v.main
	v.openLibraries()
	v.memory.measureAt = v.memory.allocated() + uint64(v.limits.Memory)
	v.memory.sweepAt = minSweepInterval
	return v
}

// stateOptions reduce the memory of a waiting task from 107 KB to 7.
var stateOptions = lua.Options{
	SkipOpenLibs:        true,
	RegistrySize:        128,
	RegistryMaxSize:     128 << 10,
	RegistryGrowStep:    1024,
	CallStackSize:       200, // it grows: see growCallStack
	MinimizeStackMemory: true,
}

// State returns the main state, to register bindings before any code runs. Do not run code
// on it.
func (v *VM) State() *lua.LState { return v.main }

// Hold registers a value that Go code refers to, so that it counts as memory of the VM,
// until Release is called for the owner. The caller must hold the VM lock, unless nothing
// has run yet.
func (v *VM) Hold(owner any, value lua.LValue) {
	undo.SaveEntry(&v.undo, v.heldValues, owner)
	v.heldValues[owner] = value
}

// Release removes the value that Hold registered for the owner.
func (v *VM) Release(owner any) {
	undo.SaveEntry(&v.undo, v.heldValues, owner)
	delete(v.heldValues, owner)
}

// Undo returns the log that takes back the declarations of a load. The caller must hold the VM lock.
func (v *VM) Undo() *undo.Log { return &v.undo }

// Name returns the policy's name.
func (v *VM) Name() string { return v.opts.Name }

// Of returns the VM that L belongs to.
func Of(L *lua.LState) *VM {
	return L.G.Registry.RawGetString(registryKey).(*lua.LUserData).Value.(*VM)
}

const registryKey = "luavs.vm"

// Close cancels all tasks and waits until they have ended, or until ctx ends. After that Do
// returns ErrClosed. It must not be called from inside a task.
func (v *VM) Close(ctx context.Context) error {
	v.mu.Lock()
	if !v.closed {
		v.closed = true
		for _, cancel := range v.tasks {
			cancel(ErrClosed)
		}
		v.closeIfEmpty()
	}
	v.mu.Unlock()
	select {
	case <-v.allEnded:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// closeIfEmpty ends the wait in Close if no task is left. The caller holds v.mu.
func (v *VM) closeIfEmpty() {
	if v.closed && len(v.tasks) == 0 {
		close(v.allEnded)
	}
}
