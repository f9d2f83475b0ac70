package released

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// overruled has the promises of a release that contradict those of a later one.
var overruled = map[string][]string{
	"45d910f": {"engine.CheckStatus comparable"}, // c10fd6d gave it the exported slice Votes
}

// formerNames maps internal types to the names that they had in a release. No other module can name such a type, so
// renaming it breaks no program.
var formerNames = strings.NewReplacer(
	"luaapi/internal/simhooks.Hooks", "luaapi/internal/witness.Witness",
	"luaapi/internal/continuity.Set", "luaapi/internal/roster.Set",
)

// A program that imports packages of a release still compiles.
func TestGoAPI(t *testing.T) {
	packages := publicPackages(t)
	eachRelease(t, "go.txt", func(t *testing.T, dir string) {
		path := filepath.Join(dir, "go.txt")
		var recorded []string
		if *recording == "" {
			recorded = readLines(t, path)
		}
		present := listAPI(packages, recorded)
		for i, line := range present {
			if former := formerNames.Replace(line); former != line && slices.Contains(recorded, former) {
				present[i] = former
			}
		}
		stillThere(t, path, append(present, overruled[filepath.Base(dir)]...))
	})
}

// publicPackages returns the packages that other modules can import, but for docs, which promises nothing.
func publicPackages(t *testing.T) (all []*types.Package) {
	list := goCommand("list", "-export", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{.Export}}{{end}}`, "luavs/...")
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	exportFiles := map[string]string{}
	compiled := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exportFiles[path])
	})
	for line := range strings.Lines(string(out)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		if path == "luavs/docs" || slices.Contains(strings.Split(path, "/"), "internal") {
			continue
		}
		exportFiles[path] = file
		pkg, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, pkg)
	}
	return all
}
