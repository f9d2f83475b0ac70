package host

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestCheckPathShowsTheRightForm(t *testing.T) {
	const absolute = "want the absolute path"
	for text, want := range map[string]string{
		"":                              absolute,
		"app.sock":                      absolute,
		"@abstract":                     absolute,
		"/run/":                         absolute,
		"/run/a\x00b":                   absolute,
		"/" + strings.Repeat("a", 5000): absolute,
		"unix:80":                       absolute,
		"unix:/run/a.sock":              `as in "/run/a.sock"`,
		"unix:///run/a.sock":            `as in "/run/a.sock"`,
		"unix@/run/a.sock":              `as in "/run/a.sock"`,
		"unix:a.sock":                   `as in "/run/app.sock"`,
	} {
		if err := CheckSocketPath(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %s", text, err, want)
		}
	}
	must(t, CheckSocketPath("/run/a.sock"))
}

func TestSamePathFollowsLinksToWhatDoesNotExist(t *testing.T) {
	dir := t.TempDir()
	must(t, os.MkdirAll(dir+"/run/deep", 0o755))
	must(t, os.Mkdir(dir+"/var", 0o755))
	for link, target := range map[string]string{
		"var/run": "../run", "dangling": dir + "/run/a.sock", "loop": "loop", "deep": "run/deep",
	} {
		must(t, os.Symlink(target, filepath.Join(dir, link)))
	}
	for _, tt := range []struct {
		a, b string
		want bool
	}{
		{"run/a.sock", "var/run/a.sock", true},
		{"run/missing/a.sock", "var/run/missing/a.sock", true},
		{"run/a.sock", "dangling", true},
		{"run/a.sock", "run/.//a.sock", true},
		{"run/a.sock", "deep/../a.sock", true},
		{"a.sock", "deep/../a.sock", false},
		{"run/a.sock", "var/run/b.sock", false},
		{"run/a.sock", "run", false},
		{"run/a.sock", "loop", false},
	} {
		if got := SameSocket(dir+"/"+tt.a, dir+"/"+tt.b); got != tt.want {
			t.Errorf("%s and %s: got %v, want %v", tt.a, tt.b, got, tt.want)
		}
	}
}
