package daemon

import (
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/checks/servertest"
)

// missingForNobody returns what a daemon would lack if it ran as the user nobody.
func missingForNobody(c Config) []string {
	const nobody = 65534
	result := make(chan []string)
	go func() {
		// The thread is never unlocked, so it exits with the goroutine, and no other code runs with its identity.
		runtime.LockOSThread()
		unix.RawSyscall(unix.SYS_SETRESUID, nobody, nobody, nobody)
		result <- missingPrerequisites(c)
	}()
	return <-result
}

func TestAFileThatTheDaemonMayNoLongerOpenIsAMissingPrerequisite(t *testing.T) {
	servertest.AsRoot(t)
	tests := []struct {
		name, file  string
		mode        os.FileMode
		wantMissing int
	}{
		{"all is readable", "lists", 0o755, 0},
		{"an allowed directory that it may only enter", "lists", 0o711, 1},
		{"a policy that is not watched", "policies/web.lua", 0o600, 1},
		{"a directory that is named like a policy", "policies/old.lua", 0o700, 0},
		{"the directory of such a policy", "policies", 0o700, 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			h := newSite(t)
			h.write("lists/web", "")
			h.write("policies/old.lua/notes", "")
			h.config.Allow.Folders, h.config.NoWatch, h.config.StateDir = []string{h.path("lists")}, true, noState
			for _, name := range []string{".", "lists", "policies", "policies/web.lua"} {
				must(t, os.Chmod(h.path(name), 0o755))
			}
			must(t, os.Chmod(h.path(tt.file), tt.mode))

			missing := missingForNobody(h.config)

			if len(missing) != tt.wantMissing {
				t.Errorf("got %q, want %d missing", missing, tt.wantMissing)
			}
		})
	}
}
