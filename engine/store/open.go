package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// fileName is the name of the state file in its directory.
const fileName = "state.db"

// Open opens the store in a directory, and creates the directory if necessary. It returns an error if another process
// uses the store, which matches [syscall.EWOULDBLOCK], or if a file cannot be read. If the state can be read but not
// written, the store starts and retries; see [Store.Problem]. From a damaged state file it uses whatever is intact; see
// [Store.Loss].
//
// Open passes the encryption key of the directory to package secret, which policies use, so it must be called before
// they are loaded. After a success, the caller must call [Store.Run].
func Open(dir string, log *slog.Logger) (*Store, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, withAdvice(err)
	}
	refusal := otherUserError(dir)
	lock, err := acquireLock(lockPath(dir, refusal != nil))
	if err != nil {
		return nil, err
	}
	s := newStore(dir, log)
	s.lock, s.refusal = lock, refusal
	if err := s.load(filepath.Join(dir, fileName)); err != nil {
		lock.Close()
		return nil, withAdvice(err)
	}
	return s, nil
}

func newStore(dir string, log *slog.Logger) *Store {
	return &Store{
		dir:          dir,
		log:          log,
		wake:         make(chan struct{}, 1),
		flushNow:     make(chan struct{}, 1),
		pending:      map[entry]any{},
		values:       map[string]*Values{},
		versionSizes: map[string]int{},
	}
}

// load reads the state file and rewrites it. If that fails, the store starts anyway: its
// changes are written later.
func (s *Store) load(path string) error {
	if s.IsReadOnly() {
		return s.loadReadOnly(path)
	}
	if err := s.readNotice(); err != nil {
		return fmt.Errorf("state: %w", err)
	}
	if err := s.loadEncryptionKey(); err != nil {
		return fmt.Errorf("state: %w", err)
	}
	if err := s.salvage(path); err != nil {
		return err
	}

	s.disk = &file{path: path}
	s.needsRewrite = true
	err := s.rewrite()
	if err != nil {
		s.recordWriteResult(err)
		s.wakeUp()
	}
	return nil
}

// salvage reads as much of the state file as it can, and reports the rest as lost.
func (s *Store) salvage(path string) error {
	// The encryption key is saved only after the state file. If the key exists and the state file does not, the file
	// was lost, and this is not a first start.
	hadKey := !s.isKeyUnsaved
	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) && hadKey {
		s.desired = content{}
		s.reportLoss("state.db is missing, so LuaVS forgot " + allState)
		return nil
	}

	err = s.parse(path)
	if err == nil {
		return s.reportDamage(path)
	}
	if !errors.Is(err, errDamaged) {
		return err
	}

	backup := backupName(path, "damaged")
	s.desired = content{}
	s.reportLoss("state.db is damaged, so LuaVS forgot " + allState + " (the old file is " + backup + ")")
	if err := os.Rename(path, backup); err != nil {
		return fmt.Errorf("state: %w", err)
	}
	s.log.Error("state file is unreadable; renamed it and starting from the IPVS table",
		"file", path, "now", backup, "err", err)
	return nil
}

// parse reads the saved state from the file.
func (s *Store) parse(path string) (err error) {
	s.desired, err = read(path)
	s.damage.altered = errors.Is(err, errAltered)
	if err != nil && !s.damage.altered {
		return err
	}
	s.desired.migrate()
	s.loadServices()
	s.loadVersions()
	s.loadValues()
	s.checkRecords()
	s.dropUntrusted(path)
	return nil
}

// acquireLock locks a file for this process, and writes the process ID into it. The kernel releases the lock however
// the process exits. A symbolic link is an error, because in a directory where other users can write, it could make the
// daemon overwrite any file.
func acquireLock(path string) (*os.File, error) {
	f, err := openLock(path)
	if err != nil {
		return nil, withAdvice(err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		defer f.Close()
		return nil, lockError(f, err)
	}

	// The process ID only improves the error message of a second daemon, so a failure to write it is harmless.
	f.Truncate(0)
	f.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0)
	return f, nil
}

// openLock opens the lock file. On a read-only disk it opens the file for reading, which is enough to lock it.
func openLock(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|syscall.O_NOFOLLOW, 0o600)
	if err == nil {
		return f, nil
	}
	f, readErr := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW, 0)
	if readErr != nil {
		return nil, err
	}
	return f, nil
}

// An inUseError says that another process has locked the state.
type inUseError struct{ error }

// Unwrap lets callers tell this error from a fault of the disk.
func (inUseError) Unwrap() error { return syscall.EWOULDBLOCK }

// lockError explains why a lock file could not be locked.
func lockError(f *os.File, cause error) error {
	if !errors.Is(cause, syscall.EWOULDBLOCK) {
		return fmt.Errorf("state: lock %s: %w", f.Name(), cause)
	}
	const maxPIDLength = 20
	pid, _ := io.ReadAll(io.LimitReader(f, maxPIDLength))
	return inUseError{fmt.Errorf("state: another luavs (pid %s) uses %s; stop it first, or give each its own --state DIR",
		strings.TrimSpace(string(pid)), filepath.Dir(f.Name()))}
}

// withAdvice adds the fix to an error that means that the directory is not writable.
func withAdvice(err error) error {
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w; choose a writable directory with --state DIR, "+
			"or --state none to lose drains, health and ownership at each restart", err)
	}
	return err
}
