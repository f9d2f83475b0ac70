package host

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"luavs/internal/files/regularfile"
)

// An AllowedFile is a file in a directory that policies may read. Symbolic links cannot
// lead out of that directory.
type AllowedFile struct{ folder, Name string }

// OpenShown opens a regular file whose content messages may show: in the directory of the
// policy or below, or in one that policies may read.
func (h *Host) OpenShown(path string) (*os.File, error) {
	own, err := filepath.Abs(filepath.Dir(h.Name))
	if err != nil {
		return nil, err
	}
	file, err := Permissions{Folders: append([]string{own}, h.Allow.Folders...)}.File(path)
	if err != nil {
		return nil, err
	}
	return file.open()
}

// open opens a regular file. The environment of a process is none that can be allowed as a file:
// policies may have only the variables in [Permissions].
func (p AllowedFile) open() (*os.File, error) {
	file, err := regularfile.OpenIn(p.folder, p.Name)
	if err == nil && isEnvironment(file) {
		file.Close()
		return nil, fmt.Errorf("%s: contains environment variables; start luavs with --allow-env=NAME and call env.get", file.Name())
	}
	return file, regularfile.Explain(filepath.Join(p.folder, p.Name), err)
}

// isEnvironment reports whether a file is /proc/PID/environ, by whatever path it was opened.
func isEnvironment(file *os.File) bool {
	var system unix.Statfs_t
	if err := unix.Fstatfs(int(file.Fd()), &system); err != nil || system.Type != unix.PROC_SUPER_MAGIC {
		return false
	}
	path, err := os.Readlink(fmt.Sprintf("/proc/self/fd/%d", file.Fd()))
	return err != nil || filepath.Base(path) == "environ"
}

// Read returns the content of a regular file of at most most bytes. The error for a larger
// one names the field max, with which policies set this limit.
func (p AllowedFile) Read(most int) (string, error) {
	file, err := p.open()
	if err != nil {
		return "", err
	}
	text, err := regularfile.ReadAll(file, most)
	if err != nil && len(text) == most {
		err = fmt.Errorf("%s is larger than max, which is %d bytes", file.Name(), most)
	}
	return string(text), err
}

// Stat describes the file or directory.
func (p AllowedFile) Stat() (os.FileInfo, error) {
	root, err := os.OpenRoot(p.folder)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	info, err := root.Stat(p.Name)
	return info, regularfile.Explain(filepath.Join(p.folder, p.Name), err)
}
