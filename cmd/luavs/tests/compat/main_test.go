package compat

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// lastRelease is the commit of 0.19.0.
const lastRelease = "6135b3c6"

var recording = flag.Bool("record", false, "record what the present code promises as that of lastRelease")

// root is the top directory of the repository.
const root = "../../../.."

// luavs is the path of the program, built from the present code.
var luavs string

func TestMain(m *testing.M) {
	flag.Parse()
	code, err := buildAndRun(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	os.Exit(code)
}

func buildAndRun(m *testing.M) (int, error) {
	dir, err := os.MkdirTemp("", "released")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	luavs = filepath.Join(dir, "luavs")
	if err := goCommand("build", "-o", luavs, "luavs/cmd/luavs").Run(); err != nil {
		return 1, fmt.Errorf("go build: %w", err)
	}
	return m.Run(), nil
}

// goCommand returns a go command with the environment of the tests, so that it reuses their compiled packages.
func goCommand(args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Stderr = os.Stderr
	return cmd
}

// eachRelease runs a test with the directory of each release that has recorded a file; while a release is being
// recorded, with its directory alone.
func eachRelease(t *testing.T, file string, test func(t *testing.T, dir string)) {
	if *recording {
		test(t, lastReleaseDir())
		return
	}
	for _, path := range recordedFiles(t, file) {
		dir := filepath.Dir(path)
		t.Run(filepath.Base(dir), func(t *testing.T) { test(t, dir) })
	}
}

// lastReleaseDir returns the directory with what the daemon of the last release has stored.
func lastReleaseDir() string {
	dependOnSources()
	return filepath.Join("testdata", lastRelease)
}

// interfaceFile returns the path of a record of the last release's interfaces.
func interfaceFile(name string) string {
	dependOnSources()
	return filepath.Join("testdata", "interfaces", name)
}

// recordedFiles returns the files of all releases that match a pattern.
func recordedFiles(t *testing.T, pattern string) []string {
	t.Helper()
	dependOnSources()
	paths, err := filepath.Glob(filepath.Join("testdata", "*", pattern))
	if err != nil || len(paths) == 0 {
		t.Fatalf("no release has recorded %s: %v", pattern, err)
	}
	return paths
}

// dependOnSources keeps go test from reusing a result after the program has changed. Its cache knows which
// directories a test has listed, but not what go build has read.
var dependOnSources = sync.OnceFunc(func() {
	for _, dir := range []string{"checks", "cmd", "engine", "ipvs", "luaapi"} {
		filepath.WalkDir(filepath.Join(root, dir), func(string, fs.DirEntry, error) error { return nil })
	}
})

// stillThere fails for each recorded line that the present code no longer has.
func stillThere(t *testing.T, path string, present []string) {
	t.Helper()
	if *recording {
		writeLines(t, path, present)
	}
	for _, line := range missing(readLines(t, path), present) {
		t.Errorf("%s has %q, which is gone: users rely on it", path, line)
	}
}

// missing returns the recorded lines that are not present.
func missing(recorded, present []string) []string {
	return slices.DeleteFunc(slices.Clone(recorded), func(line string) bool { return slices.Contains(present, line) })
}

func readLines(t *testing.T, path string) []string {
	t.Helper()
	return strings.Split(strings.TrimSpace(read(t, path)), "\n")
}

func writeLines(t *testing.T, path string, lines []string) {
	t.Helper()
	write(t, path, strings.Join(lines, "\n")+"\n")
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// run returns what a command of luavs prints.
func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(luavs, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("luavs %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}
