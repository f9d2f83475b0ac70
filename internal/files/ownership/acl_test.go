package ownership

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// An aclEntry is a line of an access control list.
type aclEntry struct {
	kind, rights uint16
	id           uint32
}

// encodeACL returns a list in the format of the extended attribute.
func encodeACL(entries ...aclEntry) []byte {
	const version = 2
	list := binary.LittleEndian.AppendUint32(nil, version)
	for _, e := range entries {
		list = binary.LittleEndian.AppendUint16(list, e.kind)
		list = binary.LittleEndian.AppendUint16(list, e.rights)
		list = binary.LittleEndian.AppendUint32(list, e.id)
	}
	return list
}

// setACL gives a file a list with the usual entries, a mask of rw, and these.
func setACL(t *testing.T, path string, entries ...aclEntry) {
	t.Helper()
	const none = ^uint32(0)
	all := append([]aclEntry{{0x01, 6, none}}, entries...)
	if len(entries) == 0 || entries[0].kind != aclGroup {
		i := 1
		for ; i < len(all) && all[i].kind == aclUser; i++ {
		}
		all = append(all[:i:i], append([]aclEntry{{aclGroup, 4, none}}, all[i:]...)...)
	}
	list := encodeACL(append(all, aclEntry{0x10, 6, none}, aclEntry{0x20, 4, none})...)
	if err := unix.Lsetxattr(path, aclName, list, 0); err != nil {
		t.Fatalf("access control list of %s: %v: set TMPDIR to a directory that supports them", path, err)
	}
}

func TestAnAccessControlListIsJudged(t *testing.T) {
	us := uint32(os.Geteuid())
	for _, tt := range []struct {
		name    string
		entries []aclEntry
		trusted bool
	}{
		{"another user writes", []aclEntry{{aclUser, 6, another}}, false},
		{"another group writes", []aclEntry{{aclNamed, 6, another}}, false},
		{"others read", []aclEntry{{aclUser, 4, another}, {aclNamed, 4, another}}, true},
		{"root writes", []aclEntry{{aclUser, 6, 0}, {aclNamed, 6, 0}}, true},
		{"the daemon writes", []aclEntry{{aclUser, 6, us}}, true},
		{"the group of the file writes", []aclEntry{{aclGroup, 6, ^uint32(0)}}, os.Getegid() == 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(tree(t, "p.lua"), "p.lua")
			setACL(t, path, tt.entries...)
			want := "can be written by others"
			if tt.trusted {
				want = ""
			}

			err := CheckFor(path, us)

			wantError(t, err, want)
		})
	}
}

func TestOnlyRootAndTheDaemonsUserMayBeListedAsWriters(t *testing.T) {
	const read, readWrite = 4, 6
	const daemon = 1000
	for _, tt := range []struct {
		name      string
		entry     aclEntry
		fileGroup uint32
		wantOther bool
	}{
		{"root writes", aclEntry{aclUser, readWrite, root}, another, false},
		{"the daemon's user writes", aclEntry{aclUser, readWrite, daemon}, another, false},
		{"another user writes", aclEntry{aclUser, readWrite, another}, root, true},
		{"another user reads", aclEntry{aclUser, read, another}, root, false},
		{"the file's group writes and is root", aclEntry{kind: aclGroup, rights: readWrite}, root, false},
		{"the file's group writes and is not root", aclEntry{kind: aclGroup, rights: readWrite}, another, true},
		{"the named group root writes", aclEntry{aclNamed, readWrite, root}, another, false},
		{"a named group with the ID of the daemon's user writes", aclEntry{aclNamed, readWrite, daemon}, root, true},
	} {
		got := listsOtherWriter(encodeACL(tt.entry), tt.fileGroup, daemon)

		if got != tt.wantOther {
			t.Errorf("%s: others can write: %v, want %v", tt.name, got, tt.wantOther)
		}
	}
}

func TestAFileWithoutAListMayBeWritableForTheGroupRootOnly(t *testing.T) {
	path := filepath.Join(tree(t, "p.lua"), "p.lua")
	if err := os.Chmod(path, 0o664); err != nil {
		t.Fatal(err)
	}
	groups := []int{os.Getegid()}
	if os.Geteuid() == root {
		groups = []int{root, another} // Only root can give a file to any group.
	}

	for _, group := range groups {
		if err := os.Chown(path, os.Geteuid(), group); err != nil {
			t.Fatal(err)
		}

		err := CheckFor(path, uint32(os.Geteuid()))

		if got, want := err == nil, group == root; got != want {
			t.Errorf("group %d: the file is trusted: %v, want %v (error: %v)", group, got, want, err)
		}
	}
}
