package regularfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestMountsThatHide(t *testing.T) {
	mounts := []mount{
		{"/", "/"},
		{"/tmp/systemd-private-7d-luavs.service-x1/tmp", "/tmp"},
		{"/srv/shared", "/tmp/shared"},
		{"/systemd/inaccessible/dir", "/home"},
	}
	for path, want := range map[string]bool{
		"/": false, "/etc/luavs": false, "/tmp": true, "/tmp/a/b": true, "/tmp/shared": false, "/tmp/shared/a": false, "/tmpfile": false, "/home": true, "/home/ann": true,
	} {
		if got := isHidden(path, mounts); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}

func TestWhereAMissingFileWouldBe(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "a"), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, target := range map[string]string{"absolute": filepath.Join(dir, "a", "none"), "relative": "a/none", "circle": "circle", "folder": "a"} {
		if err := os.Symlink(target, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]string{
		"none": "", "none/none": "", "a/none": "a", "absolute": "a", "relative": "a", "relative/none": "a", "folder/none": "a", "circle": "",
	} {
		if got := existing(filepath.Join(dir, path)); got != filepath.Join(dir, want) {
			t.Errorf("%s: got %s", path, got)
		}
	}
}
