package ownership

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"luavs/internal/textfmt"
)

// maxLinks is how many symbolic links are followed, as in the kernel.
const maxLinks = 40

// root is the ID of the user root.
const root = 0

// Check returns an error if another user could change the file at path, or replace it by changing a
// directory or symbolic link on the way. Directories with the sticky bit are safe, because users
// cannot replace files of others in them, and so are read-only volumes of Kubernetes and file systems
// that are read-only for everyone. File returns nil if the process has no rights over the IPVS table
// (root, or CAP_NET_ADMIN): then its policies can do no more than its user.
func Check(path string) error {
	if !privileged() {
		return nil
	}
	return CheckFor(path, uint32(os.Geteuid()))
}

// CheckFor returns what [Check] would return in a privileged daemon that runs as the user with this ID.
func CheckFor(path string, uid uint32) error {
	_, err := judge(path, uid)
	return err
}

// CheckOpened is [Check] for an open file. It also returns an error if another file has taken the place
// of the open one.
func CheckOpened(file *os.File) error {
	if !privileged() {
		return nil
	}
	judged, err := judge(file.Name(), uint32(os.Geteuid()))
	if err != nil {
		return err
	}
	if info, err := file.Stat(); err != nil || !os.SameFile(info, judged) {
		return fmt.Errorf("%s was replaced while it was opened; try again", file.Name())
	}
	return nil
}

// privileged reports whether the process may change the IPVS table.
var privileged = sync.OnceValue(func() bool {
	var sets [2]unix.CapUserData // 32 capabilities each
	err := unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0])
	return os.Geteuid() == 0 || err != nil || sets[0].Effective&(1<<unix.CAP_NET_ADMIN) != 0
})

// judge follows a path as the kernel does, and returns the state of the file there. All that could
// lead the path elsewhere must belong to root or to owner.
func judge(path string, owner uint32) (fs.FileInfo, error) {
	path, err := absolute(path)
	if err != nil {
		return nil, err
	}
	at, links := "/", 0
	info, err := os.Lstat(at)
	shared := false // other users may create files in at
	for steps := split(path); len(steps) > 0 && err == nil; {
		next := filepath.Join(at, steps[0]) // at has no symbolic links: ".." is the directory above it
		info, err = os.Lstat(next)
		if err != nil {
			break
		}
		steps = steps[1:]
		if info.Mode().Type() != fs.ModeSymlink {
			shared, err = checkAccess(next, info, owner)
			at = next
			continue
		}
		links++
		if links > maxLinks {
			return nil, fmt.Errorf("%s: more than %d symbolic links", path, maxLinks)
		}
		if shared {
			err = checkOwner(next, info, owner)
		}
		target, failed := os.Readlink(next)
		if failed != nil {
			return nil, failed
		}
		if filepath.IsAbs(target) {
			at, shared = "/", false
		}
		steps = append(split(target), steps...)
	}
	return info, err
}

// absolute is like [filepath.Abs], but does not use $PWD. That may contain symbolic links, after which ".." would lead
// elsewhere than it does in the kernel.
func absolute(path string) (string, error) {
	if filepath.IsAbs(path) {
		return filepath.Clean(path), nil
	}
	dir, err := syscall.Getwd()
	if err != nil {
		return "", fmt.Errorf("find the working directory: %w", err)
	}
	return filepath.Join(dir, path), nil
}

// split returns the names in a path.
func split(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

// checkAccess returns an error if other users can change a file or directory. Shared says that they
// may create files in this directory, but cannot replace those of others.
func checkAccess(path string, info fs.FileInfo, owner uint32) (shared bool, err error) {
	open, err := othersCanWrite(path, info, owner)
	isSticky := info.IsDir() && info.Mode()&fs.ModeSticky != 0
	wrongOwner := checkOwner(path, info, owner)
	switch {
	case wrongOwner != nil && open && !isSticky:
		return false, fmt.Errorf("%w && chmod go-w %s", wrongOwner, textfmt.ShellWord(path))
	case wrongOwner != nil:
		return false, wrongOwner
	case err != nil:
		return false, fmt.Errorf("%s: its access control list: %w", path, err)
	case !open:
		return false, nil
	case isSticky:
		return true, nil
	case isSealed(path, info):
		return false, nil
	}
	return false, fmt.Errorf("%s can be written by others (%v), which lets them control LuaVS; run chmod go-w %s", path, info.Mode(), textfmt.ShellWord(path))
}

// checkOwner returns an error if a file belongs to another user than root and owner, who can
// change it. The error ends with the command that corrects the owner.
func checkOwner(path string, info fs.FileInfo, owner uint32) error {
	uid := ownerOf(info)
	if uid == root || uid == owner || isSealed(path, info) {
		return nil
	}
	return fmt.Errorf("%s belongs to user %d, which lets that user control LuaVS; run chown -h root %s", path, uid, textfmt.ShellWord(path))
}

func ownerOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }
