package keepalived

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"luavs/internal/files/regularfile"
	"luavs/internal/files/textfile"
	"luavs/luaapi/importer/emit"
)

var includeOf = regexp.MustCompile(`^include[rmwba]?[ \t]+(.*)$`)

// included returns the pattern of the files that a line includes.
func included(code string) (pattern string, ok bool) {
	if !strings.HasPrefix(code, "include") {
		return "", false
	}
	m := includeOf.FindStringSubmatch(code)
	if m == nil {
		return "", false
	}
	return strings.Trim(m[1], `"`), true
}

// include reads the files that match a pattern, in the order of their names.
func (r *lineReader) include(at emit.Position, pattern, comment string) error {
	var files []string
	for _, pattern := range alternatives(pattern) {
		found, err := r.find(at, pattern)
		if err != nil {
			return r.add(piece{at: at, note: fmt.Sprintf("include %s: %v", pattern, err), level: emit.Impossible})
		}
		files = append(files, found...)
	}
	if len(files) == 0 {
		return r.add(piece{at: at, note: fmt.Sprintf("include %s: no such file", pattern)})
	}
	for _, path := range files {
		text, err := r.open(path)
		if err != nil {
			if err := r.add(piece{at: at, note: "include: " + err.Error(), level: emit.Impossible}); err != nil {
				return err
			}
			continue
		}
		if err := r.add(piece{at: at, comment: strings.TrimSpace("from " + path + " " + comment)}); err != nil {
			return err
		}
		text = textfile.Decode(text)
		if err := textfile.Check(text); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if err := r.file(path, string(text)); err != nil {
			return err
		}
	}
	return nil
}

var errOutside = errors.New("is outside the directory of keepalived.conf; pass a directory that contains it with --root, such as --root /")

// find returns the files that match a pattern, as they are called on this machine.
func (r *lineReader) find(at emit.Position, pattern string) ([]string, error) {
	switch {
	case !filepath.IsAbs(pattern):
		pattern = filepath.Join(filepath.Dir(at.File), pattern)
	case r.root != "":
		pattern = filepath.Join(r.root, pattern)
	}
	dir, rel, ok := r.allowed(pattern)
	if !ok {
		return nil, errOutside
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	found, err := fs.Glob(root.FS(), filepath.ToSlash(rel))
	if len(found) == 0 && err == nil {
		if _, missing := root.Lstat(rel); missing == nil {
			return nil, errOutside // a link leads there
		}
	}
	var files []string
	for _, name := range found {
		info, statErr := root.Stat(name) // opening the file reports an error
		isDirectory := statErr == nil && info.IsDir()
		if !isDirectory && !isHiddenFrom(rel, name) {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files, err
}

// isHiddenFrom reports whether a part of a path that matches a pattern begins with a dot that the pattern does not spell
// out. The wildcards of Go match such a dot, but not those of keepalived.
func isHiddenFrom(pattern, path string) bool {
	patterns := strings.Split(filepath.ToSlash(pattern), "/")
	for i, name := range strings.Split(path, "/") {
		if strings.HasPrefix(name, ".") && !strings.HasPrefix(patterns[i], ".") {
			return true
		}
	}
	return false
}

// allowed returns the directory from which a path may be read, and the path in it.
func (r *lineReader) allowed(path string) (dir, rel string, ok bool) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", "", false
	}
	for _, dir := range r.dirs {
		if rel, err := filepath.Rel(dir, path); err == nil && filepath.IsLocal(rel) {
			return dir, rel, true
		}
	}
	return "", "", false
}

// open reads a file that find returned. Links do not lead out of its directory.
func (r *lineReader) open(path string) ([]byte, error) {
	dir, rel, ok := r.allowed(path)
	if !ok {
		return nil, &fs.PathError{Op: "include", Path: path, Err: errOutside}
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	file, err := regularfile.Open(root.OpenFile, rel)
	if err != nil {
		return nil, err
	}
	return regularfile.ReadAll(file, emit.MaxImportedFile)
}

// alternatives returns the patterns that one with braces stands for: a{b,c} is ab and ac.
func alternatives(pattern string) (all []string) {
	open := strings.IndexByte(pattern, '{')
	length := strings.IndexByte(pattern[max(open, 0):], '}')
	if open < 0 || length < 0 {
		return []string{pattern}
	}
	for _, word := range strings.Split(pattern[open+1:open+length], ",") {
		if len(all) > 100 {
			break
		}
		all = append(all, alternatives(pattern[:open]+word+pattern[open+length+1:])...)
	}
	return all
}
