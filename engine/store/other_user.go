package store

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// otherUserError returns why this process must not write to a directory, or nil. Root could replace the files of a
// daemon that runs as another user, but that daemon could then no longer read them.
func otherUserError(dir string) error {
	const root = 0
	user := ownerOf(dir)
	isOthers := user != root && ownerOf(filepath.Join(dir, fileName)) == user
	if os.Geteuid() != root || !isOthers || givesNewFilesTo(user, dir) {
		return nil
	}
	return fmt.Errorf("nothing is saved, because %s belongs to user %d, who could not read the files of root; "+
		"run LuaVS as that user, or choose another directory with --state DIR", dir, user)
}

// givesNewFilesTo reports whether the files that this process creates in a directory belong to a user. Some file systems
// give that user even those of root, such as NFS with root_squash, and nothing but a trial shows it.
func givesNewFilesTo(user uint32, dir string) bool {
	trial, err := os.CreateTemp(dir, "owner-")
	if err != nil {
		return false
	}
	defer os.Remove(trial.Name())
	defer trial.Close()

	var info syscall.Stat_t
	err = syscall.Fstat(int(trial.Fd()), &info)
	return err == nil && info.Uid == user
}

// lockPath returns the file to lock. If another user has no lock file, that is the directory itself, because that user
// could not open a file that root creates.
func lockPath(dir string, isOthers bool) string {
	path := filepath.Join(dir, "lock")
	if _, err := os.Lstat(path); err != nil && isOthers {
		return dir + "/." // The directory may be a symbolic link, which acquireLock does not follow.
	}
	return path
}

// ownerOf returns the ID of the user who owns a file, or that of root if there is no such file.
func ownerOf(path string) uint32 {
	var info syscall.Stat_t
	syscall.Stat(path, &info)
	return info.Uid
}

// loadReadOnly reads the state of another user, so that drains and maintenance stay in effect. Whatever is unusable
// stays in the file for its owner, and so is no loss.
func (s *Store) loadReadOnly(path string) error {
	s.disk = &file{path: path}
	s.problem = s.refusal.Error()
	s.log.Error("cannot write the state file of another user", "err", s.refusal)
	return s.parse(path)
}

// IsReadOnly reports whether the directory belongs to another user, and must be left as it is. [Store.Problem] then
// says so.
func (s *Store) IsReadOnly() bool { return s.refusal != nil }
