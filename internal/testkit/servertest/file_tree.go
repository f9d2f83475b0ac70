package servertest

import (
	"errors"
	"os"
	"strings"
	"testing"
)

// This file changes files for tests, by commands like those of a shell.

// A Tree is a directory whose files a test changes.
type Tree struct {
	Dir string
	t   testing.TB
}

// NewTree returns an empty directory that is removed at the end of the test.
func NewTree(t testing.TB) Tree { return Tree{t.TempDir(), t} }

// Path replaces each @ by the path of the directory.
func (f Tree) Path(text string) string { return strings.ReplaceAll(text, "@", f.Dir) }

// Do runs commands, in which @ stands for the directory: touch FILE, write WORD FILE,
// rm PATH, mkdir DIRECTORY, ln TARGET LINK, mv FROM TO.
func (f Tree) Do(lines ...string) {
	f.t.Helper()
	for _, line := range lines {
		if err := do(strings.Fields(f.Path(line))); err != nil {
			f.t.Fatalf("%s: %v", line, err)
		}
	}
}

func do(words []string) error {
	switch words[0] {
	case "touch":
		return os.WriteFile(words[1], nil, 0o600)
	case "write":
		return os.WriteFile(words[2], []byte(words[1]), 0o600)
	case "rm":
		return os.RemoveAll(words[1])
	case "mkdir":
		return os.Mkdir(words[1], 0o700)
	case "ln":
		return os.Symlink(words[1], words[2])
	case "mv":
		return os.Rename(words[1], words[2])
	}
	return errors.New("no such word")
}
