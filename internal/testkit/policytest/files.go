package policytest

import (
	"os"
	"path/filepath"
	"testing"
)

// ReadFile returns the content of a file. An error ends the test.
func ReadFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// WriteFile writes a file, and creates its directory if necessary. An error ends the test.
func WriteFile(t testing.TB, path, text string) {
	t.Helper()
	err := os.MkdirAll(filepath.Dir(path), 0o755)
	if err != nil {
		t.Fatal(err)
	}
	err = os.WriteFile(path, []byte(text), 0o644)
	if err != nil {
		t.Fatal(err)
	}
}

// Glob returns the files that match a pattern. The minimum keeps a test from passing because its files moved.
func Glob(t *testing.T, pattern string, minimum int) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < minimum {
		t.Fatalf("%s matches %d files, want at least %d", pattern, len(files), minimum)
	}
	return files
}

// BesidePolicy writes files to a new directory, and returns the path that a policy in that directory would have.
func BesidePolicy(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		WriteFile(t, filepath.Join(dir, name), text)
	}
	return filepath.Join(dir, "policy.lua")
}
