package stdlib

import (
	"context"
	"errors"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"
	"golang.org/x/sys/unix"

	"luavs/checks/program"
	"luavs/luaapi/bind/args"
	"luavs/luaapi/bind/host"
	"luavs/luaapi/bind/work"
	"luavs/luaapi/lua/vm"
)

// luaStart implements exec.start({ program, argument, ... } [, options]). A failure goes to the caller while that
// waits. A later one is logged, and is a problem until the same command succeeds.
func (m *execModule) luaStart(L *lua.LState) int {
	command := m.readCommand(L, "exec.start", func(f *args.Fields) time.Duration { return f.Duration("wait", 0, 0) })

	// The imported scripts of keepalived are only logged, because keepalived ignores their exit codes, and so are
	// those of set-up code, which may fail on purpose.
	noteEnd := func(error) {}
	if args.CallSiteOf(L).IsOfPolicy() && !work.IsSetUp(vm.Context(L)) {
		noteEnd = func(err error) { m.host.Work.NoteProgramEnd("exec.start", command.Args, err) }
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
