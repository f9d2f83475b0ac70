package monitor

import (
	"math"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// checksFilePercent is the share of the file descriptors that checks may use. The rest is reserved for policy files,
// the admin socket and the connection to the kernel.
const checksFilePercent = 75

// OpenFiles keeps the running checks of all policies from using up the file descriptors of the process. It assumes one
// descriptor for each check. It is safe for concurrent use, and a nil *OpenFiles imposes no limit.
type OpenFiles struct {
	limit   int64
	running atomic.Int64
}

// NewOpenFiles reads the limit of the process, which the Go runtime has already raised as far as the system allows.
func NewOpenFiles() *OpenFiles {
	var rlimit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &rlimit); err != nil {
		// An unknown limit is treated as no limit, so that checks still run.
		return &OpenFiles{limit: math.MaxInt32}
	}
	return &OpenFiles{limit: int64(min(rlimit.Cur, math.MaxInt32))}
}

func (f *OpenFiles) areUsedUp() bool {
	return f != nil && f.running.Load() >= f.limit*checksFilePercent/100
}

func (f *OpenFiles) addRunning(delta int) {
	if f != nil {
		f.running.Add(int64(delta))
	}
}

// LimitFiles makes the checks of the set count against a limit that all sets share. Call done after the last use of the
// set, to release the descriptors that are still counted for its unfinished runs.
func (s *Set) LimitFiles(files *OpenFiles) (done func()) {
	s.limiter.files = files
	return func() { files.addRunning(-s.limiter.running) }
}
