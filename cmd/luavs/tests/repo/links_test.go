package repo

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"luavs/internal/testkit/doctest"
)

// TestDocsLinksResolve follows each relative link of every page, to the
// picture or the heading that it names. It also looks for the pages that code and examples name.
func TestDocsLinksResolve(t *testing.T) {
	pages, err := filepath.Glob("../../../../*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages at the top of the repository (%v)", err)
	}
	for _, name := range doctest.Pages() {
		pages = append(pages, "../../../../docs/"+name)
	}
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	for _, page := range append(pages, "../../../../examples/README.md", "../../../../examples/ansible/README.md") {
		for _, m := range link.FindAllStringSubmatch(prose(t, page), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			file, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page, m[1])
			} else if anchor != "" && !slices.Contains(anchors(t, target), anchor) {
				t.Errorf("%s links to %s, and there is no such heading", page, m[1])
			}
		}
	}
	checkPagesNamedInCode(t)
}

// checkPagesNamedInCode checks each "docs/PAGE.md" in messages, comments and examples. Tests and their data may name
// the pages of other releases.
func checkPagesNamedInCode(t *testing.T) {
	t.Helper()
	pageName := regexp.MustCompile(`docs/([a-z/-]+\.md)`)
	pages, repository := doctest.Pages(), os.DirFS("../../../..")
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && (entry.Name() == "testdata" || entry.Name() == ".git") {
			return fs.SkipDir
		}
		isCode := strings.HasSuffix(name, ".go") || strings.HasSuffix(name, ".lua") || strings.HasPrefix(name, "examples/")
		if !isCode || !entry.Type().IsRegular() || strings.HasSuffix(name, "_test.go") {
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		for _, m := range pageName.FindAllSubmatch(text, -1) {
			if !slices.Contains(pages, string(m[1])) {
				t.Errorf("%s names %s, which does not exist", name, m[0])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDocsIndexListsEveryPage(t *testing.T) {
	index := doctest.Page(t, "README.md")
	for _, name := range doctest.Pages() {
		if name != "README.md" && !strings.Contains(index, "]("+name+")") {
			t.Errorf("docs/README.md does not link to %s", name)
		}
	}
}

// plainGuides define no field or flag, so the man pages leave them out.
var plainGuides = []string{"common-setups.md", "floating-ip.md", "upgrade.md"}

func TestTheManPagesIncludeTheWholeReference(t *testing.T) {
	frames := prose(t, "../../packaging/luavs.5.md") + prose(t, "../../packaging/luavs.8.md")
	var included, want []string
	for _, m := range regexp.MustCompile(`(?m)^include (.*)$`).FindAllStringSubmatch(frames, -1) {
		included = append(included, m[1])
	}
	for _, page := range doctest.Pages() {
		isReference := strings.HasPrefix(page, "reference/") && page != "reference/go.md" // Go programmers have go doc
		isGuideWithReference := strings.HasPrefix(page, "how-to/") && !slices.Contains(plainGuides, path.Base(page))
		if isReference || isGuideWithReference {
			want = append(want, page)
		}
	}
	slices.Sort(included)
	if diff := cmp.Diff(want, included); diff != "" {
		t.Errorf("cmd/luavs/packaging/luavs.5.md and luavs.8.md must include each page of the reference once (-want +got):\n%s", diff)
	}
}

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile("(?ms)^```.*?^```$").ReplaceAllString(string(text), "")
}

var punctuation = regexp.MustCompile(`[^\pL\pN_ -]`)

// anchors returns the names that GitHub gives to the headings of a page: lower case,
// without punctuation, a dash for each space.
func anchors(t *testing.T, page string) (all []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(prose(t, page), -1) {
		name := punctuation.ReplaceAllString(strings.ToLower(m[1]), "")
		all = append(all, strings.ReplaceAll(name, " ", "-"))
	}
	return all
}
