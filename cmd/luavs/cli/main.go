package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"luavs/checks/program"
	"luavs/cmd/luavs/daemon"
	"luavs/cmd/luavs/terminal"
)

// A command returns an error, from which Main makes the message and the exit code. Output that is lost is an error too.

// The exit codes of luavs.
const (
	ExitOK     = 0
	ExitFailed = 1
	ExitUsage  = 2
)

// Env is what commands use of their process and their machine.
type Env struct {
	Version  string
	In       io.Reader
	Out, Err io.Writer

	// DaemonFlagsFile has the flags of the daemon under systemd, in a line LUAVS_FLAGS="...". It need not exist.
	DaemonFlagsFile string

	// DaemonUser is the user of the daemon under systemd. It need not exist.
	DaemonUser string

	OpenKernel daemon.KernelOpener

	// hintsGoToErr makes luavs check print its hints with its warnings, for a caller that discards Out.
	hintsGoToErr bool

	// output is what Out writes to while [Main] runs a command.
	output *checkedOutput
}

// SystemEnv returns the environment of this process.
func SystemEnv(version string) Env {
	return Env{
		Version:         version,
		In:              os.Stdin,
		Out:             os.Stdout,
		Err:             os.Stderr,
		DaemonFlagsFile: "/etc/default/luavs",
		DaemonUser:      "luavs",
		OpenKernel:      daemon.OpenKernel,
	}
}

// Main runs the command that the arguments name, and returns the exit code.
func Main(args []string, env Env) int {
	if len(args) == 0 {
		env.Out = env.Err
		Main([]string{"help"}, env)
		return ExitUsage
	}
	if slices.Equal(args, []string{daemon.WorkerCommand}) {
		return exitCode(daemon.RunWorker(env.In, env.Out), io.Discard) // the daemon logs that its worker has exited
	}
	defer program.AwaitCleanups()
	if len(args) == 2 && args[0] == checkUpgradeCommand {
		env.Err = terminal.Writer{Writer: env.Err}
		return exitCode(checkUpgrade(args[1], env), env.Err)
	}
	env.output = &checkedOutput{target: env.Out}
	env.Out = env.output
	err := dispatch(args, env)
	if err == nil || errors.Is(err, exitStatus(ExitOK)) {
		err = env.output.loss()
	}
	if isPluginCall(args) {
		err = asPluginResult(err, env.Out)
	}
	return exitCode(err, terminal.Writer{Writer: daemon.ErrorOutput(env.Err)})
}

// untilSignal returns a context that ends with SIGTERM or SIGINT. Its cause names the signal.
func untilSignal() (context.Context, context.CancelFunc) {
	return signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
}

// A usageError is an error in the command line.
type usageError struct{ text string }

func (e usageError) Error() string { return e.text }

// errReported is a failure that was already printed.
const errReported = exitStatus(ExitFailed)

// An exitStatus is an exit code that a command has chosen, after it has printed its result.
type exitStatus int

func (e exitStatus) Error() string { return fmt.Sprint("exit status ", int(e)) }

// exitCode prints an error and returns the exit code for it.
func exitCode(err error, w io.Writer) int {
	var misuse usageError
	var chosen exitStatus
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &chosen):
		return int(chosen)
	case errors.As(err, &misuse):
		fmt.Fprintln(w, "luavs:", misuse)
		return ExitUsage
	}
	for line := range strings.Lines(err.Error()) {
		fmt.Fprintln(w, "luavs:", strings.TrimSuffix(line, "\n"))
	}
	return ExitFailed
}

func usagef(format string, args ...any) error { return usageError{fmt.Sprintf(format, args...)} }

// A checkedOutput remembers the first write that has failed, so that no command has to check its own. It is safe for
// concurrent use if its target is.
type checkedOutput struct {
	target  io.Writer
	failure atomic.Pointer[error]
}

func (o *checkedOutput) Write(data []byte) (int, error) {
	written, err := o.target.Write(data)
	if written < len(data) {
		o.failure.CompareAndSwap(nil, &err)
	}
	return written, err
}

// loss returns an error if some output is lost.
func (o *checkedOutput) loss() error {
	failure := o.failure.Load()
	if failure == nil {
		return nil
	}
	return fmt.Errorf("the command has run, but its output is incomplete: %w", *failure)
}
