package policy_test

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// processTime returns the user and system CPU time that this process has used. Unlike the elapsed time of a benchmark,
// it includes the garbage collector's work on other cores.
func processTime(t testing.TB) time.Duration {
	t.Helper()
	var usage unix.Rusage
	err := unix.Getrusage(unix.RUSAGE_SELF, &usage)
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
