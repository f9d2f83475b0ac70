package regularfile

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestRead(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	if err := os.WriteFile(path("file"), []byte("1234"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(path("pipe"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := Read(path("file"), 4); string(text) != "1234" || err != nil {
		t.Errorf("a file of the largest size: %q, %v", text, err)
	}
	if text, err := Read(path("file"), 3); string(text) != "123" || err == nil {
		t.Errorf("a larger file: %q, %v; want its beginning and an error", text, err)
	}
	for _, tt := range []struct {
		path  string
		limit int
		want  string
	}{
		{path("file"), 3, "read " + path("file") + ": larger than 3 bytes"},
		{path("pipe"), 4, "read " + path("pipe") + ": not a regular file"},
		{dir, 4, "read " + dir + ": not a regular file"},
		{os.DevNull, 4, "read /dev/null: not a regular file"},
		{path("none"), 4, "no such file"},
	} {
		if text, err := Read(tt.path, tt.limit); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %q, %v; want %q", tt.path, text, err, tt.want)
		}
	}
}
