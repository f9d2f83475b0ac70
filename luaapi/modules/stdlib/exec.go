package stdlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	lua "github.com/yuin/gopher-lua"
	"golang.org/x/sys/unix"

	"luavs/checks/check"
	"luavs/checks/program"
	"luavs/engine/model"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/object"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// The module exec runs a program to its end, or starts one that may outlast the call. Each counts against the policy's
// limit of processes.

// An ExecResult is the result of a program that has ended.
type ExecResult struct {
	Code           int        // exit code; -1 if a signal ended it
	Signal         lua.LValue // such as "SIGKILL"; nil if no signal ended it
	Stdout, Stderr string
	OK             bool // the exit code is 0
	Truncated      bool // it wrote more than the output limit
	Took           float64

	call programCall
	log  *programLog
}

// defaultOutputLimit is how many bytes of each output a run keeps, which is as much as the modules file and http read.
const defaultOutputLimit = 1 << 20

// execModule starts programs.
type execModule struct {
	host  *host.Host
	slots *host.ProcessQueue
	log   *programLog

	// runningOn has the [work.CommandKey] of each program for which a handler has stopped waiting.
	runningOn sync.Map
}

// newExec returns the module exec.
func newExec(h *host.Host, L *lua.LState) *lua.LTable {
	m := &execModule{host: h, slots: host.NewProcessQueue(&h.Limits.Processes), log: newProgramLog(h.Log)}
	return L.SetFuncs(L.CreateTable(0, 8), map[string]lua.LGFunction{
		"run":   misuse.ActionWithResult(m.luaRun, mayHaveWorked, failureOfResult),
		"start": misuse.Action(m.luaStart),
		"shell": misuse.ActionWithResult(m.luaShell, mayHaveWorked, failureOfResult),
		"quote": luaQuote,
	})
}

// A timedCommand is a program to start, with the time for which its caller waits.
type timedCommand struct {
	program.Command
	wait time.Duration

	// hasTimeout is true if the policy has written that time as the option timeout.
	hasTimeout bool

	// slotWait is how long it may first wait for a slot of limits { processes }.
	slotWait time.Duration
}

// readCommand reads the arguments of a function that starts a program: a list, and optionally more options.
func (m *execModule) readCommand(L *lua.LState, what string, readWait func(*args.Fields) time.Duration) timedCommand {
	m.host.RequireActive(L, what)
	list, ok := L.Get(1).(*lua.LTable)
	if !ok {
		L.RaiseError(`%s: argument 1: want a list such as { "systemctl", "restart", "nginx" }, got %s`, what, args.ShowType(L.Get(1)))
	}
	return misuse.ReadWithOptions(L, what, list, 2, func(f *args.Fields) timedCommand {
		return timedCommand{
			wait:       readWait(f),
			hasTimeout: f.Has("timeout"),
			Command:    m.host.Allow.Programs.Command(f, what),
			slotWait:   host.MaxProcessWait(L, list),
		}
	})
}

// luaRun implements exec.run({ program, argument, ... } [, options]).
func (m *execModule) luaRun(L *lua.LState) int {
	command := m.readCommand(L, "exec.run", readProgramTimeout)
	return m.run(L, command)
}

// luaShell implements exec.shell(line [, options]).
func (m *execModule) luaShell(L *lua.LState) int {
	const what = "exec.shell"
	m.host.RequireActive(L, what)
	line, f := object.ArgText(L, 1, what), args.Optional(L, 2, what)
	timeout := readProgramTimeout(f)
	hasTimeout := f.Has("timeout")
	command := m.host.Allow.Programs.Settings(f)
	f.Raise()
	command.Args = []string{host.Shell, "-c", line}
	return m.run(L, timedCommand{Command: command, wait: timeout, hasTimeout: hasTimeout})
}

// luaQuote implements exec.quote(word, ...), which quotes words for a shell.
func luaQuote(L *lua.LState) int {
	const what = "exec.quote"
	words, size := make([]string, L.GetTop()), 0
	for i := range words {
		word := argWord(L, i+1, what)
		size += len(word)
		if size > vm.MaxString {
			L.RaiseError("%s: the result is longer than %d bytes", what, vm.MaxString)
		}
		words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	L.Push(lua.LString(strings.Join(words, " ")))
	return 1
}

// argWord returns argument n, which is a string or a number that becomes part of a command line or a URL.
func argWord(L *lua.LState, n int, what string) string {
	word, ok := args.Text(L.Get(n))
	if !ok {
		L.RaiseError("%s: argument %d: want a string or a number, got %s", what, n, args.Show(L.Get(n)))
	}
	return word
}

// takeSlot takes a slot for a program. The caller must free it when the program has ended.
func (m *execModule) takeSlot(ctx context.Context, command timedCommand) error {
	err := m.slots.Take(ctx, command.slotWait)
	if err == nil || command.slotWait == 0 {
		return err
	}
	if ctx.Err() != nil {
		// A cancelled task gets no result, so only the log can say which program was lost.
		reason := command.Args[0] + ": cancelled before it could start; to avoid the wait, raise limits { processes = ... }"
		m.host.Log().Error("program failed", "err", reason, "fix", "run the program by hand as its user")
		return ctx.Err()
	}
	return fmt.Errorf("%s: gave up waiting to start: %w", command.Args[0], err)
}

// run runs a program to its end and returns the result to Lua.
func (m *execModule) run(L *lua.LState, command timedCommand) int {
	command.OutputLimit = cmp.Or(command.OutputLimit, defaultOutputLimit)
	awaitOwnWrites(L)
	var out program.Output
	var err error
	var took time.Duration
	results := misuse.ResultsOfCall(L)
	defer func() {
		// A cancelled task does not return from its wait.
		if err != nil && errors.Is(context.Cause(vm.Context(L)), model.ErrWindowChanged) {
			reason := fmt.Sprintf("exec %s: killed, because %v", command.Args[0], model.ErrWindowChanged)
			misuse.Interrupted(L, &host.Failure{Cause: check.Timeout, Reason: reason})
		}
	}()
	vm.Wait(L, func(ctx context.Context) {
		err = m.takeSlot(ctx, command)
		if err != nil {
			return
		}
		if command.hasTimeout {
			work.NoteTimeout(ctx, command.wait)
		} else {
			stopWatching := work.WatchProgram(ctx)
			defer stopWatching()
		}
		start := time.Now()
		host.SetProgress(ctx, func() string { return command.Args[0] + " runs" })
		if m.mayRunOn(ctx, command) {
			out, err = m.runForHandler(ctx, command, results)
		} else {
			out, err = m.runInTime(ctx, command)
		}
		took = time.Since(start)
	})
	if errors.Is(err, errStillRunning) {
		misuse.Undecided(L)
		reason := fmt.Sprintf("exec %s: %v after %v; to wait longer, set timeout", command.Args[0], err, command.wait)
		return host.ReturnError(L, &host.Failure{Cause: check.Timeout, Reason: reason})
	}
	call := programCall{at: host.Here(L), program: command.Args[0]}
	if errors.Is(err, program.ErrStopped) {
		// The policy gets no result, so nothing else could show where the program has hung.
		if !host.IsCheckFunction(vm.Context(L)) {
			LogOutput(L, m.resultOf(call, out, took))
		}
		reason := fmt.Sprintf("exec %s: killed, it ran longer than %v", command.Args[0], command.wait)
		return host.ReturnError(L, &host.Failure{Cause: check.Timeout, Reason: reason, Killed: true})
	}
	if err != nil {
		return host.ReturnError(L, localFailure(err))
	}
	m.log.reportDiscarded(call, command.Command, out)
	result := object.View(L, "exec result", m.resultOf(call, out, took))
	host.WatchContent(L, result, strings.Join(command.Args, " "), "stdout")
	L.Push(result)
	return 1
}

// runInTime runs a program that has a slot, and frees that. It kills the program when its time is up.
func (m *execModule) runInTime(ctx context.Context, command timedCommand) (program.Output, error) {
	defer m.slots.Free()
	ctx, cancel := context.WithTimeout(ctx, command.wait)
	defer cancel()
	return runCommand(ctx, m.host.Mocks, command.Command)
}

// localFailure blames the director for an error, so that a health check takes no server down for it.
func localFailure(err error) error {
	return &host.Failure{Cause: check.Local, Reason: err.Error()}
}

func (m *execModule) resultOf(call programCall, out program.Output, took time.Duration) ExecResult {
	r := ExecResult{
		Code:      out.ExitCode,
		Signal:    lua.LNil,
		Stdout:    string(out.Stdout),
		Stderr:    string(out.Stderr),
		OK:        out.ExitCode == 0,
		Truncated: out.Truncated > 0,
		Took:      took.Seconds(),
		call:      call,
		log:       m.log,
	}
	if out.Signal != 0 {
		r.Signal = lua.LString(unix.SignalName(out.Signal))
	}
	return r
}

// luaStart implements exec.start({ program, argument, ... } [, options]). A failure goes to the caller while that
// waits. A later one is logged, and is a problem until the same command succeeds.
func (m *execModule) luaStart(L *lua.LState) int {
	command := m.readCommand(L, "exec.start", func(f *args.Fields) time.Duration { return f.Duration("wait", 0, 0) })

	// The imported scripts of keepalived are only logged, because keepalived ignores their exit codes, and so are
	// those of set-up code, which may fail on purpose.
	noteEnd := func(error) {}
	if args.CallSiteOf(L).IsOfPolicy() && !work.IsSetUp(vm.Context(L)) {
		noteEnd = func(err error) { m.host.Work.NoteProgramEnd("exec.start", work.CommandKeyOf(command.Args), err) }
	}

	awaitOwnWrites(L)
	defer work.NoteProgram(vm.Context(L), "")
	var err error
	vm.Wait(L, func(ctx context.Context) {
		err = m.takeSlot(ctx, command)
		if err != nil {
			return
		}
		work.NoteProgram(ctx, command.Args[0])
		host.SetProgress(ctx, func() string { return command.Args[0] + " runs" })
		var ended <-chan error
		ended, err = m.start(ctx, command.Command)
		if err == nil {
			err = m.await(ctx, ended, command.wait, noteEnd)
		}
	})
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LTrue)
	return 1
}

// start starts a program that has a slot. At its end, the slot is freed, and the channel gets why it failed, or nil.
func (m *execModule) start(ctx context.Context, command program.Command) (<-chan error, error) {
	wait, err := startCommand(ctx, m.host.Mocks, command)
	if err != nil {
		m.slots.Free()
		return nil, localFailure(err)
	}
	ended := make(chan error, 1)
	go func() {
		out, err := wait()
		m.slots.Free()
		if err == nil {
			err = failureOf(command.Args[0], out)
		}
		ended <- err
	}()
	return ended, nil
}

// await returns the failure of a program that ends in time. It logs a later one. It passes the other ends to noteEnd.
func (m *execModule) await(ctx context.Context, ended <-chan error, patience time.Duration, noteEnd func(error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	select {
	case err := <-ended:
		if err == nil {
			noteEnd(nil)
		}
		return err
	case <-ctx.Done():
	}
	log := m.host.Log()
	go func() {
		err := <-ended
		if err != nil {
			log.Error("program failed", "err", err, "fix", "run the program by hand as its user")
		}
		if !errors.Is(err, errTerminated) {
			noteEnd(err)
		}
	}()
	return nil
}

// errTerminated is how a worker ends that somebody has stopped on purpose.
var errTerminated = errors.New("ended by SIGTERM")

func failureOf(program string, out program.Output) error {
	switch {
	case out.Signal == unix.SIGTERM:
		return fmt.Errorf("%s: %w", program, errTerminated)
	case out.Signal != 0:
		return fmt.Errorf("%s: ended by %s", program, unix.SignalName(out.Signal))
	case out.ExitCode != 0:
		return fmt.Errorf("%s: exit code %d", program, out.ExitCode)
	}
	return nil
}
