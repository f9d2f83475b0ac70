package state

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
)

// TestFileIsRewritten damages the file while the store is open. The next write must replace it.
func TestFileIsRewritten(t *testing.T) {
	for name, harm := range map[string]func(path string) error{
		"removed":                             os.Remove,
		"truncated":                           func(p string) error { return os.Truncate(p, 5000) },
		"emptied":                             func(p string) error { return os.Truncate(p, 0) },
		"replaced":                            func(p string) error { return errors.Join(os.Remove(p), os.WriteFile(p, []byte("x"), 0o600)) },
		"overwritten":                         func(p string) error { return overwrite(p, 0) },
		"overwritten but for the first pages": func(p string) error { return overwrite(p, 2*int64(os.Getpagesize())) },
		"replaced by a directory":             func(p string) error { return errors.Join(os.Remove(p), os.Mkdir(p, 0o700)) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir)
			s.Keep(vip(1), kept("a.lua"))
			s.sync()
			if err := harm(filepath.Join(dir, fileName)); err != nil {
				t.Fatal(err)
			}
			s.Keep(vip(2), kept("a.lua"))
			err := s.Sync(t.Context())
			s.end()
			if name == "replaced by a directory" {
				if err == nil {
					t.Error("got no error")
				}
				return
			}
			if old := open(t, dir).Recall(); err != nil || len(old) != 2 {
				t.Errorf("after a restart: got %v, %v", old, err)
			}
			if n := strings.Count(s.log.String(), "state file was changed outside LuaVS"); n != 1 {
				t.Errorf("logged %d times:\n%s", n, s.log)
			}
		})
	}
}

// overwrite replaces all bytes of a file from an offset on.
func overwrite(path string, from int64) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil {
		_, err = f.WriteAt(bytes.Repeat([]byte{0x5a}, int(info.Size()-from)), from)
	}
	return errors.Join(err, f.Close())
}

// TestLockedFile checks that a file that another process has locked does not count as damaged, and
// that the error names the process.
func TestLockedFile(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Keep(vip(1), kept("a.lua"))
	s.end()
	path := filepath.Join(dir, fileName)
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		_, err := Open(dir, slog.New(slog.DiscardHandler))
		wantError(t, err, fmt.Sprintf("is locked by process %d", os.Getpid()))
	})
	f.Close()
	if old := open(t, dir).Recall(); len(old) != 1 || len(damagedFiles(t, dir)) > 0 {
		t.Errorf("after that: got %v, damaged files %v", old, damagedFiles(t, dir))
	}
}

// TestSystemErrors checks that errors of system calls do not count as damage.
func TestSystemErrors(t *testing.T) {
	for err, want := range map[error]bool{
		fmt.Errorf("map: %w", syscall.ENOMEM):                true,
		syscall.ENOLCK:                                       true,
		recoverFault(func() error { panic("invalid page") }): false,
		errors.New("has no format"):                          false,
	} {
		if isSystemError(err) != want {
			t.Errorf("%v: got %v", err, !want)
		}
	}
}

// TestOverlappingPages damages the lengths of pages, which makes bbolt panic. If the list of free
// pages were not saved in the file, bbolt would panic in its own goroutine, and end the process.
func TestOverlappingPages(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, fileName)
	if err := os.WriteFile(path, sample(t, 200), 0o600); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir)
	if err := overlap(path); err != nil {
		t.Fatal(err)
	}
	for i := range 200 {
		s.Keep(vip(i), kept("b.lua"))
	}
	s.sync()
	if !strings.Contains(s.log.String(), "state file was changed outside LuaVS") {
		t.Error("the damage was not noticed: it is too small for this test")
	}
	s.end()
	if old := open(t, dir).Recall(); len(old) != 200 || old[vip(7)].Policy != "b.lua" {
		t.Errorf("after a restart: got %d services", len(old))
	}
}

// overlap makes each page of a file, except the first two, reach into the next one. At offset 12, a
// page has the number of its overflow pages.
func overlap(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	page := int64(os.Getpagesize())
	for at := 2 * page; err == nil && at < info.Size(); at += page {
		_, err = f.WriteAt([]byte{1}, at+12)
	}
	return err
}
