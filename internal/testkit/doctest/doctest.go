// Package doctest gives the project's tests access to the manual.
//
// A test finds a part of a page by a named marker, so that headings and prose can be rewritten freely. A marker is an
// HTML comment on a line of its own:
//
//	<!-- test: name -->
//
// It marks the code block, table or paragraph that follows it. To mark more than that, close the range with a second
// comment:
//
//	<!-- end: name -->
package doctest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The pages are not embedded, so that go test repeats only the packages that have read a changed page.
var (
	docsDir = filepath.Join(moduleRoot(), "docs")
	pages   = os.DirFS(docsDir)
)

// Path returns the absolute path of a file in the folder docs.
func Path(name string) string { return filepath.Join(docsDir, name) }

// moduleRoot returns the nearest directory with a go.mod at or above the one in which the test has started.
// Without one, reading a page fails.
func moduleRoot() string {
	dir, _ := os.Getwd()
	for dir != filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
		dir = filepath.Dir(dir)
	}
	return dir
}

// Pages returns the names of all pages, such as "how-to/deploy.md".
func Pages() []string {
	// Glob fails only on a malformed pattern.
	top, _ := fs.Glob(pages, "*.md")
	nested, _ := fs.Glob(pages, "*/*.md")
	return append(top, nested...)
}

// Page returns the text of a page. The test fails if there is no such page.
func Page(t testing.TB, name string) string {
	t.Helper()
	text, err := fs.ReadFile(pages, name)
	if err != nil {
		t.Fatalf("docs: %v", err)
	}
	return string(text)
}

// Snippet returns the marked part of a page. A single code block is returned without its
// fences. The test fails if the marker is missing, is repeated or marks nothing.
func Snippet(t testing.TB, page, marker string) string {
	t.Helper()
	text, err := marked(Page(t, page), marker)
	if err != nil {
		t.Fatalf("docs/%s: <!-- test: %s -->: %v", page, marker, err)
	}
	return text
}

// Generated fails the test unless a marked range of a page has the text that the test has generated from the code. With
// update, it writes the text there instead.
func Generated(t testing.TB, page, marker, text string, update bool) {
	t.Helper()
	old := Page(t, page)
	current, err := withRange(old, marker, text)
	switch {
	case err != nil:
		t.Fatalf("docs/%s: <!-- test: %s -->: %v", page, marker, err)
	case current == old:
	case update:
		if err := os.WriteFile(filepath.Join(docsDir, page), []byte(current), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("docs/%s is out of date; run this test with -update (-page +code):\n%s", page, cmp.Diff(old, current))
	}
}

// withRange returns a page in which text replaces the contents of a marked range.
func withRange(page, marker, text string) (string, error) {
	start, end := "<!-- test: "+marker+" -->\n", "<!-- end: "+marker+" -->"
	before, rest, _ := strings.Cut(page, start)
	_, after, isRange := strings.Cut(rest, end)
	if !isRange {
		return "", errors.New("the page has no such range")
	}
	return before + start + "\n" + strings.TrimSpace(text) + "\n\n" + end + after, nil
}

var codeBlock = regexp.MustCompile("(?ms)^```([^\n]*)\n(.*?)^```$")

// Blocks returns the contents of the fenced code blocks whose opening fence is followed by
// exactly the given language, such as "lua" or "lua exec".
func Blocks(text, language string) []string {
	var blocks []string
	for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
		if block[1] == language {
			blocks = append(blocks, block[2])
		}
	}
	return blocks
}

// Policies returns the Lua blocks of a page, without those that are tests. A block in the range with the marker
// "additions" cannot load alone, so it is appended to the block with the marker "base".
func Policies(page string) []string {
	// Most pages have neither marker.
	base, _ := marked(page, "base")
	additions, _ := marked(page, "additions")

	var policies []string
	for _, block := range Blocks(page, "lua") {
		switch {
		case strings.HasPrefix(block, "test("):
		case strings.Contains(additions, block):
			policies = append(policies, base+block)
		default:
			policies = append(policies, block)
		}
	}
	return policies
}

func marked(page, marker string) (string, error) {
	parts := strings.Split(page, "<!-- test: "+marker+" -->\n")
	if count := len(parts) - 1; count != 1 {
		return "", fmt.Errorf("the marker appears %d times, want once", count)
	}
	text, _, isRange := strings.Cut(parts[1], "<!-- end: "+marker+" -->")
	if !isRange {
		text = firstElement(text)
	}
	if strings.TrimSpace(text) == "" {
		return "", errors.New("the marker marks nothing")
	}
	return text, nil
}

// firstElement returns the contents of the code block that starts the text, or else the
// lines up to the first empty one.
func firstElement(text string) string {
	text = strings.TrimLeft(text, "\n")
	if block := codeBlock.FindStringSubmatch(text); block != nil && strings.HasPrefix(text, block[0]) {
		return block[2]
	}
	lines, _, _ := strings.Cut(text, "\n\n")
	return strings.TrimSuffix(lines, "\n") + "\n"
}
