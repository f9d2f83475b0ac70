package recorded

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "record the answers of the real programs in testdata/recorded again")

// updateHint tells what to do if a test no longer asks what was recorded.
const updateHint = "if that is intended, install the real program and run the test with LUAVS_TEST_EXTENDED=1 and -update"

func pathOf(name string) string {
	return filepath.Join("testdata", "recorded", name+".txt")
}

func readLines(t *testing.T, name string) []string {
	t.Helper()
	text, err := os.ReadFile(pathOf(name))
	if err != nil {
		t.Fatalf("%v; %s", err, updateHint)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// writeLines replaces a recording, unless the test has failed or was skipped and may thus have asked too little.
func writeLines(t *testing.T, name string, lines []string) {
	t.Helper()
	if t.Failed() || t.Skipped() {
		return
	}
	if err := os.MkdirAll(filepath.Dir(pathOf(name)), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(pathOf(name), []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}
