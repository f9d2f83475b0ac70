package hosttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"luavs/internal/testkit/doctest"
)

// FreshDebian returns a directory to use as PATH: it has the programs of the packages that every Debian has
// (required and important ones), and of those that docs/tutorial.md installs.
func FreshDebian(t *testing.T) string {
	t.Helper()
	installed := regexp.MustCompile(`(?m)^apt-get install (.*)$`).FindStringSubmatch(doctest.Snippet(t, "tutorial.md", "install"))
	if installed == nil {
		t.Fatal("docs/tutorial.md installs no packages")
	}
	packages := strings.Fields(installed[1])
	all, err := exec.Command("dpkg-query", "-W", "-f", "${Priority} ${binary:Package}\n").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(all)) {
		if priority, name, _ := strings.Cut(strings.TrimSpace(line), " "); priority == "required" || priority == "important" {
			packages = append(packages, name)
		}
	}
	files, err := exec.Command("dpkg-query", append([]string{"-L"}, packages...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("make setup installs what is missing: %v: %s", err, files)
	}
	dir := t.TempDir()
	programs := regexp.MustCompile(`(?m)^(/usr)?/s?bin/.+$`).FindAllString(string(files), -1)
	programs = append(programs, "/usr/bin/awk") // a link that no package lists
	if compiler, err := exec.LookPath("go"); err == nil {
		programs = append(programs, compiler) // make go
	}
	for _, program := range programs {
		if err := os.Symlink(program, filepath.Join(dir, filepath.Base(program))); err != nil && !os.IsExist(err) {
			t.Fatal(err)
		}
	}
	return dir
}
