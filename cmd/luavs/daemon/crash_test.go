package daemon

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTheWarningOfACrashLastsForAnHourFromTheNextStart(t *testing.T) {
	dir := t.TempDir()
	trace, lastWeek := filepath.Join(dir, nextTraceName), time.Now().Add(-7*day)
	must(t, os.WriteFile(trace, []byte("panic: a bug"), 0o600))
	must(t, os.Chtimes(trace, lastWeek, lastWeek))

	// The second start follows a clean stop.
	must(t, renewTraceFile(dir))
	must(t, renewTraceFile(dir))
	last := findCrash(dir)

	for after, want := range map[time.Duration]int{0: 1, 45 * time.Minute: 1, time.Hour + time.Second: 0, -day: 0} {
		if got := last.problems(time.Now().Add(after)); len(got) != want {
			t.Errorf("after %v: got the problems %v, want %d", after, got, want)
		}
	}
}
