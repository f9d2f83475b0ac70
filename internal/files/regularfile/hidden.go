package regularfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// errHidden is the cause of an error of [Explain].
var errHidden = errors.New("the systemd unit hides this directory from LuaVS (PrivateTmp, ProtectHome): keep the file elsewhere, such as in /etc/luavs")

// Explain returns err, the error of looking for the file at path, unless systemd hides the directory
// from this process. A file that is missing there may exist for everybody else, so the error is
// another one then, and not [fs.ErrNotExist].
func Explain(path string, err error) error {
	missing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)
	if !missing || !isHidden(existing(path), mounts()) {
		return err
	}
	return &fs.PathError{Op: "read", Path: path, Err: errHidden}
}

// existing returns the deepest directory on the way to a file that exists, without symbolic links.
func existing(path string) string {
	for links := 0; ; {
		real, err := filepath.EvalSymlinks(path)
		if err == nil || path == "/" || path == "." {
			return real
		}
		target, err := os.Readlink(path)
		switch {
		case err != nil || links == 40:
			path = filepath.Dir(path)
		case filepath.IsAbs(target):
			path, links = target, links+1
		default:
			path, links = filepath.Join(filepath.Dir(path), target), links+1
		}
	}
}

// A mount is a line of /proc/self/mountinfo, see proc(5).
type mount struct{ root, point string }

// mounts returns the mounts of this process, in their order. Those that hide something are there from
// the start.
var mounts = sync.OnceValue(func() (all []mount) {
	text, _ := os.ReadFile("/proc/self/mountinfo") // without /proc nothing is known to be hidden
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 4 {
			all = append(all, mount{root: fields[3], point: fields[4]})
		}
	}
	return all
})

// isHidden reports whether the innermost mount of a directory is one that systemd puts in place of what
// it hides.
func isHidden(dir string, all []mount) bool {
	var inner mount
	for _, m := range all {
		if rel, err := filepath.Rel(m.point, dir); err == nil && filepath.IsLocal(rel) && len(m.point) >= len(inner.point) {
			inner = m
		}
	}
	return strings.Contains(inner.root, "/systemd-private-") || strings.Contains(inner.root, "/systemd/inaccessible/")
}
