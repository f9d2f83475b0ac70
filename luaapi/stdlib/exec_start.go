package stdlib

import (
	"context"
	"fmt"
	"time"

	lua "github.com/yuin/gopher-lua"
	"golang.org/x/sys/unix"

	"luavs/checks"
	"luavs/luaapi/args"
	"luavs/luaapi/host"
	"luavs/luaapi/internal/work"
	"luavs/luaapi/vm"
)

// luaStart implements exec.start({ program, argument, ... } [, options]). A failure goes to the caller while that
// waits, and otherwise to the log.
func (m *execModule) luaStart(L *lua.LState) int {
	command := m.readCommand(L, "exec.start", func(f *args.Fields) time.Duration { return f.Duration("wait", 0, 0) })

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
		ended, err = m.start(command.Command)
		if err == nil {
			err = m.await(ctx, ended, command.wait)
		}
	})
	if err != nil {
		return host.ReturnError(L, err)
	}
	L.Push(lua.LTrue)
	return 1
}

// start starts a program that has a slot. At its end, the slot is freed, and the channel gets why it failed, or nil.
func (m *execModule) start(command checks.Command) (<-chan error, error) {
	wait, err := startCommand(m.host.World, command)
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

// await returns the failure of a program that ends in time. It logs a later one.
func (m *execModule) await(ctx context.Context, ended <-chan error, patience time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	log := m.host.Log()
	go func() {
		if err := <-ended; err != nil {
			log.Error("program failed", "err", err)
		}
	}()
	return nil
}

func failureOf(program string, out checks.Output) error {
	switch {
	case out.Signal != 0:
		return fmt.Errorf("%s: ended by %s", program, unix.SignalName(out.Signal))
	case out.ExitCode != 0:
		return fmt.Errorf("%s: exit code %d", program, out.ExitCode)
	}
	return nil
}
