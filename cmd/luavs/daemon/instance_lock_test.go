package daemon

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"luavs/engine/health/datapath"
)

// A daemon locks IPVS together with a range of firewall marks, so that two daemons cannot undo each other's changes.

// expectLockRefused checks that a lock fails with an error that contains some text.
func expectLockRefused(t *testing.T, marks datapath.FWMarkRange, want string) {
	t.Helper()
	release, err := lock(Config{Dataplane: Kernel, PathMarks: marks}, discardLog)
	if err == nil {
		release()
		t.Errorf("%v: the lock was granted, want an error with %q", marks, want)
	} else if !strings.Contains(err.Error(), want) {
		t.Errorf("%v: got %v, want an error with %q", marks, err, want)
	}
}

// expectLockGranted checks that a lock succeeds, and releases it.
func expectLockGranted(t *testing.T, marks datapath.FWMarkRange) {
	t.Helper()
	release, err := lock(Config{Dataplane: Kernel, PathMarks: marks}, discardLog)
	if err != nil {
		t.Fatalf("%v: got %v, want the lock to be granted", marks, err)
	}
	release()
}

func TestTheInstanceLockExcludesOthersWithOverlappingMarksUntilItIsReleased(t *testing.T) {
	// The marks are derived from the process ID, because other test processes may run at the same time.
	base := uint32(os.Getpid()) * 8
	held := datapath.FWMarkRange{First: base, Last: base + 3}
	overlapping := datapath.FWMarkRange{First: base + 3, Last: base + 5}
	enclosing := datapath.FWMarkRange{First: base - 1, Last: base + 9}
	adjacent := datapath.FWMarkRange{First: base + 4, Last: base + 5}
	holder := fmt.Sprintf("another luavs (pid %d)", os.Getpid())
	release, err := lock(Config{Dataplane: Kernel, PathMarks: held}, discardLog)
	must(t, err)

	// Repeating the attempts shows that a refused lock leaves nothing behind.
	for range 10 {
		expectLockRefused(t, held, holder+" manages IPVS")
		expectLockRefused(t, overlapping, holder+" uses the firewall marks "+held.String())
		expectLockRefused(t, enclosing, holder+" uses the firewall marks "+held.String())
	}
	expectLockGranted(t, adjacent)

	release()
	expectLockGranted(t, held)
}

// The process ID of a holder in another PID namespace is reported as 0, so its capabilities cannot be looked up.
func TestAHolderWithUnknownCapabilitiesCountsOnlyIfItIsRootOrOurUser(t *testing.T) {
	const unusedPID = 1 << 30
	ourUser := uint32(os.Geteuid())
	otherUser := ourUser + 12345
	tests := []struct {
		name   string
		holder lockHolder
		want   bool
	}{
		{"root in another container", lockHolder{uid: 0}, true},
		{"our user in another container", lockHolder{uid: ourUser}, true},
		{"another user in another container", lockHolder{uid: otherUser}, false},
		{"a process of another user that has exited", lockHolder{pid: unusedPID, uid: otherUser}, false},
	}
	for _, tt := range tests {
		if got := tt.holder.canChangeIPVS(); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestAHolderIsDescribedByItsProcessIDIfThatIsKnown(t *testing.T) {
	for pid, want := range map[int32]string{0: "in another PID namespace", 7: "pid 7"} {
		if got := (lockHolder{pid: pid}).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
