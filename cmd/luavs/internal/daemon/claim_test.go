package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"luavs/engine"
)

func TestClaimKernel(t *testing.T) {
	n := uint32(os.Getpid()) << 3 // other tests may run at the same time
	marks := engine.Marks{First: n, Last: n + 3}
	log := slog.New(slog.DiscardHandler)
	first, err := claimKernel(marks, log)
	if err != nil {
		t.Fatal(err)
	}
	rejected := func(marks engine.Marks, want string) {
		t.Helper()
		c, err := claimKernel(marks, log)
		if err == nil {
			c.release()
		}
		want = fmt.Sprintf(want, os.Getpid())
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want an error with %q", marks, err, want)
		}
	}
	for range 10 { // a rejected claim leaves nothing behind
		rejected(marks, "another luavs (pid %d) manages IPVS")
		rejected(engine.Marks{First: n + 3, Last: n + 5},
			"another luavs (pid %d) uses the firewall marks "+marks.String())
		rejected(engine.Marks{First: n - 1, Last: n + 9},
			"another luavs (pid %d) uses the firewall marks "+marks.String())
	}
	second, err := claimKernel(engine.Marks{First: n + 4, Last: n + 5}, log)
	if err != nil {
		t.Errorf("with other marks: %v", err)
	} else {
		second.release()
	}
	first.release()
	again, err := claimKernel(marks, log)
	if err != nil {
		t.Fatalf("after the first has ended: %v", err)
	}
	again.release()
}

func TestClaimHoldersWithoutCapabilities(t *testing.T) {
	own := uint32(os.Geteuid())
	for _, tt := range []struct {
		name string
		h    claimHolder
		may  bool
	}{
		{"root in another container", claimHolder{uid: 0}, true},
		{"the same user in another container", claimHolder{uid: own}, true},
		{"another user in another container", claimHolder{uid: own + 12345}, false},
		{"a process that has ended", claimHolder{pid: 1 << 30, uid: own + 12345}, false},
	} {
		if got := tt.h.canChangeIPVS(); got != tt.may {
			t.Errorf("%s: got %v", tt.name, got)
		}
	}
	for want, h := range map[string]claimHolder{"in another PID namespace": {}, "pid 7": {pid: 7}} {
		if got := h.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
