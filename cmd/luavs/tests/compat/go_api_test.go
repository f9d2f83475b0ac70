package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"strings"
	"testing"
)

// A program that imports the Go packages of the manual still compiles.
func TestGoAPI(t *testing.T) {
	path := interfaceFile("go.txt")
	var recorded []string
	if !*recording {
		recorded = readLines(t, path)
	}
	stillThere(t, path, listAPI(promisedPackages(t), recorded))
}

// promisedPackages returns the packages of docs/reference/go.md.
func promisedPackages(t *testing.T) (all []*types.Package) {
	list := goCommand("list", "-export", "-f", "{{.ImportPath}} {{.Export}}", "luavs/ipvs", "luavs/checks", "luavs/checks/database")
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
		exportFiles[path] = file
		pkg, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, pkg)
	}
	return all
}
