package store

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
)

// changedOutside is what the store logs when it notices that its open file was damaged.
const changedOutside = "state file was changed outside LuaVS"

// overwriteFromPage returns a function that fills a file with garbage, from one of its pages to its end.
func overwriteFromPage(page int64) func(path string) error {
	return func(path string) error {
		file, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		defer file.Close()
		info, err := file.Stat()
		if err != nil {
			return err
		}

		offset := page * int64(os.Getpagesize())
		garbage := bytes.Repeat([]byte("Z"), int(info.Size()-offset))
		_, err = file.WriteAt(garbage, offset)
		return err
	}
}

// swapForAnotherFile puts a new file at a path, so that those who have the old one open do not see any change.
func swapForAnotherFile(path string) error {
	if err := os.Remove(path); err != nil {
		return err
	}
	return os.WriteFile(path, []byte("x"), 0o600)
}

func TestTheNextWriteReplacesAFileThatWasDamagedWhileOpen(t *testing.T) {
	for name, damage := range map[string]func(path string) error{
		"removed":     os.Remove,
		"truncated":   truncateTo(5000),
		"emptied":     truncateTo(0),
		"replaced":    swapForAnotherFile,
		"overwritten": overwriteFromPage(0),

		// The first two pages hold bbolt's metadata.
		"overwritten except for the metadata": overwriteFromPage(2),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir)
			s.Save(vip(1), serviceOf("a.lua"))
			s.sync()
			must(t, damage(filepath.Join(dir, fileName)))

			s.Save(vip(2), serviceOf("a.lua"))
			s.sync()

			s.restart().expectServices(2)
			s.expectLoggedOnce(changedOutside)
		})
	}
}

func TestAWriteFailsIfADirectoryHasReplacedTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, fileName)
	s := open(t, dir)
	s.Save(vip(1), serviceOf("a.lua"))
	s.sync()
	must(t, os.Remove(path))
	must(t, os.Mkdir(path, 0o700))

	s.Save(vip(2), serviceOf("a.lua"))
	err := s.Sync(t.Context())

	if err == nil {
		t.Error("got no error, want one")
	}
}

func TestALockedFileIsAnErrorThatNamesTheProcessAndIsNotSetAside(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Save(vip(1), serviceOf("a.lua"))
	s.stop()
	locked, err := os.Open(filepath.Join(dir, fileName))
	must(t, err)
	must(t, syscall.Flock(int(locked.Fd()), syscall.LOCK_EX))

	// Virtual time skips the wait for the lock.
	synctest.Test(t, func(t *testing.T) {
		_, err := Open(dir, discardLog)
		wantError(t, err, fmt.Sprintf("is locked by process %d", os.Getpid()))
	})

	locked.Close()
	open(t, dir).expectServices(1)
	if got := damagedFiles(t, dir); len(got) > 0 {
		t.Errorf("got the damaged files %v, want none", got)
	}
}

// After a system error the file may well be intact, so it must not be set aside as damaged.
func TestOnlyAFailedSystemCallIsASystemError(t *testing.T) {
	tests := []struct {
		err  error
		want bool
	}{
		{fmt.Errorf("map: %w", syscall.ENOMEM), true},
		{syscall.ENOLCK, true},
		{recoverFault(func() error { panic("invalid page") }), false},
		{errors.New("has no format"), false},
	}
	for _, tt := range tests {
		if got := isSystemError(tt.err); got != tt.want {
			t.Errorf("%v: got %v, want %v", tt.err, got, tt.want)
		}
	}
}

// Overlapping pages make bbolt panic. The store can only recover from that because it saves the list of free pages in
// the file: otherwise bbolt would rebuild the list in a goroutine of its own, and a panic there would end the process.
func TestOverlappingPagesDoNotCrashTheProcess(t *testing.T) {
	const services = 200
	dir := t.TempDir()
	path := filepath.Join(dir, fileName)
	must(t, os.WriteFile(path, sampleFile(t, services), 0o600))
	s := open(t, dir)
	makePagesOverlap(t, path)

	for i := range services {
		s.Save(vip(i), serviceOf("b.lua"))
	}
	s.sync()

	s.expectLogged(changedOutside)
	saved := s.restart().Recall()
	if len(saved) != services {
		t.Fatalf("got %d saved services, want %d", len(saved), services)
	}
	if got := saved[vip(7)].Policy; got != "b.lua" {
		t.Errorf("a service belongs to %s, want the newly saved b.lua", got)
	}
}

// makePagesOverlap makes each page of a bbolt file claim the next one as its overflow, except for the two pages of
// metadata.
func makePagesOverlap(t *testing.T, path string) {
	const metadataPages, overflowCountOffset = 2, 12
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	defer file.Close()
	info, err := file.Stat()
	must(t, err)

	pageSize := int64(os.Getpagesize())
	for start := metadataPages * pageSize; start < info.Size(); start += pageSize {
		_, err := file.WriteAt([]byte{1}, start+overflowCountOffset)
		must(t, err)
	}
}

func TestTheKeyIsRewrittenWithTheStateFile(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	s.Save(vip(1), serviceOf("a.lua"))
	s.sync()
	want, err := os.ReadFile(s.keyPath())
	must(t, err)
	must(t, os.Remove(s.keyPath()))
	must(t, os.Remove(filepath.Join(dir, fileName)))

	s.Save(vip(2), serviceOf("a.lua"))
	s.sync()

	got, err := os.ReadFile(s.keyPath())
	must(t, err)
	if !bytes.Equal(got, want) {
		t.Error("got another key, want the one that has encrypted the state")
	}
}
