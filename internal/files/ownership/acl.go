package ownership

import (
	"encoding/binary"
	"errors"
	"io/fs"
	"syscall"

	"golang.org/x/sys/unix"
)

// aclName is the attribute with the access control list of a file.
const aclName = "system.posix_acl_access"

// The kinds of entries in an access control list (linux/posix_acl.h).
const (
	aclUser  = 0x02
	aclGroup = 0x04 // the group of the file
	aclNamed = 0x08 // another group
)

// othersCanWrite reports whether another user than root and owner may write to a file, or create
// files in a directory. The group root is trusted.
func othersCanWrite(path string, info fs.FileInfo, owner uint32) (bool, error) {
	mode, group := info.Mode(), info.Sys().(*syscall.Stat_t).Gid
	if mode&0o002 != 0 || mode&0o020 == 0 { // without the group's bit, no entry of a list lets anyone write
		return mode&0o002 != 0, nil
	}
	list := make([]byte, 64<<10) // the kernel's limit
	n, err := unix.Lgetxattr(path, aclName, list)
	if errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) {
		return group != 0, nil
	}
	return err == nil && listsOtherWriter(list[:n], group, owner), err
}

// listsOtherWriter reports whether a list lets others write. It has a header of 4 bytes, and entries
// of 8: kind, rights and user or group, in little endian.
func listsOtherWriter(list []byte, group, owner uint32) bool {
	for entry := list[min(4, len(list)):]; len(entry) >= 8; entry = entry[8:] {
		kind, rights, id := binary.LittleEndian.Uint16(entry), binary.LittleEndian.Uint16(entry[2:]), binary.LittleEndian.Uint32(entry[4:])
		if rights&2 == 0 {
			continue
		}
		isOtherUser := kind == aclUser && id != 0 && id != owner
		isOwningGroup := kind == aclGroup && group != 0
		isNamedGroup := kind == aclNamed && id != 0
		if isOtherUser || isOwningGroup || isNamedGroup {
			return true
		}
	}
	return false
}
