package ownership

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	// kubeletVolumes is part of the path of each volume that the kubelet keeps on the node's disk.
	kubeletVolumes = "/volumes/kubernetes.io~"

	// kubeletLink is the link that the kubelet replaces to update a ConfigMap, a Secret or a projected volume.
	kubeletLink = "..data"
)

// A mount is a line of /proc/self/mountinfo; see proc_pid_mountinfo(5).
type mount struct {
	source string // the directory of the file system that is mounted
	point  string

	isReadOnly           bool // for this process; others may write through another mount
	isFileSystemReadOnly bool // through every mount
}

// isSealed reports whether other users cannot change a file, whatever its mode and owner say.
//
// A read-only mount does not prove that: ProtectSystem=strict in the systemd unit makes all mounts read-only for
// the daemon alone. The kubelet, however, keeps its volumes in a directory that no user of the node can enter.
func isSealed(path string, info fs.FileInfo) bool {
	m, ok := mountOf(path)
	switch {
	case !ok || !m.isReadOnly:
		return false
	case m.isFileSystemReadOnly, strings.Contains(m.source, kubeletVolumes):
		return true
	}
	return ownerOf(info) == root && hasKubeletLink(m.point) // a volume in memory does not show its source
}

// hasKubeletLink reports whether a directory is laid out by the kubelet. Only root can create a link that root owns.
func hasKubeletLink(dir string) bool {
	link, err := os.Lstat(filepath.Join(dir, kubeletLink))
	return err == nil && link.Mode().Type() == fs.ModeSymlink && ownerOf(link) == root
}

// mountOf returns the mount that a file or symbolic link is on; false if the kernel does not say.
func mountOf(path string) (mount, bool) {
	id, ok := mountID(path)
	if !ok {
		return mount{}, false
	}
	table, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return mount{}, false
	}
	for line := range strings.Lines(string(table)) {
		if strings.HasPrefix(line, id+" ") {
			return parseMount(line)
		}
	}
	return mount{}, false
}

// mountID returns the first field of a file's line in mountinfo. statx(2) has it only since Linux 5.8.
func mountID(path string) (string, bool) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", false
	}
	defer unix.Close(fd)
	text, err := os.ReadFile("/proc/self/fdinfo/" + strconv.Itoa(fd))
	if err != nil {
		return "", false
	}
	for line := range strings.Lines(string(text)) {
		if id, ok := strings.CutPrefix(line, "mnt_id:"); ok {
			return strings.TrimSpace(id), true
		}
	}
	return "", false
}

// unescapePath reverses how mountinfo writes the characters that would end a field.
var unescapePath = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace

// parseMount reads a line such as "36 35 98:0 /source /point ro,noatime master:1 - ext4 /dev/sda1 rw,discard".
func parseMount(line string) (mount, bool) {
	const source, point, mountOptions = 3, 4, 5 // before the dash
	const fileSystemOptions = 2                 // after it
	before, after, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " - ")
	ofMount, ofFileSystem := strings.Split(before, " "), strings.Split(after, " ")
	if len(ofMount) <= mountOptions || len(ofFileSystem) <= fileSystemOptions {
		return mount{}, false
	}
	return mount{
		source:               unescapePath(ofMount[source]),
		point:                unescapePath(ofMount[point]),
		isReadOnly:           hasReadOnlyOption(ofMount[mountOptions]),
		isFileSystemReadOnly: hasReadOnlyOption(ofFileSystem[fileSystemOptions]),
	}, true
}

func hasReadOnlyOption(options string) bool {
	return slices.Contains(strings.Split(options, ","), "ro")
}
