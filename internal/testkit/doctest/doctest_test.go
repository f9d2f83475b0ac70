package doctest

import (
	"io/fs"
	"path"
	"slices"
	"testing"
)

const sample = "# Title\n\n" +
	"<!-- test: table -->\n\n| a |\n|---|\n\nProse.\n\n" +
	"<!-- test: code -->\n```lua\none()\n\ntwo()\n```\n\n" +
	"<!-- test: range -->\n```lua exec\nthree()\n```\n\nProse.\n<!-- end: range -->\n\n" +
	"<!-- test: twice -->\nOne.\n\n<!-- test: twice -->\n```lua\nfour()\n```\n\n" +
	"<!-- test: empty -->\n"

func TestMarkers(t *testing.T) {
	for marker, want := range map[string]string{
		"table": "| a |\n|---|\n",
		"code":  "one()\n\ntwo()\n",
		"range": "```lua exec\nthree()\n```\n\nProse.\n",
	} {
		if got, err := marked(sample, marker); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %q", marker, got, err, want)
		}
	}
	for _, marker := range []string{"missing", "tab", "twice", "empty"} {
		if got, err := marked(sample, marker); err == nil {
			t.Errorf("%s: got %q, want an error", marker, got)
		}
	}
}

func TestBlocks(t *testing.T) {
	for language, want := range map[string][]string{
		"lua":      {"one()\n\ntwo()\n", "four()\n"},
		"lua exec": {"three()\n"},
		"":         nil,
	} {
		if got := Blocks(sample, language); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", language, got, want)
		}
	}
}

// A page that is not listed, such as one in a deeper folder, would escape the tests that read every page.
func TestEveryPageIsListed(t *testing.T) {
	err := fs.WalkDir(pages, ".", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".md" && (!slices.Contains(Pages(), name) || Page(t, name) == "") {
			t.Errorf("%s is empty or not listed", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestGeneratedTextReplacesOnlyItsRange(t *testing.T) {
	const start, end = "before\n<!-- test: list -->\n", "<!-- end: list -->\nafter\n"
	got, err := withRange(start+"old\n"+end, "list", "new\n")
	if want := start + "\nnew\n\n" + end; got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
	for _, page := range []string{start, end, end + start} {
		if _, err := withRange(page, "list", "new"); err == nil {
			t.Errorf("got no error for %q, which has no range", page)
		}
	}
}

func TestPolicies(t *testing.T) {
	const page = "```lua\nalone()\n```\n\n" +
		"<!-- test: base -->\n```lua\nbase()\n```\n\n" +
		"<!-- test: additions -->\n```lua\nadded()\n```\n\n```lua\ntest()\n```\n<!-- end: additions -->\n"
	want := []string{"alone()\n", "base()\n", "base()\nadded()\n"}

	if got := Policies(page); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
