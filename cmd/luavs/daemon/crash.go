package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"syscall"
	"time"

	"luavs/engine/model/problem"
)

// The Go runtime writes the trace of a panic or a fatal error to a file in the state directory. That file stays empty
// in every other case, including a reboot and SIGKILL. A start that finds a trace renames the file, and warns of it.
const (
	// nextTraceName is the file to which the running daemon would write its trace.
	nextTraceName = "crash.new"

	// traceName is the file with the trace of the last crash. Its modification time is that of the following start.
	traceName = "crash"

	// crashWarningTime is how long the warning lasts. It begins at the next start, however much later that is.
	crashWarningTime = time.Hour
)

// A crash is an end of the daemon that has left a trace.
type crash struct {
	tracePath   string
	restartedAt time.Time
}

// recordCrashes finds the last crash, and arranges for the next one to leave a trace.
func (p *process) recordCrashes() {
	if !p.store.Lasts() || p.store.IsReadOnly() {
		return
	}
	dir := p.config.stateDir()
	err := renewTraceFile(dir)
	if err != nil {
		// A fault of the disk is already the problem state-unwritable.
		p.log.Info("a crash would leave no trace in the state directory", "err", err)
	}
	p.lastCrash = findCrash(dir)
}

// renewTraceFile keeps the trace of the previous process, if there is one, and gives the runtime an empty file.
func renewTraceFile(dir string) error {
	next, last := filepath.Join(dir, nextTraceName), filepath.Join(dir, traceName)
	info, err := os.Lstat(next)
	hasTrace := err == nil && info.Mode().IsRegular() && info.Size() > 0
	if hasTrace {
		now := time.Now()
		err = errors.Join(os.Chtimes(next, now, now), os.Rename(next, last))
		if err != nil {
			return err
		}
	}

	// The flags keep a FIFO from blocking the start, and a symbolic link from directing the trace to another file.
	f, err := os.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_APPEND|syscall.O_NONBLOCK|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	return debug.SetCrashOutput(f, debug.CrashOptions{})
}

// findCrash returns the crash whose trace is in a state directory, or the zero crash.
func findCrash(dir string) crash {
	path := filepath.Join(dir, traceName)
	info, err := os.Lstat(path)
	if err != nil {
		return crash{}
	}
	return crash{tracePath: path, restartedAt: info.ModTime()}
}

// problems returns the warning about a recent crash. A clock that was set back does not prolong it much.
func (c crash) problems(now time.Time) []problem.Problem {
	if now.Sub(c.restartedAt).Abs() >= crashWarningTime {
		return nil
	}
	evidence := fmt.Sprintf("LuaVS crashed, and was started again at %s; the trace is in %s",
		c.restartedAt.UTC().Format(time.RFC3339), c.tracePath)
	return problem.If(problem.DaemonCrashed, evidence)
}
