package ownership

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"luavs/internal/testkit/servertest"
)

// inOwnMounts reports whether the test runs in a mount namespace of its own. If not, it runs the test again in one.
func inOwnMounts(t *testing.T) bool {
	t.Helper()
	const variable = "LUAVS_TEST_OWN_MOUNTS"
	if os.Getenv(variable) != "" {
		return true
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"=1", "TMPDIR="+t.TempDir())
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return false
}

func TestOnlyWhatNobodyCanWriteIsTrustedOnAReadOnlyMount(t *testing.T) {
	servertest.AsRoot(t)
	if !inOwnMounts(t) {
		return
	}
	// Each script makes at/p.lua. The function volume lays out a directory as the kubelet does.
	const functions = `
		bind_ro() { mount --bind "$1" at; mount -o remount,bind,ro at; }
		volume() { mkdir -p "$1/..1"; chmod 777 "$1"; install -m "$2" /dev/null "$1/..1/p.lua"; ln -s ..1 "$1/..data"; ln -s ..data/p.lua "$1"; }
		pod=pods/1/volumes/kubernetes.io~configmap/policies
		mkdir at src; touch src/p.lua
	`
	const writable, foreign = "can be written by others", "belongs to user 12345"
	for _, tt := range []struct{ name, script, want string }{
		{"a writable file", `chmod 666 src/p.lua; bind_ro src`, writable},
		{"a writable directory", `chmod 777 src; bind_ro src`, writable},
		{"a file of another user", `chown 12345 src/p.lua; bind_ro src`, foreign},
		{"a ConfigMap", `volume $pod 644; bind_ro $pod`, ""},
		{"a ConfigMap with fsGroup", `volume $pod 664; chgrp -R 12345 $pod; bind_ro $pod`, ""},
		{"a subPath of a ConfigMap", `volume $pod 777; touch at/p.lua; mount --bind $pod/p.lua at/p.lua; mount -o remount,bind,ro at/p.lua`, ""},
		{"a Secret", `mkdir m; mount -t tmpfs tmpfs m; volume m 777; bind_ro m; umount m`, ""},
		{"a volume that is mounted for writing", `volume $pod 644; mount --bind $pod at`, writable},
		{"a copy of a volume", `volume src/copy 644; ln -sf copy/p.lua src; bind_ro src`, writable},
		{"a volume that another user has imitated", `volume m 644; chown -h 12345 m/..data; bind_ro m`, writable},
		{"a volume that another user has written to", `volume m 644; chown 12345 m/..1/p.lua; bind_ro m`, foreign},
		{"a read-only file system", `mount -t tmpfs tmpfs at; install -o 12345 -m 666 /dev/null at/p.lua; mount -o remount,ro at`, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := filepath.Join(tree(t, "a space/"), "a space")
			path := filepath.Join(dir, "at", "p.lua")
			t.Cleanup(func() {
				syscall.Unmount(path, 0) // one of the two is mounted
				syscall.Unmount(filepath.Dir(path), 0)
			})
			setUp := exec.CommandContext(t.Context(), "sh", "-euc", functions+tt.script)
			setUp.Dir = dir
			if out, err := setUp.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out)
			}

			err := Check(path)

			wantError(t, err, tt.want)
		})
	}
}

func FuzzParseMount(f *testing.F) {
	f.Add("36 35 98:0 /source /a\\040point ro,noatime master:1 - ext4 /dev/sda1 rw,errors=remount-ro\n")
	f.Add("36 35 0:9 / /point rw - tmpfs  rw\n")
	f.Add("36 35 98:0 / /point ro - ext4")
	f.Fuzz(func(t *testing.T, line string) {
		m, ok := parseMount(line)
		if !ok && m != (mount{}) {
			t.Errorf("an invalid line gave %+v", m)
		}
		if m.isFileSystemReadOnly && !strings.Contains(line, " ro") && !strings.Contains(line, ",ro") {
			t.Errorf("%q is taken for read-only", line)
		}
	})
}
