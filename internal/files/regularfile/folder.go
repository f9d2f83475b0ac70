package regularfile

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// This file reads files in the directory of a policy, such as server lists and shared code.
//
// A [Folder] gives access to this directory and those below it, and to nothing outside: neither by path nor by symbolic
// link. It remembers which files were requested, found or not, so that a change of one of them reloads the policy.

const (
	// MaxFolderFileSize is the size of the largest file that is read, in bytes.
	MaxFolderFileSize = 4 << 20

	// maxMissing is how many missing files a Folder remembers. Policies could request any
	// number of them.
	maxMissing = 1000

	// maxContents bounds the contents that a Folder remembers, in bytes.
	maxContents = 16 << 20
)

// A Folder reads files in the directory of a policy and remembers them. Any goroutine may use it.
type Folder struct {
	on    *disk
	saved map[string][]byte // read instead of the files on disk, by name

	// mu guards the fields below, because the tasks of a script read files at the same time.
	mu        sync.Mutex
	requested []FolderFile
	contents  map[string][]byte // by name; nil: over maxContents
	size      int               // of all that was read, in bytes
}

// A FolderFile is a file that was requested, with the state that it had then.
type FolderFile struct {
	on   *disk
	name string
	sum  Sum
}

// A disk reads the files in a directory.
type disk struct {
	folder string
	vet    func(*os.File) error // returns why a file must not be read; nil: all may

	// override is nil except in a simulation; see [Folder.Override].
	override func(name string) (text []byte, isOverridden bool)
}

// A Sum is the SHA-256 of a file's content, or zero if the file cannot be read.
type Sum [sha256.Size]byte

// Path returns the path of the file. It is relative if the policy's path is.
func (f FolderFile) Path() string { return filepath.Join(f.on.folder, f.name) }

// FolderOf returns the Folder for the path of a policy.
func FolderOf(policy string) *Folder {
	return &Folder{on: &disk{folder: filepath.Dir(policy)}, contents: map[string][]byte{}}
}

// SavedFolder returns a Folder that reads the files in contents, by name, as they were when Contents
// returned them. It reads others from disk.
func SavedFolder(policy string, contents map[string][]byte) *Folder {
	f := FolderOf(policy)
	f.saved = contents
	return f
}

// Vet makes the Folder read only files that vet accepts after they were opened. Call it before the
// first Read.
func (f *Folder) Vet(vet func(*os.File) error) { f.on.vet = vet }

// Override lets a simulation replace files on the disk, or delete them with a nil text. Call it before the first Read.
func (f *Folder) Override(lookUp func(name string) (text []byte, isOverridden bool)) {
	f.on.override = lookUp
}

// Contents returns what was read so far, by name; nil stands for a missing file. It returns nil if
// that was over 16 MiB.
func (f *Folder) Contents() map[string][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.contents)
}

// Files returns the files that were requested so far, including missing ones.
func (f *Folder) Files() []FolderFile {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.requested)
}

// Read returns the content of a file in the directory or below, such as "servers.json" or
// "lists/web.csv".
func (f *Folder) Read(name string) ([]byte, error) {
	if !filepath.IsLocal(name) || slices.ContainsFunc(strings.Split(name, "/"), hidden) {
		return nil, fmt.Errorf(`%q: want the name of a file beside the policy, such as "servers.json"`, name)
	}
	text, err := f.load(name)
	file := FolderFile{on: f.on, name: name, sum: sumOf(text, err)}

	f.mu.Lock()
	defer f.mu.Unlock()
	mayRemember := err == nil || len(f.requested) < maxMissing
	if mayRemember && !slices.Contains(f.requested, file) {
		f.requested = append(f.requested, file)
		f.remember(name, text)
	}
	return text, err
}

// ReadPath is Read for a file that may also be named by its absolute path.
func (f *Folder) ReadPath(path string) ([]byte, error) {
	if !filepath.IsAbs(path) {
		return f.Read(path)
	}
	folder, err := filepath.Abs(f.on.folder)
	if err != nil {
		return nil, err
	}
	name, err := filepath.Rel(folder, path)
	if err != nil || !filepath.IsLocal(name) {
		return nil, fmt.Errorf("%s is not beside the policy: put it into %s", path, folder)
	}
	return f.Read(name)
}

func (f *Folder) load(name string) ([]byte, error) {
	text, ok := f.saved[name]
	if !ok {
		return f.on.read(name)
	}
	return f.on.substitute(name, text)
}

// substitute returns the result of reading a file that has a text, or is missing if that is nil.
func (d *disk) substitute(name string, text []byte) ([]byte, error) {
	if text == nil {
		return nil, missing(filepath.Join(d.folder, name))
	}
	return text, nil
}

func (f *Folder) remember(name string, text []byte) {
	f.size += len(text)
	if f.size > maxContents {
		f.contents = nil
		return
	}
	f.contents[name] = text
}

func sumOf(text []byte, err error) Sum {
	if err != nil {
		return Sum{}
	}
	return sha256.Sum256(text)
}

func hidden(part string) bool { return strings.HasPrefix(part, ".") || part == "" }

// Sum returns the current sum of the file. It is zero if the file cannot or must not be read.
func (f FolderFile) Sum() Sum { return sumOf(f.on.read(f.name)) }

// Changed reports whether the file has changed since it was requested.
func (f FolderFile) Changed() bool { return f.Sum() != f.sum }

// Missing reports whether the file could not be read when it was requested.
func (f FolderFile) Missing() bool { return f.sum == Sum{} }

// read returns the content of a regular file in the directory or below.
func (d *disk) read(name string) ([]byte, error) {
	if d.override != nil {
		if text, isOverridden := d.override(name); isOverridden {
			return d.substitute(name, text)
		}
	}
	file, err := OpenIn(d.folder, name)
	if err != nil {
		return nil, err
	}
	if d.vet != nil {
		if err := d.vet(file); err != nil {
			file.Close()
			return nil, err
		}
	}
	text, err := ReadAll(file, MaxFolderFileSize)
	if err != nil {
		return nil, err // without the beginning of a larger file
	}
	return text, nil
}

// OpenIn opens a regular file in folder or below. It follows no symbolic link that leads out
// of folder. The error is fs.ErrNotExist if the file is missing.
func OpenIn(folder, name string) (*os.File, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := Open(root.OpenFile, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, missing(filepath.Join(folder, name))
	case err != nil:
		return nil, fmt.Errorf("%s: %w", filepath.Join(folder, name), errors.Unwrap(err)) // without its path
	}
	return file, nil
}

// missing is the error for a missing file; its value is the path.
type missing string

// Error returns the message.
func (m missing) Error() string { return "no such file: " + string(m) }

// Is reports whether target is [fs.ErrNotExist].
func (m missing) Is(target error) bool { return target == fs.ErrNotExist }
