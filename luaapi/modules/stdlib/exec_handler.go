package stdlib

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"luavs/checks/program"
	"luavs/luaapi/bind/misuse"
	"luavs/luaapi/bind/work"
)

// A handler must not hold up the next event, and its program, which may claim a cloud's IP, must not be killed halfway.
// So a handler stops waiting for a program without a timeout, which then runs on like one of exec.start.

var (
	errStillRunning = errors.New("still running")
	errRoleEnded    = errors.New("this director's role has changed since its handler started it")
)

// hungAfter is how much longer such a program may take before that is a problem, because it may never end.
const hungAfter = time.Minute

// handlerCall says in a problem what has started the program.
const handlerCall = "a handler"

type programEnd struct {
	out program.Output
	err error
}

// mayRunOn lets only one copy of a command run on, or a loop would fill all slots with programs that hang.
func (m *execModule) mayRunOn(ctx context.Context, command timedCommand) bool {
	if command.hasTimeout || !work.IsHandler(ctx) {
		return false
	}
	_, hasCopy := m.runningOn.Load(work.CommandKeyOf(command.Args))
	return !hasCopy
}

// runForHandler runs a program that has a slot, and frees that. Cancelling ctx kills the program only during the wait,
// after which the result is [errStillRunning]. Then only the end of the handler's role does, or a late start or claim
// would undo what the next handler has done.
func (m *execModule) runForHandler(ctx context.Context, command timedCommand, results misuse.Results) (program.Output, error) {
	detached, kill := context.WithCancelCause(context.WithoutCancel(ctx))
	stopFollowing := context.AfterFunc(ctx, func() { kill(nil) })
	defer stopFollowing()

	role := work.RoleOf(ctx)
	ended := make(chan programEnd, 1)
	go func() {
		out, err := runCommand(detached, m.host.Mocks, command.Command)
		m.slots.Free()
		if err != nil && errors.Is(context.Cause(detached), errRoleEnded) {
			err = fmt.Errorf("%s: killed, because %w", command.Args[0], errRoleEnded)
		}
		ended <- programEnd{out, err}
	}()

	key := work.CommandKeyOf(command.Args)
	var end programEnd
	select {
	case end = <-ended:
	case <-time.After(command.wait):
		isAlive := stopFollowing()
		if isAlive {
			m.runningOn.Store(key, nil)
			noteEnd := work.LeaveProgram(ctx)
			go func() {
				defer context.AfterFunc(role, func() { kill(errRoleEnded) })()
				m.awaitLate(command.Args, results, ended, noteEnd)
			}()
			return program.Output{}, errStillRunning
		}
		end = <-ended
	}
	if end.err == nil && end.out.ExitCode == 0 {
		m.host.Work.NoteProgramEnd(handlerCall, key, nil)
	}
	return end.out, end.err
}

// awaitLate reports the end of a program whose handler has stopped waiting. A failure is a problem until the same command
// succeeds, unless the handler has taken the result, and so has already dealt with a timeout.
func (m *execModule) awaitLate(command []string, results misuse.Results, ended <-chan programEnd, noteEnd func(error)) {
	key := work.CommandKeyOf(command)
	defer m.runningOn.Delete(key)
	var end programEnd
	select {
	case end = <-ended:
	case <-time.After(hungAfter):
		m.host.Work.NoteProgramEnd(handlerCall, key, fmt.Errorf("%s: %w; give it a timeout", command[0], errStillRunning))
		end = <-ended
	}
	failure := cmp.Or(end.err, failureOf(command[0], end.out))
	if failure != nil {
		output := tailOf(cmp.Or(string(end.out.Stderr), string(end.out.Stdout)), maxLoggedOutput)
		m.host.Log().Error("program failed", "err", failure, "output", output, "fix", "run the program by hand as its user")
	}
	if results == misuse.ResultsRead {
		failure = nil
	}
	m.host.Work.NoteProgramEnd(handlerCall, key, failure)
	noteEnd(failure)
}
