package checktest

import (
	"fmt"
	"os"
	"runtime"
	"testing"

	"luavs/internal/testkit/servertest"
)

// maxStacks is how many bytes of the goroutines' stacks a failure shows.
const maxStacks = 64 << 10

// LeavesNothing fails the test if there are more goroutines or open files after do than
// before.
func LeavesNothing(t *testing.T, do func()) {
	t.Helper()
	goroutines, files := runtime.NumGoroutine(), OpenFiles(t)
	do()
	servertest.Await(t, func() error {
		moreGoroutines, moreFiles := runtime.NumGoroutine()-goroutines, OpenFiles(t)-files
		if moreGoroutines <= 0 && moreFiles <= 0 {
			return nil
		}
		stacks := make([]byte, maxStacks)
		stacks = stacks[:runtime.Stack(stacks, true)]
		return fmt.Errorf("%d goroutines and %d descriptors are left:\n%s", moreGoroutines, moreFiles, stacks)
	})
}

// OpenFiles returns the number of open files of this process.
func OpenFiles(t testing.TB) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(entries)
}

// Until waits until ok returns true. If the test fails, its message includes condition.
// [servertest.Await] also shows the last state.
func Until(t testing.TB, condition string, ok func() bool) {
	t.Helper()
	servertest.Await(t, func() error { return servertest.Want(ok(), "not so: %s", condition) })
}
