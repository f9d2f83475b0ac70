package monitor

import (
	"math"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// alwaysRunning is how many checks a policy may run even if those of others use all open files.
const alwaysRunning = 4

// OpenFiles limits the running checks of all policies to three quarters of the files that the process may
// open. The rest is for policy files, the admin socket and the kernel. Nil has no limit.
type OpenFiles struct {
	limit   int64
	running atomic.Int64
}

// NewOpenFiles reads the limit, which Go has raised as far as the system allows.
func NewOpenFiles() *OpenFiles {
	files := unix.Rlimit{Cur: math.MaxInt32}
	unix.Getrlimit(unix.RLIMIT_NOFILE, &files)
	return &OpenFiles{limit: int64(min(files.Cur, math.MaxInt32))}
}

func (f *OpenFiles) areUsedUp() bool { return f != nil && f.running.Load() >= f.limit*3/4 }

func (f *OpenFiles) add(checks int) {
	if f != nil {
		f.running.Add(int64(checks))
	}
}

// LimitFiles makes the checks of the set count against a limit, until done is called after its last use.
func (s *Set) LimitFiles(f *OpenFiles) (done func()) {
	s.limiter.files = f
	return func() { f.add(-s.limiter.running) }
}
