package ownership

import (
	"os"
	"path/filepath"
	"testing"
)

func TestALineOfMountinfoSaysWhoCanWrite(t *testing.T) {
	for _, tt := range []struct {
		name, line string
		want       mount
	}{
		{
			"a writable mount", "36 35 98:0 /src /at rw,noatime master:1 - ext4 /dev/sda1 rw\n",
			mount{source: "/src", point: "/at"},
		},
		{
			"a read-only mount of a writable file system", "36 35 98:0 / /at ro - ext4 /dev/sda1 rw,errors=remount-ro",
			mount{source: "/", point: "/at", isReadOnly: true},
		},
		{
			"a read-only file system without a device", "36 35 0:9 / /at ro - tmpfs  ro\n",
			mount{source: "/", point: "/at", isReadOnly: true, isFileSystemReadOnly: true},
		},
		{
			"escaped paths", `36 35 98:0 /a\040b /c\134d rw - ext4 /dev/sda1 rw`,
			mount{source: "/a b", point: `/c\d`},
		},
		{"the options of the mount are missing", "36 35 98:0 / /at - ext4 /dev/sda1 ro", mount{}},
		{"the options of the file system are missing", "36 35 98:0 / /at ro - ext4 /dev/sda1", mount{}},
	} {
		got, ok := parseMount(tt.line)

		if got != tt.want {
			t.Errorf("%s: got %+v, want %+v", tt.name, got, tt.want)
		}
		if wantOK := tt.want != (mount{}); ok != wantOK {
			t.Errorf("%s: the line is valid: %v, want %v", tt.name, ok, wantOK)
		}
	}
}

func TestTheMountOfAFileIsFoundWithoutFollowingLinks(t *testing.T) {
	dir := tree(t, "link->/proc/version")
	pointOf := func(path string) string {
		m, ok := mountOf(path)
		if !ok {
			t.Fatalf("found no mount for %s", path)
		}
		return m.point
	}

	if got := pointOf("/proc/version"); got != "/proc" {
		t.Errorf("/proc/version is on the mount %s, want /proc", got)
	}
	if got, want := pointOf(filepath.Join(dir, "link")), pointOf(dir); got != want {
		t.Errorf("a link is on the mount %s, want that of its directory, %s", got, want)
	}
}

func TestAMissingFileIsOnNoMount(t *testing.T) {
	got, ok := mountOf(filepath.Join(t.TempDir(), "missing"))

	if ok {
		t.Errorf("got %+v, want no mount", got)
	}
}

func TestOnlyALinkOfRootIdentifiesAVolumeOfTheKubelet(t *testing.T) {
	runsAsRoot := os.Geteuid() == root
	for _, tt := range []struct {
		name  string
		words []string
		want  bool
	}{
		{"no link", nil, false},
		{"a directory with the link's name", []string{"..data/"}, false},
		{"a link of the user who runs the test", []string{"..data->..1"}, runsAsRoot},
	} {
		dir := tree(t, tt.words...)

		if got := hasKubeletLink(dir); got != tt.want {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}
