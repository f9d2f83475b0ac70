package repo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// inspectProject calls visit for every node of the project's Go files.
func inspectProject(t *testing.T, visit func(ast.Node, *token.File)) {
	t.Helper()
	positions := token.NewFileSet()
	for _, path := range goFiles(t) {
		tree, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		file := positions.File(tree.Pos())
		for node := range ast.Preorder(tree) {
			visit(node, file)
		}
	}
}

func isTestFile(file *token.File) bool { return strings.HasSuffix(file.Name(), "_test.go") }

// goFiles returns the paths of the project's Go files, including tests.
func goFiles(t *testing.T) []string {
	t.Helper()
	var paths []string
	for folder := range mayImport {
		err := filepath.WalkDir(filepath.Join("../../../..", folder), func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".go") && !strings.Contains(path, "/testdata/") {
				paths = append(paths, path)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return paths
}
