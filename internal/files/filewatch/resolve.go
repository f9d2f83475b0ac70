package filewatch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// maxLinks is the largest number of symbolic links in a path, as in the kernel
// (path_resolution(7)).
const maxLinks = 40

// everything is the last part of a mark that stands for all files in its directory.
const everything = "*"

// A resolvedPath is where a path leads.
type resolvedPath struct {
	marks []string // the symbolic links in the path, and its first part that does not exist
	end   string   // the path without links; empty if it leads nowhere
}

// A pathResolver caches resolved paths, because most paths have a directory in common.
type pathResolver map[string]resolvedPath

// marksOf returns the marks of paths: the files and directories whose change may change
// what the paths lead to.
func (r pathResolver) marksOf(paths []string) (marks []string) {
	for _, path := range paths {
		p := r.resolve(filepath.Clean(path), 0)
		marks = append(marks, p.marks...)
		if p.end != "" && p.end != "/" {
			marks = append(marks, p.end)
		}
		if p.end != "" && strings.HasSuffix(path, "/") {
			marks = append(marks, filepath.Join(p.end, everything))
		}
	}
	slices.Sort(marks)
	return slices.Compact(marks)
}

// resolve resolves a clean, absolute path that this many links have led to.
func (r pathResolver) resolve(path string, links int) resolvedPath {
	p, known := r[path]
	if !known {
		p = r.resolveUncached(path, links)
		r[path] = p
	}
	return p
}

func (r pathResolver) resolveUncached(path string, links int) resolvedPath {
	if path == "/" {
		return resolvedPath{end: "/"}
	}
	before := r.resolve(filepath.Dir(path), links)
	if before.end == "" {
		return before
	}
	here := filepath.Join(before.end, filepath.Base(path))
	target, err := os.Readlink(here)
	switch {
	case err == nil && links < maxLinks:
		if !filepath.IsAbs(target) {
			target = filepath.Join(before.end, target)
		}
		after := r.resolve(filepath.Clean(target), links+1)
		return resolvedPath{slices.Concat(before.marks, []string{here}, after.marks), after.end}
	case err == nil, isMissing(err):
		return resolvedPath{slices.Concat(before.marks, []string{here}), ""}
	}
	return resolvedPath{before.marks, here} // not a link
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
