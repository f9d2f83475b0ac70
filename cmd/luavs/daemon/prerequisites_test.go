package daemon

import (
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

// missingForNobody returns what a daemon would lack if it ran as the user nobody, with a set of capabilities.
func missingForNobody(t *testing.T, c Config, capabilities uint32) []string {
	const nobody = 65534
	var missing []string
	done := make(chan error)
	go func() {
		// The thread is never unlocked, so it exits with the goroutine, and no other code runs with its identity.
		runtime.LockOSThread()
		unix.Prctl(unix.PR_SET_KEEPCAPS, 1, 0, 0, 0)
		unix.RawSyscall(unix.SYS_SETRESUID, nobody, nobody, nobody)
		sets := [2]unix.CapUserData{{Effective: capabilities, Permitted: capabilities}}
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
		missing = missingPrerequisites(c)
		done <- err
	}()
	err := <-done
	if err != nil {
		t.Skipf("root lacks the capability, as it may in a container: %v", err)
	}
	return missing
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

			missing := missingForNobody(t, h.config, 0)

			if len(missing) != tt.wantMissing {
				t.Errorf("got %q, want %d missing", missing, tt.wantMissing)
			}
		})
	}
}

func TestCapabilitiesCountForPrerequisites(t *testing.T) {
	servertest.AsRoot(t)
	h := newSite(t)
	h.write("lists/web", "")
	h.write("saved/key", "")
	h.config.Allow.Folders, h.config.StateDir = []string{h.path("lists")}, h.path("saved")
	for _, name := range []string{"lists", "saved"} {
		must(t, os.Chmod(h.path(name), 0o700))
	}
	tests := []struct {
		name         string
		capabilities uint32
		want         []string
	}{
		{"none", 0, []string{"--allow-files", "--state"}},
		{"CAP_DAC_READ_SEARCH", 1 << unix.CAP_DAC_READ_SEARCH, []string{"--state"}},
		{"CAP_DAC_OVERRIDE", 1 << unix.CAP_DAC_OVERRIDE, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var flags []string
			for _, text := range missingForNobody(t, h.config, tt.capabilities) {
				flag, _, _ := strings.Cut(text, ":")
				flags = append(flags, flag)
			}

			if !slices.Equal(flags, tt.want) {
				t.Errorf("got problems with %q, want %q", flags, tt.want)
			}
		})
	}
}
