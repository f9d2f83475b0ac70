package repo

import (
	"path/filepath"
	"regexp"
	"testing"
)

// TestDocsDesignNamesExistingFiles checks that the pages for developers name no package or
// file that does not exist.
func TestDocsDesignNamesExistingFiles(t *testing.T) {
	path := regexp.MustCompile("`((?:checks|cmd|docs|engine|examples|internal|ipvs|luaapi)/[a-z0-9_*./-]+)`")
	for _, page := range []string{"docs/design.md", "docs/libraries.md", "docs/formats.md", "CONTRIBUTING.md"} {
		for _, m := range path.FindAllStringSubmatch(prose(t, "../../../../"+page), -1) {
			if files, err := filepath.Glob("../../../../" + m[1]); err != nil || len(files) == 0 {
				t.Errorf("%s names %s, which does not exist (%v)", page, m[1], err)
			}
		}
	}
}
