package regularfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
)

// folder creates a directory with files. It returns the Folder of its policies/web.lua, and the path.
func folder(t *testing.T, files map[string]string) (*Folder, string) {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	dir = filepath.Join(dir, "policies")
	return FolderOf(filepath.Join(dir, "web.lua")), dir
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestReadFindsFilesBesideThePolicy(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/servers.json": "[1]", "policies/lists/web.csv": "a,b"})
	must(t, os.Symlink("servers.json", filepath.Join(dir, "link.json")))
	must(t, os.Symlink("../servers.json", filepath.Join(dir, "lists", "up.json")))
	for name, want := range map[string]string{"servers.json": "[1]", "lists/web.csv": "a,b", "./servers.json": "", "link.json": "[1]", "lists/up.json": "[1]"} {
		if got, err := f.Read(name); string(got) != want || (want == "") != (err != nil) {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	for _, file := range f.Files() {
		if file.Changed() {
			t.Errorf("%s counts as changed", file.Path())
		}
	}
}

func TestReadRejectsOtherFiles(t *testing.T) {
	f, dir := folder(t, map[string]string{"secret": "x", "policies/.hidden": "x", "policies/d/x": "", "policies/big": strings.Repeat("x", MaxFolderFileSize+1)})
	must(t, os.Symlink("../secret", filepath.Join(dir, "out")))
	must(t, os.Symlink("/etc/passwd", filepath.Join(dir, "far")))
	must(t, syscall.Mkfifo(filepath.Join(dir, "pipe"), 0o600))
	for name, want := range map[string]string{
		"../secret": "want the name of a file", "/etc/passwd": "want the name of a file", "": "want the name of a file",
		"d/../../secret": "want the name of a file", ".hidden": "want the name of a file",
		"out": "escapes", "far": "escapes", "d": "not a regular file", "pipe": "not a regular file",
		"big": "larger than 4194304 bytes", "none": "no such file: " + dir + "/none",
	} {
		if got, err := f.Read(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %.20q, %v; want %q", name, got, err, want)
		}
	}
	for _, file := range f.Files() {
		if !file.Missing() || file.Changed() {
			t.Errorf("%s counts as read", file.Path())
		}
	}
}

func TestSavedRemembersNothingOfRejectedFiles(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/big": strings.Repeat("x", MaxFolderFileSize+1)})
	if _, err := f.Read("big"); err == nil {
		t.Fatal("a file over the limit was read")
	}
	if text, err := SavedFolder(filepath.Join(dir, "web.lua"), f.Contents()).Read("big"); err == nil {
		t.Errorf("the saved folder returns %d bytes of it", len(text))
	}
}

func TestANewFileHasChanged(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/a": "1"})
	if _, err := f.Read("b"); err == nil {
		t.Fatal("a missing file was read")
	}
	if _, err := f.Read("a"); err != nil {
		t.Fatal(err)
	}
	missing := f.Files()[0]
	must(t, os.WriteFile(filepath.Join(dir, "b"), nil, 0o644))
	if len(f.Files()) != 2 || !missing.Changed() {
		t.Errorf("requested %v; the first was created but does not count as changed", f.Files())
	}
	for i := range 2 * maxMissing {
		f.Read(strconv.Itoa(i))
	}
	if n := len(f.Files()); n > maxMissing {
		t.Errorf("%d files are remembered", n)
	}
}

func TestChangedFindsWritesAndRemovals(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/a": "1", "policies/d/b": "1"})
	for range 2 {
		for _, name := range []string{"a", "d/b"} {
			if _, err := f.Read(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	files := f.Files()
	if len(files) != 2 || files[0].Changed() || files[1].Changed() {
		t.Errorf("read %v, one of which counts as changed", files)
	}
	must(t, os.WriteFile(filepath.Join(dir, "a"), []byte("2"), 0o644))
	must(t, os.Remove(filepath.Join(dir, "d/b")))
	if !files[0].Changed() || !files[1].Changed() {
		t.Error("a change does not count")
	}
}

func TestSavedReadsTheOldContents(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/a": "1", "policies/empty": ""})
	load := func(f *Folder) string {
		a, errA := f.Read("a")
		empty, errEmpty := f.Read("empty")
		_, errNone := f.Read("none")
		return fmt.Sprintf("%s %v %q %v %v", a, errA, empty, errEmpty, errNone)
	}
	before := load(f)
	must(t, os.WriteFile(filepath.Join(dir, "a"), []byte("2"), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, "none"), []byte("2"), 0o644))
	must(t, os.Remove(filepath.Join(dir, "empty")))
	must(t, os.WriteFile(filepath.Join(dir, "new"), []byte("3"), 0o644))
	saved := SavedFolder(filepath.Join(dir, "web.lua"), f.Contents())
	if now := load(saved); now != before {
		t.Errorf("got %s, want %s", now, before)
	}
	if got, err := saved.Read("new"); string(got) != "3" {
		t.Errorf("a file that was not read before: got %q, %v", got, err)
	}
	if !saved.Files()[0].Changed() {
		t.Error("the file on disk counts as unchanged")
	}
}

func TestContentsAreLimited(t *testing.T) {
	f, dir := folder(t, map[string]string{"policies/a": "1"})
	for i := range maxContents/MaxFolderFileSize + 1 {
		name := strconv.Itoa(i)
		must(t, os.WriteFile(filepath.Join(dir, name), make([]byte, MaxFolderFileSize), 0o644))
		if _, err := f.Read(name); err != nil || f.size <= maxContents && f.Contents() == nil {
			t.Errorf("after %d bytes: contents %v, %v", f.size, f.Contents() != nil, err)
		}
	}
	if f.Contents() != nil {
		t.Errorf("%d bytes are remembered", f.size)
	}
}

// The tasks of a script read files at the same time, without the VM lock.
func TestConcurrentReadsAreAllRemembered(t *testing.T) {
	const tasks, filesEach = 8, 1000
	saved := map[string][]byte{}
	for n := range tasks * filesEach {
		saved[strconv.Itoa(n)] = []byte("text")
	}
	f := SavedFolder("web.lua", saved)

	var reading sync.WaitGroup
	for task := range tasks {
		reading.Go(func() {
			for n := range filesEach {
				if _, err := f.Read(strconv.Itoa(task*filesEach + n)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	reading.Wait()

	if files, contents := len(f.Files()), len(f.Contents()); files != len(saved) || contents != len(saved) {
		t.Errorf("got %d files and %d contents, want %d", files, contents, len(saved))
	}
}
