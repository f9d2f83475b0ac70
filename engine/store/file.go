package store

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	bolt "go.etcd.io/bbolt"
)

// These are the buckets of a state file. The package comment describes their contents.
const (
	bucketMeta     = "meta"
	bucketServices = "services"
	bucketValues   = "values"
	bucketVersions = "versions"
	bucketRecords  = "records"
)

// dataBuckets are the buckets that hold entries.
var dataBuckets = []string{bucketServices, bucketValues, bucketVersions, bucketRecords}

// keySeparator separates the owner from the name in the keys of bucketValues and bucketRecords.
const keySeparator = "\x00"

// Every state file has the value fileFormat under formatKey in bucketMeta.
const (
	formatKey  = "format"
	fileFormat = "luavs 1"
)

// growthStep is how much the file grows at a time, in bytes. With a large memory map, bbolt's default would make even
// an empty file 16 MB.
const growthStep = 64 << 10

// maxFileSize limits the state file, in bytes. 100,000 servers need less than half of it.
const maxFileSize = 256 << 20

// lockTimeout is how long bbolt waits for a lock that another process holds.
const lockTimeout = time.Second

// A file is a bbolt file that this process has created.
type file struct {
	path string
	db   *bolt.DB

	// info describes the file as it was created, so that isIntact can detect interference.
	info fs.FileInfo

	// sum is the value under checksumKey. It is wrong after a failed update, so the file must then be replaced.
	sum uint32
}

// create writes a new state file, and atomically replaces any file at path with it.
func create(path string, c content) (*file, error) {
	temporary := path + ".new"
	if err := removeIfPresent(temporary); err != nil {
		return nil, fmt.Errorf("state: %w", err)
	}
	f := &file{path: path, sum: c.checksum()}
	if err := f.writeAndRename(temporary, c); err != nil {
		f.close()
		os.Remove(temporary)
		return nil, fmt.Errorf("state: write %s: %w", path, err)
	}
	return f, nil
}

// writeAndRename writes the content under a temporary name, and then moves it to the path of f.
func (f *file) writeAndRename(temporary string, c content) error {
	options := &bolt.Options{
		// NoFreelistSync must stay off. Without a saved list of free pages, bbolt would look for them in a goroutine of
		// its own, whose panic on a damaged file would crash the process.
		FreelistType: bolt.FreelistMapType,
		Timeout:      lockTimeout,
		// The map has its final size from the start, because each remapping copies all pending changes.
		InitialMmapSize: maxFileSize,
	}
	err := recoverFault(func() (err error) {
		f.db, err = bolt.Open(temporary, 0o600, options)
		if err != nil {
			return err
		}
		f.db.AllocSize = growthStep
		return f.db.Update(func(tx *bolt.Tx) error { return f.fill(tx, c) })
	})
	if err != nil {
		return err
	}

	f.info, err = os.Stat(temporary)
	if err != nil {
		return err
	}
	return renameDurably(temporary, f.path)
}

// fill creates the buckets of an empty file, and writes the content into them.
func (f *file) fill(tx *bolt.Tx, c content) error {
	for _, name := range append([]string{bucketMeta}, dataBuckets...) {
		if _, err := tx.CreateBucket([]byte(name)); err != nil {
			return err
		}
	}
	for _, e := range slices.SortedFunc(maps.Keys(c), entry.compare) {
		bucket := tx.Bucket([]byte(e.bucket))
		if err := bucket.Put([]byte(e.key), c[e]); err != nil {
			return err
		}
	}
	if err := f.putChecksum(tx); err != nil {
		return err
	}
	return tx.Bucket([]byte(bucketMeta)).Put([]byte(formatKey), []byte(fileFormat))
}

func (f *file) putChecksum(tx *bolt.Tx) error {
	return tx.Bucket([]byte(bucketMeta)).Put([]byte(checksumKey), checksumText(f.sum))
}

// compare orders entries by key. bbolt inserts keys fastest in that order, and needs quadratic time for any other.
func (e entry) compare(o entry) int { return strings.Compare(e.key, o.key) }

// update writes the changed entries of c.
func (f *file) update(c content, changed []entry) error {
	slices.SortFunc(changed, entry.compare)
	err := recoverFault(func() error {
		return f.db.Update(func(tx *bolt.Tx) error {
			for _, e := range changed {
				if err := f.updateEntry(tx, c, e); err != nil {
					return err
				}
			}
			return f.putChecksum(tx)
		})
	})
	if errors.Is(err, errFault) {
		// The database is abandoned, because closing it could wait forever for a lock that the panic left behind.
		f.db = nil
	}
	if err != nil {
		return fmt.Errorf("state: write %s: %w", f.path, err)
	}
	return nil
}

// updateEntry writes an entry, or deletes it if c does not have it, and adjusts the checksum.
func (f *file) updateEntry(tx *bolt.Tx, c content, e entry) error {
	bucket := tx.Bucket([]byte(e.bucket))
	key := []byte(e.key)
	text, exists := c[e]
	f.sum -= e.checksum(bucket.Get(key))
	f.sum += e.checksum(text)
	if !exists {
		return bucket.Delete(key)
	}
	return bucket.Put(key, text)
}

// isIntact reports whether the file is still at its path and has not been truncated.
func (f *file) isIntact() bool {
	info, err := os.Stat(f.path)
	if err != nil {
		return false
	}
	return os.SameFile(info, f.info) && info.Size() >= f.info.Size()
}

// close closes the database, if it is open. Errors do not matter, because each update was synced.
func (f *file) close() {
	if f.db != nil {
		recoverFault(f.db.Close)
	}
}

// errFault is the error for a panic of bbolt.
var errFault = errors.New("the file is damaged")

// recoverFault calls f, which uses memory that is mapped from a file. A damaged or truncated file
// causes a panic or a memory fault there, which recoverFault returns as errFault.
func recoverFault(f func() error) (err error) {
	previous := debug.SetPanicOnFault(true)
	defer debug.SetPanicOnFault(previous)
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errFault, p)
		}
	}()
	return f()
}
