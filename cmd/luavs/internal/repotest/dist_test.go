package repotest

import (
	"debug/elf"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"luavs/checks/servertest"
)

// TestExtendedDist checks the binary that make dist builds for this machine. The others differ only in GOARCH.
func TestExtendedDist(t *testing.T) {
	if !servertest.Installed(t, "make") {
		return
	}
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "make", "-C", "../../../..", "dist", "ARCHS="+runtime.GOARCH, "DIST="+dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	sums := exec.CommandContext(t.Context(), "sha256sum", "--check", "--strict", "SHA256SUMS")
	sums.Dir = dir
	if out, err := sums.CombinedOutput(); err != nil || string(out) != "luavs-linux-"+runtime.GOARCH+": OK\n" {
		t.Errorf("%v\n%s", err, out)
	}
	binary := filepath.Join(dir, "luavs-linux-"+runtime.GOARCH)
	if out, err := exec.CommandContext(t.Context(), binary, "version").CombinedOutput(); err != nil || !strings.HasPrefix(string(out), "luavs "+sourceVersion(t)) {
		t.Errorf("%v\n%s", err, out)
	}
	file, err := elf.Open(binary)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, part := range file.Progs {
		if part.Type == elf.PT_INTERP || part.Type == elf.PT_DYNAMIC {
			t.Errorf("the binary is not static: it has %v", part.Type)
		}
	}
}

// sourceVersion returns the version that a build has by default.
func sourceVersion(t *testing.T) string {
	t.Helper()
	source, err := os.ReadFile("../../main.go")
	if err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`var version = "(.+)"`).FindSubmatch(source)
	if found == nil {
		t.Fatal("cmd/luavs/main.go declares no version")
	}
	return string(found[1])
}
