package store

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	bolt "go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
	"golang.org/x/sys/unix"

	"luavs/engine/model"
	"luavs/ipvs"
)

// errDamaged is the error for an existing file that has no valid state.
var errDamaged = errors.New("not a LuaVS state file, or damaged")

// errAltered is returned together with the content of a file that is readable, but does not match its checksum.
var errAltered = errors.New("wrong checksum")

// maxProcLocksSize limits how much of /proc/locks is read, in bytes.
const maxProcLocksSize = 1 << 20

// read returns the content of a state file. A missing file counts as empty. With errAltered, the content is returned
// too.
func read(path string) (content, error) {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return content{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("state: %w", err)
	}
	hasPlausibleSize := info.Size() > 0 && info.Size() <= maxFileSize
	if !info.Mode().IsRegular() || !hasPlausibleSize {
		return nil, errDamaged
	}

	// The file is opened once here, because bbolt's error for a file without read permission is less useful.
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("state: %w", err)
	}
	f.Close()

	c := content{}
	err = recoverFault(func() error {
		db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true, Timeout: lockTimeout})
		if err != nil {
			return err
		}
		defer db.Close()
		return db.View(c.readAll)
	})
	switch {
	case err == nil, errors.Is(err, errAltered):
		return c, err
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, inUseError{fmt.Errorf("state: %s is locked by %s; stop it first", path, lockHolderOf(info))}
	case isSystemError(err):
		return nil, fmt.Errorf("state: read %s: %w; the file may be intact", path, err)
	}
	return nil, fmt.Errorf("%w: %w", errDamaged, err)
}

// isSystemError reports whether a system call failed, in which case the file itself may be valid.
func isSystemError(err error) bool {
	var errno syscall.Errno
	return errors.As(err, &errno)
}

// lockHolderOf names the process that has locked a file, for error messages.
func lockHolderOf(info fs.FileInfo) string {
	const unknown = "another process"
	f, err := os.Open("/proc/locks")
	if err != nil {
		return unknown
	}
	defer f.Close()

	stat := info.Sys().(*syscall.Stat_t)
	inode := fmt.Sprintf("%02x:%02x:%d", unix.Major(stat.Dev), unix.Minor(stat.Dev), stat.Ino)
	lines := bufio.NewScanner(io.LimitReader(f, maxProcLocksSize))
	for lines.Scan() {
		if pid := flockHolder(lines.Text(), inode); pid > 0 {
			return fmt.Sprintf("process %d", pid)
		}
	}
	return unknown
}

// flockHolder returns the process ID in a line of /proc/locks, if the line is about a flock on the inode. Otherwise it
// returns zero. Such a line looks like this (proc(5)):
//
//	1: FLOCK  ADVISORY  WRITE 708 08:01:1835 0 EOF
func flockHolder(line, inode string) int {
	const columnCount, typeColumn, pidColumn, inodeColumn = 8, 1, 4, 5
	columns := strings.Fields(line)
	if len(columns) != columnCount {
		return 0
	}
	if columns[typeColumn] != "FLOCK" || columns[inodeColumn] != inode {
		return 0
	}
	pid, _ := strconv.Atoi(columns[pidColumn])
	return pid
}

// readAll reads all buckets into c, and verifies the format and the checksum. It returns errAltered for a wrong
// checksum. Its other errors do not name the file, because read appends them to errDamaged.
func (c content) readAll(tx *bolt.Tx) error {
	meta := tx.Bucket([]byte(bucketMeta))
	if meta == nil {
		return errors.New("it has no format marker")
	}
	if got := meta.Get([]byte(formatKey)); string(got) != fileFormat {
		return fmt.Errorf("its format is %.40q, this LuaVS knows %q", got, fileFormat)
	}
	for _, name := range dataBuckets {
		if err := c.readBucket(tx, name); err != nil {
			return err
		}
	}

	// Releases before 0.3.0 saved no checksum.
	saved := meta.Get([]byte(checksumKey))
	if saved != nil && !bytes.Equal(saved, checksumText(c.checksum())) {
		return errAltered
	}
	return nil
}

func (c content) readBucket(tx *bolt.Tx, name string) error {
	bucket := tx.Bucket([]byte(name))
	if bucket == nil {
		// Release 0.1.0 did not create these two.
		isOptional := name == bucketVersions || name == bucketRecords
		if isOptional {
			return nil
		}
		return fmt.Errorf("it has no %s", name)
	}
	return bucket.ForEach(func(key, value []byte) error {
		// The value is valid only during the transaction.
		c[entry{name, string(key)}] = bytes.Clone(value)
		return nil
	})
}

// loadServices parses the saved services for [Store.Recall], and drops those that are unreadable.
func (s *Store) loadServices() {
	s.servicesAtOpen = map[ipvs.ServiceKey]*model.SavedService{}
	for e, text := range s.desired {
		if e.bucket != bucketServices {
			continue
		}
		key, err := ipvs.ParseServiceKey(e.key)
		if err != nil {
			s.dropUnreadable(e)
			continue
		}
		service := new(model.SavedService)
		if err := json.Unmarshal(text, service); err != nil {
			s.dropUnreadable(e)
			continue
		}
		s.servicesAtOpen[key] = service
	}
}
