package reload

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"luavs/internal/files/regularfile"
	"luavs/luaapi/bind/settings"
	"luavs/luaapi/lua/compile"
	"luavs/luaapi/policy/follow"
)

// maxFileSize limits a policy file, in bytes.
const maxFileSize = compile.MaxSize

// A source is one version of a policy file: its text, and all other inputs of a load.
type source struct {
	path string
	text []byte
	sum  regularfile.Sum

	// files has the contents of the files that the policy has read, as in [regularfile.SavedFolder]. It is nil before the
	// first load, and if they are too large to keep. A load then reads them from the disk.
	files map[string][]byte

	// followed has the values that data.follow returns.
	followed follow.Values

	// credentials collects the credential files during a load, and says which may be unusable. If it is nil, none may.
	credentials *settings.Credentials

	// since is when this version first became active, or zero if it has not.
	since time.Time

	// isProven is true if this version has been active before, in this run or an earlier one.
	isProven bool

	// hasInherited is true if the file has the values of the files that it continues while it loads.
	hasInherited bool
}

// readSource reads a policy file. If vet is not nil, it may reject the open file first.
func readSource(path string, vet func(*os.File) error) (source, error) {
	file, err := regularfile.Open(os.OpenFile, path)
	if err != nil {
		return source{}, fmt.Errorf("policy: %w", err)
	}
	if vet != nil {
		if err := vet(file); err != nil {
			file.Close()
			return source{}, fmt.Errorf("policy %s: %w", path, err)
		}
	}

	// ReadAll closes the file.
	text, err := regularfile.ReadAll(file, maxFileSize)
	if err != nil {
		return source{}, fmt.Errorf("policy: %w", err)
	}
	return sourceOf(path, text)
}

// sourceOf returns an error for an empty file, because that is probably being written.
func sourceOf(path string, text []byte) (source, error) {
	if len(bytes.TrimSpace(text)) == 0 {
		return source{}, fmt.Errorf("policy %s: the file is empty; to remove its services, delete the file", path)
	}
	return source{path: path, text: text, sum: sha256.Sum256(text)}, nil
}

// equal reports whether two versions have the same text, and have read the same files and values.
func (s source) equal(other source) bool {
	return s.sum == other.sum && s.hasFilesOf(other) && s.followed.Equal(other.followed)
}

// isEditOf reports whether the policy's Lua has changed. Data does not count, nor does a module that only one of the
// versions requires, because a failed export can cause those.
func (s source) isEditOf(before source) bool {
	for name, old := range before.files {
		text := s.files[name]
		hasCode := filepath.Ext(name) == ".lua" && !isBlank(text)
		if hasCode && !bytes.Equal(text, old) {
			return true
		}
	}
	return s.sum != before.sum
}

func (s source) hasFilesOf(other source) bool {
	return maps.EqualFunc(s.files, other.files, isSameContent)
}

// isSameContent tells an empty file from a missing one, which is nil.
func isSameContent(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

// isOnDisk reports whether a saved version has the current text, and the files that it has read are unchanged.
func (s source) isOnDisk(current source) bool {
	folder := regularfile.FolderOf(s.path)
	for name, saved := range s.files {
		// A file that cannot be read has no text, here as in the saved version.
		text, _ := folder.Read(name)
		if !isSameContent(text, saved) {
			return false
		}
	}
	return s.sum == current.sum
}

// proven returns a version that has been active, prepared to be loaded again. Nothing better can take its place, so
// neither a busy machine nor a broken credential file may reject it.
func (s source) proven() source {
	s.isProven = true
	s.credentials = settings.CredentialsExcusingAll()
	return s
}
