package store

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"luavs/internal/testkit/servertest"
)

const serviceUser = 12345

// ownedFiles gives a directory and its files to another user, and returns a function that reads all but the lock.
func ownedFiles(t *testing.T, dir string) (read func() map[string]string) {
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	must(t, err)
	for _, path := range append(paths, dir) {
		must(t, os.Chown(path, serviceUser, serviceUser))
	}
	return func() map[string]string {
		entries, err := os.ReadDir(dir)
		must(t, err)
		contents := map[string]string{}
		for _, entry := range entries {
			text, err := os.ReadFile(filepath.Join(dir, entry.Name()))
			must(t, err)
			contents[entry.Name()] = string(text)
		}
		delete(contents, "lock")
		return contents
	}
}

// An operator stops the service, and runs LuaVS once with sudo.
func TestRootUsesTheStateOfAnotherUserWithoutChangingIt(t *testing.T) {
	servertest.AsRoot(t)
	dir := t.TempDir()
	service := open(t, dir)
	service.Save(vip(1), serviceOf("web.lua"))
	service.Records("journal").Save("entry", "text")
	service.stop()
	read := ownedFiles(t, dir)
	before := read()

	root := open(t, dir)
	root.expectServices(1)
	root.Save(vip(2), serviceOf("web.lua"))
	err := root.Sync(t.Context())
	root.stop()

	wantError(t, err, "belongs to user 12345")
	if got := root.Problem(); !strings.Contains(got, "nothing is saved") || root.Loss() != "" {
		t.Errorf("got the problem %q and the loss %q, want only that nothing is saved", got, root.Loss())
	}
	if !cmp.Equal(before, read()) {
		t.Error("root has changed the files")
	}
}

// A state that was restored from a backup may have no lock file.
func TestRootReadsTheStateOfAnotherUserWithoutItsLockFile(t *testing.T) {
	servertest.AsRoot(t)
	dir := t.TempDir()
	service := open(t, dir)
	service.Save(vip(1), serviceOf("web.lua"))
	service.stop()
	ownedFiles(t, dir)
	lock := filepath.Join(dir, "lock")
	must(t, os.Remove(lock))

	open(t, dir).expectServices(1)

	if _, err := os.Lstat(lock); err == nil {
		t.Error("root has created a lock file, which the service could not open")
	}
}

// NFS with root_squash, or a shared folder of a virtual machine, gives the files that root creates to another user.
func TestRootSavesWhereItsOwnFilesBelongToAnotherUser(t *testing.T) {
	servertest.AsRoot(t)
	dir := t.TempDir()
	const searchable = 0o755
	must(t, os.Chmod(filepath.Dir(dir), searchable))
	open(t, dir).stop()
	ownedFiles(t, dir)

	// The file system user of a thread has the same effect, and leaves the process running as root.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	must(t, unix.Setfsuid(serviceUser))
	defer unix.Setfsuid(0)

	if err := otherUserError(dir); err != nil {
		t.Errorf("root refuses its own state: %v", err)
	}
}
